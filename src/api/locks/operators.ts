import { type Answer, validateActor, validateReason } from '../../commands/index.ts';
import { BackendError, type ForcedBy, outOfRange, wrongType } from '../../errors.ts';
import { rethrow } from '../../platform/index.ts';
import {
  type AcquireOutcome,
  errorForAnswer,
  type OperatorRequestBody,
  operatorRequestOf,
  type SessionPool,
} from '../../session/index.ts';
import { checkKeys, checkName, checkSignal, checkTableName, checkWhole, type SignalOptions } from '../arguments.ts';
import { type AcquireTarget, awaitGrant, type LockContext, takeHold } from './acquire.ts';
import type { LockHandle } from './handle.ts';
import { answerTo } from './immediate-request.ts';
import { ReaderWriterHandle } from './reader-writer-handle.ts';

/**
 * Who makes a call and why. Both are written to the log, and included in events and in the errors of affected holders.
 */
export interface OperatorOptions extends SignalOptions {
  /** A person or program: 1 to 256 bytes of UTF-8 without control characters. Not verified. */
  readonly actor: string;
  /** At most 512 bytes of UTF-8 without control characters; may be empty. */
  readonly reason: string;
}

/** Options of a call that concerns the holders of one lock. */
export interface HoldersOptions extends OperatorOptions {
  /** The fencing token of one hold. Default: all holds of the lock. */
  readonly token?: number | undefined;
}

/** The holds that a call affected. */
export interface HoldersMeant {
  /** How many; 0 if the lock was not held, or not under the given token. Then the call changed nothing. */
  readonly count: number;
  /** Their fencing tokens in ascending order; at most the first 1,000. */
  readonly tokens: readonly number[];
}

/**
 * Calls for administrators, on locks and sessions of other processes. Every provider has them. See
 * docs/administration.md.
 */
export interface LockOperations {
  /**
   * Ends the holds of a lock, or the one with the given token, without the consent of their holders. The lock is
   * granted to the next waiter at once. Resolves to the holds that were ended, with a `count` of 0 if there were none.
   *
   * The previous holder's handle is lost with a {@link LockLostError} that has `actor` and `reason`, perhaps only after
   * the next holder has started; until then only fencing tokens stop its writes.
   *
   * @example
   * ```ts
   * const { count } = await holdfast.forceRelease('invoices', { actor: 'ann', reason: 'the job hangs' });
   * ```
   * @throws Rejects with a TypeError, RangeError or {@link InvalidNameError} for invalid arguments.
   * @throws Rejects with {@link TimeoutError} if the cluster does not confirm the change within one session TTL.
   */
  forceRelease(name: string, options: HoldersOptions): Promise<HoldersMeant>;
  /**
   * Takes an exclusive lock from its holder, ahead of all waiters, in one step: like `forceRelease`, but no other
   * request can be granted the lock in between. A free lock is simply acquired. Resolves to the handle.
   *
   * @example
   * ```ts
   * await using handle = await holdfast.stealLock('invoices', { actor: 'ann', reason: 'urgent repair' });
   * ```
   * @throws Rejects like {@link LockOperations.forceRelease}.
   * @throws Rejects with {@link KindMismatchError} or {@link LimitExceededError}. Nothing has changed then.
   */
  stealLock(name: string, options: OperatorOptions): Promise<LockHandle>;
  /**
   * Like {@link LockOperations.stealLock}, for a reader-writer lock: takes it from all readers and the writer, and
   * holds it for writing.
   */
  stealWriteLock(name: string, options: OperatorOptions): Promise<ReaderWriterHandle>;
  /**
   * Asks the holders of a lock, or the one with the given token, to release it. Their handles emit `revokeRequested` if
   * their processes are connected. Nothing is enforced. Resolves to the holds that were asked.
   *
   * @example
   * ```ts
   * await holdfast.requestRevoke('invoices', { actor: 'ann', reason: 'maintenance at noon' });
   * ```
   * @throws Rejects like {@link LockOperations.forceRelease}.
   */
  requestRevoke(name: string, options: HoldersOptions): Promise<HoldersMeant>;
  /**
   * Ends a session with everything that it holds and waits for. `session` is its number in `sessions()`. If the
   * session's process is connected, it learns who ended the session and why. The process is not locked out: its next
   * acquire opens a new session. It can also have further sessions, which keep their locks; see docs/sessions.md.
   * Resolves to false if there is no such session.
   *
   * @example
   * ```ts
   * const [holder] = (await holdfast.inspect('invoices')).holders;
   * if (holder !== undefined) await holdfast.closeSession(holder.session, { actor: 'ann', reason: 'it hangs' });
   * ```
   * @throws Rejects like {@link LockOperations.forceRelease}, and with a RangeError for a session of this provider
   * itself.
   */
  closeSession(session: number, options: OperatorOptions): Promise<boolean>;
}

/** See `LockOperations.forceRelease`. */
export async function forceRelease(pool: SessionPool, name: string, options: HoldersOptions): Promise<HoldersMeant> {
  const body = { kind: 'force-release', name: checkTableName(name), ...checkHolders(options) } as const;
  return holdersIn(await operate(pool, body, options), body);
}

/** See `LockOperations.requestRevoke`. */
export async function requestRevoke(pool: SessionPool, name: string, options: HoldersOptions): Promise<HoldersMeant> {
  const body = { kind: 'request-revoke', name: checkName(name), ...checkHolders(options) } as const;
  return holdersIn(await operate(pool, body, options), body);
}

/** See `LockOperations.closeSession`. */
export async function closeSession(pool: SessionPool, session: number, options: OperatorOptions): Promise<boolean> {
  const target = checkWhole(session, 'the session', 1);
  const answer = await operate(pool, { kind: 'end-session', target, ...checkOperator(options, []) }, options);
  if (answer.kind === 'session-closed') return true;
  if (answer.kind !== 'not-closed') throw errorForAnswer({ name: `session ${target}` }, answer);
  if (answer.why === 'unknown') return false;
  throw outOfRange(`session ${target} belongs to this node or client: close() ends it`);
}

/** The target of `stealWriteLock`. */
export const writeTarget = (name: string, context: LockContext): AcquireTarget<ReaderWriterHandle> => ({
  name,
  parts: [{ name, mode: 'W', permits: 1, limit: 0 }],
  shown: () => `lock ${JSON.stringify(name)}`,
  handleOf: (hold) => new ReaderWriterHandle(hold, context),
});

/** See `LockOperations.stealLock` and `LockOperations.stealWriteLock`. */
export async function stealHold<H>(
  context: LockContext,
  given: string,
  targetOf: (name: string, context: LockContext) => AcquireTarget<H>,
  options: OperatorOptions,
): Promise<H> {
  const { pool, now } = context;
  const { name, parts, shown, handleOf } = targetOf(checkName(given), context);
  const mode = parts === undefined ? 'X' : 'W';
  const request = { kind: 'steal', name, mode, ...checkOperator(options, []) } as const;
  const params = { request, limitMs: pool.ttlMs };
  const handle = await awaitGrant(
    { shown, signal: checkSignal(options.signal), now, pool },
    (done: (outcome: AcquireOutcome) => void) => takeHold(context, params, done),
    ({ hold, others }) => handleOf(hold, others),
  ).catch(rethrow);
  if (handle !== null) return handle;
  throw new BackendError(`${shown()}: the cluster unexpectedly answered "busy" to a steal`, { outcome: 'unknown' });
}

const operate = (pool: SessionPool, body: OperatorRequestBody, { signal }: SignalOptions): Promise<Answer> =>
  answerTo(pool, operatorRequestOf(body), { signal: checkSignal(signal), what: `the ${body.kind}` });

function holdersIn(answer: Answer, { name }: { readonly name: string }): HoldersMeant {
  switch (answer.kind) {
    case 'force-released':
    case 'revoke-requested':
      return { count: answer.count, tokens: answer.tokens };
    case 'not-held':
      return { count: 0, tokens: [] };
    default:
      throw errorForAnswer({ name }, answer);
  }
}

function checkHolders(options: HoldersOptions): ForcedBy & { readonly token: number | undefined } {
  const by = checkOperator(options, ['token']);
  const { token } = options;
  return { token: token === undefined ? undefined : checkWhole(token, 'token', 1), ...by };
}

function checkOperator(options: OperatorOptions, others: readonly string[]): ForcedBy {
  checkKeys(options, [...others, 'actor', 'reason', 'signal']);
  const { actor, reason } = options;
  const [actorFault, reasonFault] = [validateActor(actor), validateReason(reason)];
  if (actorFault !== undefined) throw wrongType(`actor must be 1 to 256 bytes of text; it is ${actorFault}`);
  if (reasonFault !== undefined) throw wrongType(`reason must be a text of at most 512 bytes; it is ${reasonFault}`);
  return { actor, reason };
}
