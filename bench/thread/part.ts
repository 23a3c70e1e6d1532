import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';
import { type HoldfastChoice, HoldfastDeployment } from '../subjects/holdfast-deployment.ts';
import type { Part, Run } from '../suite.ts';
import type { Sizes } from './sizes.ts';

export interface ThreadRun extends Run {
  readonly sizes: Sizes;
}

export interface ThreadPart extends Part {
  measure(run: ThreadRun): Promise<void>;
}

export const subjectOf = (thread: boolean): string => (thread ? 'holdfast-thread' : 'holdfast');

/** Runs `work` with a new cluster. */
export async function withCluster<T>(
  { root, folder }: Run,
  choice: HoldfastChoice,
  work: (deployment: HoldfastDeployment) => Promise<T>,
): Promise<T> {
  const deployment = await HoldfastDeployment.start(root, await mkdtemp(join(folder, 'cluster-')), choice);
  try {
    return await work(deployment);
  } finally {
    await deployment.close();
  }
}
