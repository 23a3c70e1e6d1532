import { wrongType } from '../../errors.ts';
import { isAbortSignal } from '../../platform/index.ts';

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

/** Returns the option `signal`, or throws a TypeError. */
export const checkSignal = (signal: unknown): AbortSignal | undefined => {
  if (signal === undefined || isAbortSignal(signal)) return signal;
  throw wrongType('signal must be an AbortSignal');
};
