import type { OperatorAction, RevokedHold } from '../../commands/index.ts';
import { type LockOutcome, SessionExpiredError } from '../../errors.ts';
import type { ReportedEnd } from '../../gateway/index.ts';
import type { TerminationCause } from './reply-handler.ts';

const askFirst = 'Asking first, as with "holdfast release --ask", lets a holder finish';

/** Why a single hold ended that was released by force or taken over. */
export const revocationCause = ({ by, isHandedOver }: RevokedHold): TerminationCause =>
  isHandedOver
    ? { reason: 'handed-over', text: 'another process has taken it over with its ticket', attachedBy: by.actor }
    : byForce(by, 'an administrator or a steal ended it by force');

/** Why a hold ended that the cluster does not know, if no revocation has said more. */
export const unknownHold: TerminationCause = {
  reason: 'session',
  text: 'the cluster has no such hold. "holdfast locks NAME" shows how it ended',
};

/** Why a hold ended that had this maximum hold time. */
export const overdueAfter = (holdMsMax: number): TerminationCause => ({
  reason: 'overdue',
  text: `its maximum hold has passed. Raise maxHold (${holdMsMax} ms), or find out why the work took so long`,
});

/** Why a hold ended whose node or client was closed. A grace period cannot help a program that awaits `close` under its lock. */
export const closedText = (hadGracePeriod: boolean): string =>
  'this node or client was closed. Close it after the release, or after the block of "await using". ' +
  (hadGracePeriod
    ? 'Work that runs elsewhere needs a longer grace period'
    : 'For work that runs elsewhere, close with a grace period');

/** Why a hold ended whose work has outlasted `close`. */
export const unfinishedWork: TerminationCause = {
  reason: 'overdue',
  finding: 'close',
  text: 'its work had not ended within closeTimeout. End the work when its signal aborts, or close with a grace period',
};

/** Whether the node or client closes. A hold that its holder has abandoned can have the same reason. */
export const isClosing = ({ reason, finding }: TerminationCause): boolean =>
  reason === 'closed' && finding !== 'abandoned';

/** Whether the holder has ended the hold as a loss. The cluster may still have it. */
export const isEndedByHolder = (cause: TerminationCause | undefined): cause is TerminationCause =>
  cause?.reason === 'overdue' || cause?.finding === 'abandoned';

/** Why a session ended whose client has moved to another cluster. */
export const replacedCluster: TerminationCause = {
  reason: 'session',
  finding: 'replaced',
  text: 'a new cluster has taken the place of the former one. The logs of its nodes say why it was founded',
};

/** Why a session ended that the cluster has ended. `by`: the administrator who closed it, if any. */
export const sessionEndCause = (end: ReportedEnd, by: OperatorAction | undefined): TerminationCause =>
  by === undefined ? { reason: 'session', text: endTexts[end] } : byForce(by, 'an administrator closed its session');

/** Makes the error for requests that waited in a session that has ended. */
export const sessionExpiredError =
  ({ text, by }: TerminationCause) =>
  (outcome: LockOutcome): SessionExpiredError =>
    new SessionExpiredError(`the session ended: ${text}`, { outcome, by });

/** Escapes what could begin a line of a log, control a terminal, or reorder text. */
export const escapeControls = (text: string): string =>
  text.replace(/[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu, (found) => `\\u{${found.charCodeAt(0).toString(16)}}`);

const byForce = ({ actor, reason }: OperatorAction, what: string): TerminationCause => ({
  reason: 'forced',
  text: `${what}. ${askFirst}`,
  by: { actor, reason },
});

const endTexts: Readonly<Record<ReportedEnd, string>> = {
  expired: 'the cluster heard no heartbeat for the session TTL',
  closed: 'the session was closed',
  superseded: 'a newer run of this node took over. Run only one process with this nodeId',
  unknown: 'the cluster does not know the session',
  forgotten:
    'the cluster has forgotten requests that it had answered, so its nodes run on older data. See "Copies and snapshots" in docs/backup.md',
};
