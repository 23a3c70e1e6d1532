import {
  delayMsMax,
  type HoldName,
  type HoldOptions,
  holdMsMin,
  isMetadataTooLong,
  metadataBytesMax,
  validateMetadata,
  validateOwner,
} from '../../commands/index.ts';
import { type FencedError, outOfRange, wrongType } from '../../errors.ts';
import {
  acquireOptionNames,
  checkDuration,
  checkKeys,
  checkNotTimestamp,
  checkSignal,
  checkWhole,
  denyBareValue,
} from '../arguments.ts';
import { checkHold, type HoldReference, passedOnError } from './hold-reference.ts';
import type { QueueListener } from './queue-position.ts';

/** Options of every acquire. See docs/locks.md#acquire-options. */
export interface AcquireOptions {
  /**
   * How long to wait for the lock, in milliseconds: 0 to 2^53 - 1, or `Infinity`. Default: no limit. 0 makes one
   * attempt. When the time has passed, the call rejects with a `TimeoutError`. It may take 10 ms longer, to learn the
   * outcome of its request.
   */
  readonly timeout?: number | undefined;
  /** Aborting it ends the wait with a `CancelledError`, whose `cause` is the reason of the signal. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The owner of the request, for deadlock detection: 1 to 256 bytes of UTF-8, unique in the cluster. A request that
   * would make its owner wait for itself is refused with a `DeadlockError`. Default: the owner of the surrounding
   * `withOwner`, or none.
   */
  readonly owner?: string | undefined;
  /**
   * Describes the holder or waiter: shown by `inspect` and `list`, and available as `handle.metadata`. At most 1,024
   * bytes of UTF-8. Not secret.
   */
  readonly metadata?: string | undefined;
  /**
   * A hold that must be current when the cluster executes the request. It can be a hold of any lock and of any process.
   * If it is not current, the call rejects with a `FencedError` and has no effect. It is not checked again when a
   * waiter is granted the lock.
   */
  readonly guard?: HoldReference | undefined;
  /**
   * Refuses the request with a `QueueFullError` if it would have to wait and this many requests are waiting already. 0
   * to 2^53 - 1; 0 never waits. Default: no limit. For several locks, each queue is checked.
   */
  readonly maxQueueLength?: number | undefined;
  /**
   * The longest time that the lock is held, in milliseconds: at least 1,000, and at least a fifth of `sessionTtl`,
   * which makes 2,000 by default. The handle is lost shortly before the time has passed, with the reason `overdue`.
   * After that the lock is granted to the next waiter, even if the holder's session is healthy. Default: no limit. See
   * docs/locks.md#maximum-hold-time.
   */
  readonly maxHold?: number | undefined;
  /**
   * How long the lock is not granted to anyone after this hold was lost, in milliseconds: 0 to 3,600,000. Applies if
   * its session expired, was superseded by a restart of its node or was closed by an administrator, if it was released
   * by force, or if its `maxHold` had passed. It does not apply after a release. Waiters keep their positions. Default:
   * 0. See docs/locks.md#lock-delay.
   */
  readonly lockDelay?: number | undefined;
  /**
   * Whether another session can take the hold over with its `ticket`, by `attachLock`. Default: false. See
   * docs/locks-in-detail.md#transferring-a-lock.
   */
  readonly transferable?: boolean | undefined;
  /**
   * The secret of the hold's ticket: 32 hex digits from a secure random source. Choose it yourself to store the ticket
   * before you acquire. Then `attachLock({ name, secret })` can take over what the call was granted, even if the call
   * failed with an unknown outcome. Implies `transferable`. Default: the library generates one, if the hold is
   * transferable.
   */
  readonly secret?: string | undefined;
  /**
   * Whether the hold outlives its session. If this process dies or closes, the lock stays held without a holder, until
   * a process attaches it with its `ticket` or an administrator releases it by force. Implies `transferable`. Default:
   * false. See docs/locks-in-detail.md#transferring-a-lock.
   */
  readonly sticky?: boolean | undefined;
  /**
   * Called once if the request has to wait, with its position in the queue and a function that asks for the position
   * again. Not called if the lock is granted before the cluster has reported the position. The position is not updated
   * automatically.
   */
  readonly onQueued?: QueueListener | undefined;
}

/** Options for acquiring an exclusive lock. */
export interface ReentrantOptions extends AcquireOptions {
  /**
   * Whether an owner that holds the lock in this process acquires it again immediately, under the same token. The lock
   * is free when all handles are released. Needs an owner. Default: false; then such a request is refused with a
   * `DeadlockError`. After a loss, it fails with a `LockLostError` while the owner may still rely on the lost hold.
   */
  readonly reentrant?: boolean | undefined;
  /**
   * Whether callers of this process that wait for the lock get it from each other, without a request to the cluster each
   * time. They have the same fencing token, and `handle.turn` rises. While other sessions wait, the lock goes back to the
   * cluster after 32 turns or 100 ms. Default: false. See docs/locks-in-detail.md#local-hand-off.
   */
  readonly localHandOff?: boolean | undefined;
}

/** Options after validation. Defaults are filled in for booleans only. */
export interface CheckedOptions {
  readonly timeout: number | undefined;
  readonly signal: AbortSignal | undefined;
  readonly owner: string | undefined;
  readonly reentrant: boolean;
  readonly localHandOff: boolean;
  /** The options that the cluster stores with the hold; undefined if there are none. */
  readonly hold: HoldOptions | undefined;
  /** Whether the hold gets a secret. */
  readonly isTransferable: boolean;
  /** The secret that the caller chose; undefined if one is to be generated. */
  readonly secret: string | undefined;
  readonly guard: HoldName | undefined;
  /** The guard is known not to be current. */
  readonly fenced: FencedError | undefined;
  readonly onQueued: QueueListener | undefined;
}

/**
 * A copy to which options can be added. Unlike a spread, it includes inherited options, such as getters of a class.
 * `others`: names of options beyond those of every acquire.
 */
export const copyOptions = <O extends AcquireOptions>(options: O, others: readonly string[] = []): O => {
  const copy = { ...options };
  // Only objects have inherited options. Any other value is rejected when the copy is checked.
  if (typeof options !== 'object' || options === null) return copy;
  for (const name of [...acquireOptionNames, ...others]) {
    if (name in options && !Object.hasOwn(options, name)) Reflect.set(copy, name, Reflect.get(options, name));
  }
  return copy;
};

/** Validates the options of an acquire. Throws a TypeError or RangeError that says what is wrong. */
export const checkAcquireOptions = (options: ReentrantOptions | undefined): CheckedOptions => {
  denyBareValue('an acquire', options);
  return checkWaitOptions(options);
};

/** Like `checkAcquireOptions`, for a call about an existing hold. An object such as a signal in place of the options only gets a warning. */
export const checkWaitOptions = (options: ReentrantOptions | undefined): CheckedOptions => {
  if (options === undefined) return absent;
  checkKeys(options, acquireOptionNames, 'an acquire');
  const { timeout, signal, owner, reentrant = false, localHandOff = false, guard, onQueued } = options;
  if (typeof reentrant !== 'boolean') throw wrongType('reentrant must be a boolean');
  if (typeof localHandOff !== 'boolean') throw wrongType('localHandOff must be a boolean');
  if (onQueued !== undefined && typeof onQueued !== 'function') throw wrongType('onQueued must be a function');
  return {
    timeout: checkTimeout(timeout),
    signal: checkSignal(signal),
    owner: owner === undefined ? undefined : checkOwner(owner),
    reentrant,
    localHandOff,
    hold: checkHoldOptions(options),
    isTransferable: checkTransfer(options),
    secret: options.secret === undefined ? undefined : checkSecret(options.secret),
    guard: guard === undefined ? undefined : checkHold(guard, 'guard'),
    fenced: guard === undefined ? undefined : passedOnError(guard),
    onQueued,
  };
};

const absent: CheckedOptions = {
  timeout: undefined,
  signal: undefined,
  owner: undefined,
  reentrant: false,
  localHandOff: false,
  hold: undefined,
  isTransferable: false,
  secret: undefined,
  guard: undefined,
  fenced: undefined,
  onQueued: undefined,
};

/**
 * Neither `reentrant` nor `localHandOff` can be combined with a ticket: several handles share one hold, which can have
 * only the ticket of the first. A reentry would keep the hold from being handed on.
 */
const checkTransfer = (options: ReentrantOptions): boolean => {
  const { transferable = false, sticky = false, secret, reentrant, localHandOff } = options;
  if (typeof transferable !== 'boolean') throw wrongType('transferable must be a boolean');
  const isTransferable = transferable || sticky || secret !== undefined;
  if (isTransferable && reentrant === true)
    throw wrongType('reentrant cannot be combined with sticky, transferable or secret');
  if (localHandOff === true && (isTransferable || reentrant === true))
    throw wrongType('localHandOff cannot be combined with reentrant, sticky, transferable or secret');
  return isTransferable;
};

/** Returns the owner, or throws a TypeError that says which rule it breaks. */
export const checkOwner = (owner: unknown): string => {
  const bad = validateOwner(owner);
  if (bad === undefined && typeof owner === 'string') return owner;
  throw wrongType(`an owner must be 1 to 256 bytes of text without control characters; this one is ${bad}`);
};

export const checkTimeout = (timeout: unknown): number | undefined => {
  if (timeout === undefined || timeout === Number.POSITIVE_INFINITY) return undefined;
  if (typeof timeout !== 'number') throw wrongType(`timeout must be a number of milliseconds, not ${typeof timeout}`);
  if (timeout >= 0 && timeout <= Number.MAX_SAFE_INTEGER) return checkNotTimestamp(timeout, 'timeout');
  throw outOfRange(`timeout must be 0 to 2^53 - 1 milliseconds, not ${timeout}`);
};

/** Returns the secret of a ticket, or throws a TypeError. */
export const checkSecret = (secret: unknown): string => {
  if (typeof secret === 'string' && /^[0-9a-f]{32}$/.test(secret)) return secret;
  throw wrongType('the secret of a ticket must be 32 hex digits, for example from randomBytes(16)');
};

/**
 * The options that the cluster stores with the hold, without the secret; undefined if there are none. Throws a
 * TypeError or RangeError that says what is wrong.
 */
export const checkHoldOptions = (options: AcquireOptions): HoldOptions | undefined => {
  const { metadata, maxQueueLength, maxHold, lockDelay, sticky = false } = options;
  const delayMs = lockDelay === undefined ? undefined : checkLockDelay(lockDelay);
  if (typeof sticky !== 'boolean') throw wrongType('sticky must be a boolean');
  const isBare = metadata === undefined && maxQueueLength === undefined && maxHold === undefined;
  if (isBare && delayMs === undefined && !sticky) return undefined;
  return {
    metadata: metadata === undefined ? undefined : checkMetadata(metadata),
    queueLengthMax: maxQueueLength === undefined ? undefined : checkWhole(maxQueueLength, 'maxQueueLength'),
    holdMsMax: maxHold === undefined ? undefined : checkMaxHold(maxHold),
    delayMs,
    sticky: sticky || undefined,
  };
};

const checkMetadata = (metadata: unknown): string => {
  const bad = validateMetadata(metadata);
  if (bad === undefined && typeof metadata === 'string') return metadata;
  const text = `metadata must be at most ${metadataBytesMax} bytes of well-formed text; this is ${bad}`;
  throw isMetadataTooLong(metadata) ? outOfRange(text) : wrongType(text);
};

/** Returns the option `maxHold`, or throws a TypeError or RangeError. See also `checkHoldMs`. */
export const checkMaxHold = (maxHold: unknown): number => checkDuration(maxHold, 'maxHold', holdMsMin);

/** Returns undefined for 0, which means no delay. */
const checkLockDelay = (lockDelay: unknown): number | undefined => {
  const ms = checkWhole(lockDelay, 'lockDelay');
  if (ms <= delayMsMax) return ms === 0 ? undefined : ms;
  throw outOfRange(`lockDelay must be at most ${delayMsMax} milliseconds, not ${ms}`);
};
