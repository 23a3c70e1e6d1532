import { BackendError, wrongType } from '../../errors.ts';
import { checkToken } from '../../fencing/token.ts';
import { rethrow } from '../../platform/index.ts';
import type { AcquireOutcome } from '../../session/index.ts';
import { checkKeys, checkName } from '../arguments.ts';
import { awaitGrant, type LockContext, takeHold } from './acquire.ts';
import { type AcquireOptions, checkSecret, checkWaitOptions } from './acquire-options.ts';
import { handleOf, type PartHandle } from './composite.ts';
import type { HoldTicket } from './handle.ts';

/** Options of `attachLock`: how long to wait for the cluster's answer. Default: the session TTL. */
export type AttachOptions = Pick<AcquireOptions, 'timeout' | 'signal'>;

/** Takes a hold over. See `LockProvider.attachLock`. */
export async function attachHold(
  context: LockContext,
  ticket: HoldTicket,
  options: AttachOptions | undefined,
): Promise<PartHandle> {
  const { name, secret, token } = checkTicket(ticket);
  const { timeout, signal } = checkAttachOptions(options);
  const { pool, now } = context;
  const shown = (): string => `lock ${JSON.stringify(name)}`;
  const request = { kind: 'take-over', name, secret, token } as const;
  const params = { request, limitMs: timeout || pool.ttlMs };
  const handle = await awaitGrant(
    { shown, signal, now, pool, ends: attachOutcomeText },
    (done: (outcome: AcquireOutcome) => void) => takeHold(context, params, done),
    ({ hold }) => handleOf(hold, context),
  ).catch(rethrow);
  if (handle !== null) return handle;
  throw new BackendError(`${shown()}: the cluster unexpectedly answered "busy" to attachLock`, { outcome: 'unknown' });
}

/** A hold that was attached too late is not released, because the lock would then be free. The ticket stays valid. */
const attachOutcomeText = {
  'not-applied': 'it was not attached',
  applied: 'it was attached at the same moment; attach it again, using a ticket without a token',
  unknown: 'the cluster has not confirmed it; attach it again, using a ticket without a token',
} as const;

function checkAttachOptions(options: AttachOptions | undefined): ReturnType<typeof checkWaitOptions> {
  const checked = checkWaitOptions(options);
  checkKeys(options ?? {}, ['timeout', 'signal'], 'attachLock');
  return checked;
}

function checkTicket(ticket: HoldTicket): HoldTicket {
  if (typeof ticket !== 'object' || ticket === null) throw wrongType('a ticket must be an object with name and secret');
  const { name, secret, token } = ticket;
  return {
    name: checkName(name),
    secret: checkSecret(secret),
    token: token === undefined ? undefined : checkToken(token),
  };
}
