import { clustersOf } from './release-0.2.0.mjs';
import { releaseIn as formerReleaseIn } from './release-0.5.0.mjs';
import { tellAtLevel7 } from './story.mjs';
import { further } from './values-0.8.0.mjs';

/** This release has the modules of 0.5.0, and feature level 7. */
export async function releaseIn(root) {
  const release = await formerReleaseIn(root);
  return { ...release, level: 7, clusters: clustersOf(release.api.Holdfast, 17_480, tellAtLevel7), further };
}
