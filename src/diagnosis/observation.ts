import type { Checkup, NodeStatus, RecentLosses } from '../gateway/index.ts';

/** Everything that the rules know. A member without an answer here was not asked. */
export interface Observation {
  /** One for each endpoint, or for each node behind a balancer. */
  readonly answers: readonly Answer[];
  /** What was found at the `unusedAddresses`. Absent if they were not tried. */
  readonly atUnusedAddresses?: readonly Answer[] | undefined;
  /** For how long there has been no leader, if the observer has watched the cluster. */
  readonly leaderlessMs?: number | undefined;
  /** Why nobody was asked, if the observer's own certificate has expired. */
  readonly expiredCredentials?: string | undefined;
  /** The endpoint that was asked because the user named none. */
  readonly defaultEndpoint?: string | undefined;
}

export type Answer = Reply | Silence;

export interface Reply {
  readonly endpoint: string;
  readonly status: NodeStatus;
  /** Absent if it was not asked for. */
  readonly checkup?: Checkup | undefined;
  /** Those of the last `lossesWithinMs`, or why it has told none. Absent if they were not asked for. */
  readonly losses?: RecentLosses | 'denied' | 'unanswered' | undefined;
  /** Whether the feature level is frozen. Absent if it was not asked for. */
  readonly levelHold?: 'held' | 'free' | 'unknown' | undefined;
  /** How far its clock is at least ahead of the observer's; negative if it is behind. Absent if that is not known. */
  readonly clockAheadMs?: number | undefined;
}

export const lossesWithinMs = 3_600_000;

/** An endpoint that has told no status. */
export interface Silence {
  readonly endpoint: string;
  readonly error: string;
  /** The part of `error` that is about this endpoint, if it says more. */
  readonly reason?: string | undefined;
  /** Absent for all other causes. `denied`: one side does not trust the other. `expired`: the certificate there has. */
  readonly cause?: 'refused' | 'timeout' | 'denied' | 'expired' | undefined;
}

export const repliesIn = (answers: readonly Answer[]): readonly Reply[] =>
  answers.filter((answer) => 'status' in answer);

export const silencesIn = (answers: readonly Answer[]): readonly Silence[] =>
  answers.filter((answer) => 'error' in answer);

/** Whether a process runs at the endpoint, but one side has not accepted the credentials of the other. */
export const isDistrust = (silence: Silence | undefined): boolean =>
  silence?.cause === 'denied' || silence?.cause === 'expired';

/** Whether no node answers this client, and credentials keep it from most of those that may listen. */
export function isLockedOut(answers: readonly Answer[]): boolean {
  const listening = silencesIn(answers).filter(({ cause }) => cause !== 'refused');
  return repliesIn(answers).length === 0 && 2 * listening.filter(isDistrust).length > listening.length;
}

/** Leaves out what the error of a client says beside the reason of its only endpoint. */
export const reasonOf = ({ reason, error }: Silence): string => reason ?? error;

/** The addresses of members that a peer reaches at another one. Clients dial them too, so credentials may go there. */
export function unusedAddresses(answers: readonly Answer[]): readonly string[] {
  const addresses = repliesIn(answers).flatMap((reply) =>
    (reply.checkup?.addressMismatches ?? [])
      .map(({ advertised }) => advertised)
      .filter((advertised) => reply.status.members.some(({ address }) => address === advertised)),
  );
  return [...new Set(addresses)];
}
