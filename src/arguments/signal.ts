import { wrongType } from '../errors.ts';

/** Options of a call that waits. */
export interface SignalOptions {
  /**
   * Aborting it ends the wait with a `CancelledError`, whose `cause` is the reason of the signal. Its `outcome` says
   * whether the call may still have an effect.
   */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Returns the option `signal` of a call that has no other, or throws a TypeError. Anything else is ignored: such calls
 * had no options at first, so programs pass them as callbacks, which get arguments of all kinds.
 */
export const signalIn = (options: SignalOptions | undefined): AbortSignal | undefined => checkSignal(options?.signal);

/**
 * Returns the option `signal`, or throws a TypeError. The check is by members and not by `instanceof`, because the
 * signal may come from another VM context or a polyfill.
 */
export const checkSignal = (signal: unknown): AbortSignal | undefined => {
  if (signal === undefined || isAbortSignal(signal)) return signal;
  throw wrongType('signal must be an AbortSignal');
};

export const isAbortSignal = (value: unknown): value is AbortSignal =>
  typeof value === 'object' &&
  value !== null &&
  'aborted' in value &&
  typeof value.aborted === 'boolean' &&
  'addEventListener' in value &&
  typeof value.addEventListener === 'function';
