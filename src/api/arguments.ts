/** Argument checks that several public calls share, and the option `signal`. They throw typed errors. */

import { levelHold, validateName } from '../commands/index.ts';
import { CancelledError, InvalidNameError, type LockOutcome, outOfRange, wrongType } from '../errors.ts';
import {
  bareKindOf,
  hasSurplusObject,
  hasSurplusOptions,
  isAbortSignal,
  isMeantAsOptions,
  rethrow,
  surplusOptionsText,
  warnOfBareValue,
  warnOfSurplus,
  warnOfUnknownOptions,
  whenAborted,
  withoutStack,
} from '../platform/index.ts';

/** Throws a TypeError unless `options` is an object whose keys are all `known`. `call` names the call in the message. */
export function checkKeys(options: unknown, known: readonly string[], call = 'this call'): void {
  if (typeof options !== 'object' || options === null) throw wrongType('options must be an object');
  warnOfBareValue(call, options, known);
  for (const key of Object.keys(options)) {
    if (!known.includes(key)) {
      const hint = key === 'ttl' && known.includes('maxHold') ? ttlHint : '';
      throw wrongType(`unknown option ${JSON.stringify(key)}${hint}; ${call} takes ${known.join(', ')}`);
    }
  }
}

/** Throws a TypeError for a value in place of the options, as in `acquire(signal)` for `acquire({ signal })`. */
export function denyBareValue(call: string, options: unknown): void {
  const kind = bareKindOf(options);
  // `condition && options` leaves false.
  if (kind === undefined || options === false) return;
  const remedy = isAbortSignal(options) ? 'pass { signal }' : 'pass one such as { timeout: 5_000 }';
  throw wrongType(`${call} takes an object of options, not ${kind}: ${remedy}`);
}

export const acquireOptionNames: readonly string[] = [
  'timeout',
  'signal',
  'owner',
  'reentrant',
  'localHandOff',
  'metadata',
  'guard',
  'maxQueueLength',
  'maxHold',
  'lockDelay',
  'transferable',
  'sticky',
  'secret',
  'onQueued',
];

/** Those of all kinds of acquires. */
export const lockOptionNames: readonly string[] = [...acquireOptionNames, 'permits', 'ttl', 'expireAfter'];

/** Throws a TypeError for options after the `declared` arguments. Other surplus values, which a callback gets, cause a warning. */
export function denySurplusOptions(call: string, given: ArrayLike<unknown>, declared: number, remedy: string): void {
  if (hasSurplusObject(given, declared)) throw wrongType(surplusOptionsText(call, declared, remedy));
  warnOfSurplus(call, given, declared, remedy);
}

/** The same for an acquire. As a callback with bound arguments, it can get any object, so only the options of locks count. */
export function denySurplusOfAcquire(call: string, given: ArrayLike<unknown>, declared: number): void {
  const remedy = 'pass all options in one object';
  if (hasSurplusOptions(given, declared, lockOptionNames)) throw wrongType(surplusOptionsText(call, declared, remedy));
  warnOfSurplus(call, given, declared, remedy);
}

/**
 * For an acquire, whose last `declared` argument is its options. Throws a TypeError for a function, as in `acquire(options, fn)`:
 * it would never run, and nothing would release the lock. Otherwise like `denySurplusOfAcquire`.
 */
export function denyCallback(call: string, given: ArrayLike<unknown>, declared: number): void {
  if (typeof given[declared - 1] === 'function' || typeof given[declared] === 'function') {
    throw wrongType(
      `${call} runs no function: await its handle and release it, or pass the function to use, useAll, run or runExclusive`,
    );
  }
  denySurplusOfAcquire(call, given, declared);
}

const ttlHint = ': a lock ends with its process, so it needs none. To limit how long it is held, use maxHold';

/** Returns a whole number of at least `min`. Throws a TypeError or RangeError for anything else. */
export function checkWhole(value: unknown, what: string, min = 0): number {
  if (typeof value !== 'number') throw wrongType(`${what} must be a number, not ${typeof value}`);
  // Adding 0 turns -0 into 0. Nodes refuse a message with -0.
  if (Number.isSafeInteger(value) && value >= min) return value + 0;
  throw outOfRange(`${what} must be a whole number of at least ${min}, not ${value}`);
}

/** Like `checkWhole`, for milliseconds from now. */
export const checkDuration = (value: unknown, what: string, min = 0): number =>
  checkNotTimestamp(checkWhole(value, what, min), what);

/** Throws a RangeError for a value such as `Date.now() + 5_000`, which would last for decades. A far larger one stands for "never". */
export function checkNotTimestamp(ms: number, what: string): number {
  if (ms > 1e12 && ms < 3e12)
    throw outOfRange(`${what} looks like a timestamp (${ms}): pass the milliseconds from now`);
  return ms;
}

/** Returns a valid name. Throws an `InvalidNameError` that states the broken rule otherwise. */
export const checkName = (name: string, of = 'lock'): string => {
  if (name === levelHold.name) throw invalidName(of, 'reserved for the freeze of the feature level');
  return checkTableName(name, of);
};

/** Like `checkName`, but accepts the name of the freeze: an administrator must be able to see and end any hold in the lock table. */
export const checkTableName = (name: string, of = 'lock'): string => {
  const bad = validateName(name);
  if (bad === undefined) return name;
  throw invalidName(of, bad);
};

const invalidName = (of: string, why: string): InvalidNameError =>
  new InvalidNameError(`invalid name of a ${of}: it is ${why}`);

/** Options of a call that waits. */
export interface SignalOptions {
  /**
   * Aborting it ends the wait with a `CancelledError`, whose `cause` is the reason of the signal. Its `outcome` says
   * whether the call may still have an effect.
   */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Returns the option `signal` of a call that has no other, or throws a TypeError. Other options cause only a warning:
 * programs pass such calls as callbacks, which get arguments of all kinds.
 */
export function signalIn(options: SignalOptions | undefined, call: string): AbortSignal | undefined {
  warnOfAllButSignal(options, call);
  return checkSignal(options?.signal);
}

/** Gives only the warning of `signalIn`. */
export function warnOfAllButSignal(options: SignalOptions | undefined, call: string): void {
  if (isMeantAsOptions(options)) warnOfUnknownOptions(call, options, ['signal']);
}

/** Returns the option `signal`, or throws a TypeError. */
export const checkSignal = (signal: unknown): AbortSignal | undefined => {
  if (signal === undefined || isAbortSignal(signal)) return signal;
  throw wrongType('signal must be an AbortSignal');
};

/** A call that a signal can end. */
export interface Cancellable {
  readonly signal: AbortSignal | undefined;
  /** Names the call in the message: `the read`. */
  readonly what: string;
  /** The outcome if the signal aborts after the call has begun: `not-applied` for a read, `unknown` for a change. */
  readonly outcome: LockOutcome;
  /** Drops the request if it has not left this process, and returns a text that says so. The outcome is then `not-applied`. */
  readonly withdraw?: () => string | undefined;
}

/**
 * Settles like the promise of `start`, but rejects with a `CancelledError` as soon as the signal aborts. What was started
 * goes on, and its result is dropped. If the signal has aborted already, `start` is not called.
 */
export function cancellable<T>({ signal, what, outcome, withdraw }: Cancellable, start: () => Promise<T>): Promise<T> {
  if (signal === undefined) return start();
  return new Promise<T>((resolve, reject) => {
    if (signal.aborted) return reject(cancelledError({ signal, what, outcome: 'not-applied' }));
    const started = start();
    const abort = (): void => {
      const unsent = withdraw?.();
      if (unsent === undefined) return reject(cancelledError({ signal, what, outcome }));
      const text = `${what} was aborted by its signal ${unsent}`;
      reject(withoutStack(() => new CancelledError(text, { cause: signal.reason })));
    };
    // `start` can call listeners, and one of them can abort the signal.
    if (signal.aborted) abort();
    const forget = signal.aborted ? undefined : whenAborted(signal, abort);
    started.finally(forget).then(resolve, reject);
  }).catch(rethrow);
}

/** The error of a call whose signal has aborted. */
export const cancelledError = ({ signal, what, outcome }: Cancellable): CancelledError =>
  new CancelledError(`${what} was aborted by its signal${outcome === 'unknown' ? '; it may still take effect' : ''}`, {
    outcome,
    cause: signal?.reason,
  });
