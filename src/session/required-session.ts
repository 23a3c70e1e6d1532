import type { RequestBody } from '../commands/index.ts';
import type { Grant } from './holds/grant.ts';
import { reentryOf } from './requests/acquire-request.ts';
import type { RequestSession } from './requests/request-session.ts';
import type { Session } from './session.ts';

/**
 * The session that a request must use, even if new requests use another one. Undefined if any will do. `isFit`: whether a
 * session can take further requests.
 */
export const requiredSession = (
  sessions: ReadonlySet<Session>,
  body: RequestBody,
  isFit: (session: Session) => boolean,
): RequestSession | undefined =>
  enteredBy(sessions, body)?.session ??
  entering(sessions, body, isFit) ??
  takingOver(sessions, body) ??
  endedBy(sessions, body);

/** The hold that a reentrant acquire enters again. */
export function enteredBy(sessions: ReadonlySet<Session>, body: RequestBody): Grant | undefined {
  const reentry = reentryOf(body);
  if (reentry === undefined) return undefined;
  for (const { isOpen, grants } of sessions) {
    const grant = isOpen ? grants.heldBy(reentry.owner, reentry.name) : undefined;
    if (grant !== undefined) return grant;
  }
  return undefined;
}

/** The cluster refuses to end a session of the caller only if the request comes from that very session. */
export function endedBy(sessions: ReadonlySet<Session>, body: RequestBody): Session | undefined {
  if (body.kind !== 'end-session') return undefined;
  return [...sessions].find(({ id, isOpen }) => isOpen && id === body.target);
}

/** A reentrant acquire follows an open request that may give its owner the lock. In another session, it would wait for that owner. */
function entering(
  sessions: ReadonlySet<Session>,
  body: RequestBody,
  isFit: (session: Session) => boolean,
): Session | undefined {
  const reentry = reentryOf(body);
  if (reentry === undefined) return undefined;
  return [...sessions].find((each) => isFit(each) && each.ownerRequests.has(reentry.owner, reentry.name));
}

/** A take-over follows an unanswered one of its lock. Only within a session does the cluster refuse the earlier one if it arrives last. */
function takingOver(sessions: ReadonlySet<Session>, body: RequestBody): Session | undefined {
  if (body.kind !== 'take-over') return undefined;
  return [...sessions].find((each) => each.isOpen && !each.wasSuspendedTooLong && each.grants.isTakingOver(body.name));
}
