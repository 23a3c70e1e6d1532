import type { OperatorAction, RevokedHold, SessionEnd } from '../../commands/index.ts';
import { type LockOutcome, SessionExpiredError } from '../../errors.ts';
import type { TerminationCause } from './reply-handler.ts';

/** Why a single hold ended that was released by force or taken over. */
export const revocationCause = ({ by, isHandedOver }: RevokedHold): TerminationCause =>
  isHandedOver
    ? { reason: 'handed-over', text: `${JSON.stringify(by.actor)} has taken it over by its ticket` }
    : byForce(by, 'ended it by force');

/** Why a hold ended that the cluster does not know, if no revocation has said more. */
export const unknownHold: TerminationCause = { reason: 'session', text: 'the cluster knows no such hold' };

/** Why a session ended that the cluster has ended. `by`: the administrator who closed it, if any. */
export const sessionEndCause = (end: SessionEnd, by: OperatorAction | undefined): TerminationCause =>
  by === undefined ? { reason: 'session', text: endTexts[end] } : byForce(by, 'closed its session');

/** Makes the error for requests that waited in a session that has ended. */
export const sessionExpiredError =
  ({ text }: TerminationCause) =>
  (outcome: LockOutcome): SessionExpiredError =>
    new SessionExpiredError(`the session ended: ${text}`, { outcome });

const byForce = ({ actor, reason }: OperatorAction, what: string): TerminationCause => ({
  reason: 'forced',
  text: `${JSON.stringify(actor)} ${what}${reason === '' ? '' : `: ${reason}`}`,
  by: { actor, reason },
});

const endTexts: Readonly<Record<SessionEnd, string>> = {
  expired: 'the cluster heard no heartbeat for the session TTL',
  closed: 'the session was closed',
  superseded: 'a newer run of this node took over',
  unknown: 'the cluster does not know the session',
};
