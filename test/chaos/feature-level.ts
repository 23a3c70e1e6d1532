import { builtRelease, commitOf, entryUrlOf } from '../e2e/released-build.ts';
import { within } from '../support/waiting.ts';
import type { Hosts } from './hosts.ts';

const stepMs = 30_000;

/** Asks one node after the other to raise the feature level. Returns whether one has. */
async function raiseLevel({ nodes }: Hosts): Promise<boolean> {
  for (const host of nodes) {
    if ((await within(stepMs, host.ask({ kind: 'raise-level' })))?.kind === 'done') return true;
  }
  return false;
}

/**
 * Lets release 0.4.0 found the cluster, and stops its nodes again. The first leader of this release must then raise the level.
 * Returns a line for the output.
 */
export async function foundAtLevel5(cluster: Hosts): Promise<string> {
  const released = await builtRelease(commitOf['0.4.0']);
  if ('missing' in released) return `no lower feature level, because ${released.missing}`;
  const { nodes } = cluster;
  for (const host of nodes) host.start(entryUrlOf(released.root));
  await within(stepMs, Promise.all(nodes.map((host) => host.joined())));
  if (!(await raiseLevel(cluster))) throw new Error('the nodes of release 0.4.0 have founded no cluster');
  await Promise.all(nodes.map((host) => host.stop(stepMs)));
  return 'release 0.4.0 has founded the cluster, at feature level 5';
}
