import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterMember, HoldfastClient } from '../../api/provider/index.ts';
import { printError } from '../output/output.ts';

/** An ordinary admission is complete before the first look. Milliseconds. */
const lookEveryMs = 5_000;

/** Tells on standard error what the admission of these nodes waits for, whenever that changes, until `signal` aborts. */
export async function reportAdmission(
  client: Pick<HoldfastClient, 'members'>,
  nodeIds: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const shown = new Set<string>();
  while (!signal.aborted) {
    // The signal ends both waits by an error. Other errors also reach the admission itself, which reports them.
    const members = await pause(lookEveryMs, undefined, { signal })
      .then(() => client.members({ signal }))
      .catch(() => []);
    for (const text of admissionWaits(members, nodeIds)) {
      if (!shown.has(text)) printError(text);
      shown.add(text);
    }
  }
}

/** One line for each of the nodes that is admitted, and not up to date yet. */
export function admissionWaits(members: readonly ClusterMember[], nodeIds: readonly string[]): readonly string[] {
  const learners = members.filter(({ id, role }) => nodeIds.includes(id) && role !== 'leader' && role !== 'voter');
  return learners.flatMap(({ id, address, behind, silentMs = Number.POSITIVE_INFINITY }) => {
    const remedy = `if the other nodes cannot reach that address, restart ${id} with the right --advertise`;
    // Only the leader knows who answers.
    if (behind === undefined) return [`waiting for ${id} at ${address}: ${remedy}`];
    if (silentMs >= lookEveryMs) return [`waiting for ${id}, which does not answer at ${address}: ${remedy}`];
    return behind > 0 ? [`waiting for ${id}, which catches up with the log`] : [];
  });
}
