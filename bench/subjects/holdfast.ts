import type { Feature } from './feature.ts';
import { HoldfastDeployment } from './holdfast-deployment.ts';
import type { Subject } from './subject.ts';

/** Three processes, each with an embedded node of the revision built at `root`, and one with a remote client. */
export const holdfast = (name: string, root: string, features: readonly Feature[]): Subject => ({
  name,
  root,
  places: ['leader', 'follower', 'remote'],
  start: (folder) => HoldfastDeployment.start(root, folder, { features }),
});
