import { releaseIn as formerReleaseIn } from './release-0.3.0.mjs';
import { bulkFrames, further } from './values-0.4.0.mjs';

/** This release has the modules and the feature level of 0.3.0, and more messages. */
export async function releaseIn(root) {
  const release = await formerReleaseIn(root, 17_440);
  return { ...release, further, bulkFrames: () => bulkFrames(release.code) };
}
