import { type LockErrorInit, type LockOutcome, TimeoutError, type TimeoutErrorInit } from '../errors.ts';
import { errorFor } from './errors.ts';
import type { Failure } from './failure.ts';

/** Knows why the cluster cannot be reached. `outage` is undefined if no problem is known. */
export interface OutageSource {
  readonly outage: Failure | undefined;
}

/** Why a cluster that can be reached opens no session and answers no query. */
export const sealedCluster: Failure = {
  code: 'CONNECTION',
  text: 'this cluster is sealed, and its data may be incomplete: run "holdfast restore", or "holdfast unseal"',
};

const fullLeaderText = 'the disk of the leader is almost full';

/** Why a cluster that can be reached grants nothing and opens no session. */
export const fullLeader = (nodeId: string): Failure => ({
  code: 'CONNECTION',
  text: `${fullLeaderText}, and no other node has taken over: free space on node ${nodeId}`,
});

export const isFullLeader = ({ text }: Failure): boolean => text.startsWith(fullLeaderText);

/** Ends the outage of a node that knows no leader, if it has reason to think that it is cut off. */
export const aloneText = 'it hears from no other node';

/** What a client says of a member that it has not dialled since it lost its node. */
export const untriedText = 'not tried yet';

/** `silent`: some nodes do not answer, and others may. `other`: such as a disk that hangs, or a client that is refused. */
export type OutageKind = 'unreachable' | 'leaderless' | 'silent' | 'other';

/** Sorts the outages of nodes and clients. Only their codes and texts cross connections and threads. */
export function outageKindOf({ code, text }: Failure): OutageKind {
  if (text.endsWith(aloneText)) return 'unreachable';
  if (text.includes('knows no leader')) return 'leaderless';
  if (text.endsWith(' does not answer')) return 'silent';
  const isUnanswered = code === 'CONNECTION' || (code === 'NOT_READY' && text.includes('it does not respond'));
  if (!isUnanswered || !text.startsWith('no node that serves could be reached')) return 'other';
  return text.includes(untriedText) ? 'silent' : 'unreachable';
}

/** The error for a call that was not confirmed in time, with the reason if it is known. */
export const timeoutError = (
  text: string,
  outcome: LockOutcome,
  outage: Failure | undefined,
  wait: Pick<TimeoutErrorInit, 'holders' | 'position'> = {},
): TimeoutError => new TimeoutError(withOutage(text, outage), { outcome, ...causeBy(outage), ...wait });

/** Adds the reason to a failure, unless its text has it already. */
export const failureWithOutage = (failure: Failure, outage: Failure | undefined): ReturnType<typeof errorFor> =>
  outage === undefined || failure.text.includes(outage.text)
    ? errorFor(failure)
    : errorFor({ ...failure, text: withOutage(failure.text, outage) }, causeBy(outage));

/** Adds the reason to a text, if there is one. */
export const withOutage = (text: string, outage: Failure | undefined): string =>
  outage === undefined ? text : `${text}: ${outage.text}`;

const causeBy = (outage: Failure | undefined): LockErrorInit =>
  outage === undefined ? {} : { cause: errorFor(outage) };
