import type { ClusterState } from '../cluster-state.ts';
import type { Finding } from '../finding.ts';
import type { Reply } from '../observation.ts';
import { listOf } from '../wording.ts';

const found = {
  check: 'releases',
  severity: 'warning',
  remedy: 'finish the upgrade, one node at a time: see docs/upgrades.md',
} as const;

/** Nodes of different releases work together, but lack what only the later one can do. */
export function releases({ replies }: ClusterState): readonly Finding[] {
  const generations = new Set(replies.map(({ status }) => status.levels?.max));
  const versions = new Set(replies.flatMap((reply) => reply.checkup?.configuration?.release ?? []));
  if (generations.size < 2 && versions.size < 2) return [];
  const groups = [...new Set(replies.map(releaseOf))].map((release) => {
    const nodeIds = replies.filter((reply) => releaseOf(reply) === release).map(({ status }) => status.nodeId);
    return `${release} on ${listOf(nodeIds)}`;
  });
  return [{ ...found, message: `the nodes run different releases: ${groups.join('; ')}` }];
}

/** A node tells its version only to administrators. */
const releaseOf = (reply: Reply): string =>
  reply.checkup?.configuration?.release ?? `one with feature level ${reply.status.levels?.max}`;
