import { type HoldName, holdMsMin, type Part } from '../../commands/index.ts';
import {
  CancelledError,
  type LockLostError,
  type LockOutcome,
  outOfRange,
  ShuttingDownError,
  TimeoutError,
  wrongType,
} from '../../errors.ts';
import { type Failure, neverLeft, type OutageSource, timeoutError, withOutage } from '../../gateway/index.ts';
import { acquireChannel } from '../../metrics/index.ts';
import {
  hasSurplusOptions,
  isMeantAsOptions,
  type Logger,
  rethrow,
  warnOnce,
  whenAborted,
  withoutStack,
} from '../../platform/index.ts';
import {
  type AbandonReason,
  type AcquireOutcome,
  type AcquireParams,
  type AcquireRequest,
  afterEffect,
  type Hold,
  maxHoldMargin,
  type NotGranted,
  type PendingCall,
  type SessionPool,
  type WaitReport,
} from '../../session/index.ts';
import { lockOptionNames } from '../arguments.ts';
import type { QueryOptions } from '../queries/index.ts';
import { type AcquireOptions, type CheckedOptions, checkAcquireOptions } from './acquire-options.ts';
import { acquireFollowing } from './follow-limit.ts';
import type { OwnerScope } from './owner-scope.ts';
import { notifyWhenQueued } from './queue-position.ts';
import { traceAcquire, traceUse } from './tracing.ts';
import { isHarmless, stickyReleaseError } from './unconfirmed-release.ts';
import { accountOf } from './wait-text.ts';
import { beginWork, checkWork, checkWorkResult, type WorkHandle } from './work.ts';

export interface LockContext {
  readonly pool: SessionPool;
  readonly logger: Logger;
  /** Monotonic time in milliseconds. */
  readonly now: () => number;
  /** Has the owner set by `withOwner`. */
  readonly scope: OwnerScope;
  /** Asks the cluster whether a hold is current. */
  readonly verify: Verify;
  /** Lets `close` wait for a release that cannot be sent yet. */
  readonly delayClose: <T>(release: Promise<T>) => Promise<T>;
}

/** For each outcome of a request that was given up, a text that explains it. */
type OutcomeTexts = Readonly<Record<LockOutcome, string>>;

/** What `awaitGrant` needs to know of a request. */
export interface AwaitContext {
  /** How error messages name the lock: `lock "x"`. */
  readonly shown: () => string;
  readonly signal: AbortSignal | undefined;
  readonly now: () => number;
  /** Knows why the cluster did not answer in time. */
  readonly pool: OutageSource;
  /** Explains the outcome of a request that was given up. Default: the texts for an acquire. */
  readonly ends?: OutcomeTexts | undefined;
}

/** The locks to acquire, and how to make their handle. */
export interface AcquireTarget<H> {
  readonly name: string;
  /** Absent: the exclusive lock `name`. */
  readonly parts?: readonly Part[] | undefined;
  /** The names of the semaphores with `followLimit`, if there are any. */
  readonly followed?: readonly string[] | undefined;
  /** How error messages name the lock: `lock "x"`. */
  readonly shown: () => string;
  readonly handleOf: (hold: Hold, others: readonly Hold[]) => H;
  /** See `AcquireParams`. */
  readonly withdrawMs?: number | undefined;
  readonly continuesWork?: AcquireParams['continuesWork'];
}

/** Acquires and waits as the options say. Wrong options throw synchronously. */
export function acquireHandle<H>(
  context: LockContext,
  target: AcquireTarget<H>,
  options: AcquireOptions | undefined,
): Promise<H> {
  const asked = checkAcquireOptions(options);
  const acquired =
    asked.timeout === 0
      ? attempt(context, target, asked)
      : acquire(context, target, { asked, waits: true, limitMs: asked.timeout });
  return acquired.then(
    (handle) => {
      if (handle !== null) return handle;
      const text = `${target.shown()} is held or waited for by others, and no time was given to wait`;
      return refuseWithHolders(holdersOf(context, target), text);
    },
    (error: unknown) => {
      // A caller that has waited behind others of this process has no request of its own that would know the holder.
      const isUnexplained =
        error instanceof TimeoutError && error.outcome === 'not-applied' && error.cause === undefined;
      const report = isUnexplained && error.holders.length === 0 ? holdersOf(context, target) : undefined;
      return isUnexplained && report !== undefined ? refuseWithHolders(report, error.message) : rethrow(error);
    },
  );
}

const namesOf = <H>({ name, parts }: AcquireTarget<H>): readonly string[] => parts?.map((part) => part.name) ?? [name];

const holdersOf = <H>({ pool }: LockContext, target: AcquireTarget<H>): Promise<WaitReport> | undefined =>
  pool.surveys.holdersOf(namesOf(target));

async function refuseWithHolders(report: Promise<WaitReport> | undefined, why: string): Promise<never> {
  const { text, holders } = accountOf(await report);
  throw new TimeoutError(`${why}${text}`, { holders });
}

/**
 * Makes one attempt, which resolves to `null` if the lock is held or has waiters. Wrong options throw synchronously.
 */
export function tryAcquireHandle<H>(
  context: LockContext,
  target: AcquireTarget<H>,
  options: AcquireOptions | undefined,
): Promise<H | null> {
  return attempt(context, target, checkAcquireOptions(options)).catch(rethrow);
}

/** Asks without queueing. It asks once more if a killed run was in the way; see `Leftovers`. */
function attempt<H>(context: LockContext, target: AcquireTarget<H>, asked: CheckedOptions): Promise<H | null> {
  const { pool, now } = context;
  const first = acquire(context, target, { asked, waits: false, limitMs: asked.timeout || pool.ttlMs });
  const { leftovers } = pool;
  if (leftovers === undefined) return first;
  const deadline = now() + (asked.timeout || Number.POSITIVE_INFINITY);
  return first.then(async (handle) => {
    if (handle !== null || !(await leftovers.outlast(namesOf(target), { deadline, signal: asked.signal })))
      return handle;
    const limitMs = asked.timeout ? Math.max(1, deadline - now()) : pool.ttlMs;
    return await acquire(context, target, { asked, waits: false, limitMs });
  });
}

interface WaitPolicy {
  readonly asked: CheckedOptions;
  readonly waits: boolean;
  /** In milliseconds. An attempt that does not queue always has a limit, or it would hang without a quorum. */
  readonly limitMs: number | undefined;
}

/** Every acquire runs this, so it copies nothing, and its objects always have the same properties. */
function acquire<H>(
  { pool, logger, now, scope }: LockContext,
  { name, parts, followed, shown, handleOf, withdrawMs, continuesWork }: AcquireTarget<H>,
  { asked, waits, limitMs }: WaitPolicy,
): Promise<H | null> {
  const { signal, owner = scope.owner, reentrant, localHandOff, hold, guard, onQueued: listener } = asked;
  if (reentrant && parts !== undefined) throw wrongType('reentrant is for exclusive locks, acquired one by one');
  if (localHandOff && parts !== undefined) throw wrongType('localHandOff is for exclusive locks, acquired one by one');
  if (reentrant && owner === undefined)
    throw wrongType('reentrant needs an owner: pass the option owner, or use withOwner');
  if (hold?.holdMsMax !== undefined) checkHoldMs(hold.holdMsMax, pool.ttlMs);
  if (asked.fenced !== undefined) return Promise.reject(asked.fenced);
  const onQueued = listener === undefined ? undefined : notifyWhenQueued(listener, name, logger);
  const options = asked.isTransferable ? { ...hold, secret: asked.secret ?? pool.newSecret() } : hold;
  const isPlain = parts === undefined && owner === undefined && options === undefined;
  const request: AcquireRequest = isPlain
    ? { kind: 'acquire', name, mode: 'X', waits }
    : { kind: 'acquire-all', parts: parts ?? exclusive(name), waits, owner, reenters: reentrant, options };
  const isPatient = !asked.timeout && signal === undefined;
  const params: AcquireParams = { request, guard, onQueued, limitMs, withdrawMs, isPatient, continuesWork };
  // The cluster must answer for each of these itself: it compares owners, checks guards and counts the queue.
  const isOwn = owner !== undefined || guard !== undefined || hold?.queueLengthMax !== undefined;
  const subject = { shown, signal, now, pool, handleOf, followed, isShared: localHandOff && waits && !isOwn };
  if (!acquireChannel.hasSubscribers) return grant(subject, params);
  return traceAcquire(pool, params, (traced) => grant(subject, traced));
}

const grant = <H>(
  subject: AwaitContext &
    Pick<LockContext, 'pool'> &
    Pick<AcquireTarget<H>, 'handleOf' | 'followed'> & {
      /** Whether callers of this process have the hold in turns. */
      readonly isShared: boolean;
    },
  params: AcquireParams,
): Promise<H | null> =>
  awaitGrant(
    subject,
    (done: (outcome: AcquireOutcome) => void, startedAt) =>
      subject.isShared
        ? subject.pool.acquireShared(params, done, startedAt)
        : subject.followed === undefined
          ? subject.pool.acquire(params, done, startedAt)
          : acquireFollowing(subject, params, done, startedAt),
    ({ hold, others }) => subject.handleOf(hold, others),
  );

/** Starts a steal or a take-over. Its request names no owner, so only this process knows that of the surrounding `withOwner`. */
export function takeHold(
  { pool, scope: { owner } }: LockContext,
  params: AcquireParams,
  done: (outcome: AcquireOutcome) => void,
): PendingCall {
  return pool.acquire({ ...params, continuesWork: () => !pool.refuses(owner) }, (outcome) => {
    if (outcome.kind === 'granted') outcome.hold.workFor(owner);
    done(outcome);
  });
}

/** Throws a RangeError if this `maxHold` is too short for the session TTL. */
export function checkHoldMs(ms: number, ttlMs: number): void {
  const min = shortestHoldMs(ttlMs);
  if (ms < min) throw outOfRange(`maxHold must be ${min} milliseconds or more under this session TTL, not ${ms}`);
}

/** The lowest `maxHold` under a session TTL. */
export const shortestHoldMs = (ttlMs: number): number => Math.max(holdMsMin, 2 * maxHoldMargin(0, ttlMs));

const exclusive = (name: string): readonly Part[] => [{ name, mode: 'X', permits: 1, limit: 0 }];

/**
 * Starts a request and waits for its outcome: resolves to what `seenBy` makes of the grant, or to `null` if the lock is
 * busy. Withdraws the request when the signal aborts. If the signal has aborted already, the request is not started.
 */
export function awaitGrant<G extends { readonly kind: 'granted' }, H>(
  { shown, signal, now, pool, ends = outcomeText }: AwaitContext,
  start: (
    done: (outcome: G | NotGranted) => void,
    startedAt: number,
  ) => { readonly giveUp: (why: AbandonReason) => void },
  seenBy: (granted: G) => H,
): Promise<H | null> {
  const startedAt = now();
  if (signal?.aborted === true) {
    return Promise.reject(
      new CancelledError(`acquiring ${shown()} was aborted by its signal before it began`, { cause: signal.reason }),
    );
  }
  return new Promise((resolve, reject) => {
    let started: { readonly giveUp: (why: AbandonReason) => void } | undefined;
    let forget: (() => void) | undefined;
    const settle = (outcome: G | NotGranted): void => {
      forget?.();
      switch (outcome.kind) {
        case 'granted':
          return resolve(seenBy(outcome));
        case 'busy':
          return resolve(null);
        case 'given-up':
          return reject(withoutStack(() => givenUpError({ shown, pool, ends }, outcome, now() - startedAt)));
        case 'failed':
          return reject(outcome.error);
        default:
          outcome satisfies never;
      }
    };
    if (signal !== undefined) {
      forget = whenAborted(signal, () => started?.giveUp({ kind: 'abort', reason: signal.reason }));
    }
    started = start(settle, startedAt);
  });
}

const workOfUse = 'the function that runs under a lock';

/**
 * Sorts out the arguments of `use` and `useAll`, whose options are optional. `given` has all of them, and they take `declared`.
 * Throws a TypeError without a function, or for options after it.
 */
export function scopeOf<O extends AcquireOptions, H, T>(
  first: O | undefined | Scope<H, T>,
  second: Scope<H, T> | undefined,
  given: ArrayLike<unknown>,
  declared: number,
): { readonly options: O | undefined; readonly fn: Scope<H, T> } {
  const fn = typeof first === 'function' ? first : second;
  if ((typeof first === 'function' && second !== undefined) || hasSurplusOptions(given, declared, lockOptionNames)) {
    throw wrongType('use and useAll take the options before the function');
  }
  if (isMeantAsOptions(given[declared]))
    warnOnce('use and useAll ignore what follows the function: pass all options before it');
  if (typeof fn !== 'function')
    throw wrongType('use and useAll need a function to run, after the options if there are any');
  checkWork(fn, workOfUse);
  return { options: typeof first === 'function' ? undefined : first, fn };
}

/** The function that `use` runs while the lock is held. */
export type Scope<H, T> = (handle: H) => Promise<T> | T;

/** A handle of one or several locks. */
interface Releasable extends WorkHandle {
  readonly name: string;
  /** @internal */
  readonly loss: LockLostError | undefined;
  release(): Promise<void>;
  /** @internal */
  releaseQuietly(): Promise<void>;
}

/** Runs `fn`, and releases the handle in any case. See `DistributedLock.use`. */
export async function runWhileHeld<H extends Releasable, T>(handle: H, fn: Scope<H, T>, logger: Logger): Promise<T> {
  let result: T;
  let hasBegun = false;
  const endWork = beginWork(handle);
  try {
    throwIfLost(handle);
    hasBegun = true;
    result = checkWorkResult(await traceUse(handle, fn), workOfUse);
  } catch (error) {
    endWork({ error });
    await handle.releaseQuietly();
    // The reason of the handle's signal may be the cause of the error.
    if (hasBegun) for (const { loss } of handle.holds) afterEffect(loss);
    throw hasBegun ? afterEffect(error) : error;
  }
  endWork();
  try {
    await handle.release();
  } catch (error) {
    if (!isHarmless(error)) throw afterEffect(error);
    // The lock was certainly held until the release: otherwise the error would be a `LockLostError`.
    logger.warn({ err: error, lock: handle.name }, 'the release of a lock is not confirmed yet');
  }
  // Only the first release of a handle rejects, and `fn` may have made that one.
  const { loss } = handle;
  if (loss !== undefined) throw afterEffect(loss);
  for (const hold of handle.holds) {
    const error = stickyReleaseError(hold);
    if (error !== undefined) throw error;
  }
  return result;
}

function throwIfLost({ loss }: Releasable): void {
  if (loss !== undefined) throw loss;
}

function givenUpError(
  { shown, pool, ends }: Required<Pick<AwaitContext, 'shown' | 'pool'>> & { readonly ends: OutcomeTexts },
  { why, outcome, wait, unsent, isUngranted, isUnanswered }: Extract<NotGranted, { readonly kind: 'given-up' }>,
  waitedMs: number,
): ReturnType<typeof timeoutError> | CancelledError | ShuttingDownError {
  if (why.kind === 'closing') return new ShuttingDownError('this node or client is closing', { outcome });
  const isUnsent = unsent !== undefined;
  const waited = `after ${Math.round(waitedMs)} ms (${isUnsent ? neverLeft : ends[outcome]})`;
  // If the cluster confirmed that the request has ended, it was reachable, and the lock was merely busy.
  const outage = isUnsent || isUngranted || isUnanswered || outcome === 'unknown' ? pool.outage : undefined;
  if (why.kind === 'timeout') {
    const { text, ...account } = accountOf(outcome === 'applied' ? undefined : wait);
    // Without a cause, the error would say that the lock was busy.
    const cause = outage ?? unsent ?? (isUnanswered ? unanswered : undefined);
    return timeoutError(`${shown()} was not acquired in time; gave up ${waited}${text}`, outcome, cause, account);
  }
  const text = withOutage(`acquiring ${shown()} was aborted by its signal ${waited}`, outage ?? unsent);
  return new CancelledError(text, { outcome, cause: why.reason });
}

const unanswered: Failure = { code: 'CONNECTION', text: 'the cluster has not answered the request in time' };

const outcomeText: OutcomeTexts = {
  'not-applied': 'the request is out of the queue',
  applied: 'it was granted at the same moment and is given back',
  unknown: 'the request is withdrawn in the background; the withdrawal is not confirmed yet',
};

/** Asks the cluster whether a hold is current. */
export type Verify = (hold: HoldName, options: QueryOptions) => Promise<boolean>;
