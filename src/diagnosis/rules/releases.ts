import type { ClusterState } from '../cluster-state.ts';
import { about, type Finding } from '../finding.ts';
import { checkupOf, type Reply } from '../observation.ts';
import { listOf } from '../wording.ts';

const found = {
  check: 'releases',
  severity: 'warning',
  remedy: 'finish the upgrade, one node at a time: see docs/upgrades.md',
} as const;

/** Nodes of different releases work together, but lack what only the later one can do. */
export function releases({ replies }: ClusterState): readonly Finding[] {
  const oldest = replies.filter(({ status }) => status.levels === undefined);
  return [
    ...mixture(replies),
    ...oldest.map((reply) => ({
      ...found,
      ...about(reply),
      message: `${reply.status.nodeId} runs release 0.1`,
      brief: 'runs release 0.1: upgrade it',
    })),
  ];
}

function mixture(replies: readonly Reply[]): readonly Finding[] {
  const generations = new Set(
    replies.map(({ status, checkup }) => `${status.levels?.max} ${checkup === 'unsupported'}`),
  );
  const versions = new Set(replies.flatMap((reply) => checkupOf(reply)?.configuration?.release ?? []));
  if (generations.size < 2 && versions.size < 2) return [];
  const groups = [...new Set(replies.map(releaseOf))].map((release) => {
    const nodeIds = replies.filter((reply) => releaseOf(reply) === release).map(({ status }) => status.nodeId);
    return `${release} on ${listOf(nodeIds)}`;
  });
  return [{ ...found, message: `the nodes run different releases: ${groups.join('; ')}` }];
}

/** Releases before 0.4.0 do not tell their version, and later ones only to administrators. */
function releaseOf(reply: Reply): string {
  const level = `with feature level ${reply.status.levels?.max ?? 1}`;
  if (reply.checkup === 'unsupported') return `one before 0.4.0 ${level}`;
  return checkupOf(reply)?.configuration?.release ?? `0.4.0 or later ${level}`;
}
