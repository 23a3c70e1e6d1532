import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient } from '../../api/provider/index.ts';
import { withoutAdmissionCommands } from '../../gateway/index.ts';

/** The connected node answers this from its memory, or it does not answer. */
const answerMsMax = 1_000;

/** Why the cluster grants nothing at the moment, and what to do about it. Undefined if it can, or does not answer. */
export async function clusterOutage(client: HoldfastClient): Promise<string | undefined> {
  const status = await Promise.race([client.status().catch(() => undefined), pause(answerMsMax)]);
  if (status?.isSealed === true) {
    return 'the cluster is sealed and grants nothing: run "holdfast restore", or "holdfast unseal"';
  }
  return status === undefined || status.leader !== undefined ? undefined : withoutMajority;
}

/**
 * Adds the next step to the message of a search for a leader. Blank nodes may not know that the majority is lost, and
 * advise commands such as `holdfast replace`, which need one. That advice is left out.
 */
export const withoutLeader = (message: string): string => `${withoutAdmissionCommands(message)}; ${withoutMajority}`;

const withoutMajority = 'the cluster has no leader that is ready: "holdfast status" says why, and what to do';
