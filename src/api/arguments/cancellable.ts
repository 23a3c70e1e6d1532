import { CancelledError, type LockOutcome } from '../../errors.ts';
import { reasonOf, rethrow, whenAborted } from '../../platform/index.ts';

/** A call that a signal can end. */
export interface Cancellable {
  readonly signal: AbortSignal | undefined;
  /** Names the call in the message: `the read`. */
  readonly what: string;
  /**
   * The outcome if the signal aborts after the call has begun: `not-applied` for a read, `unknown` for a change, or a
   * function that withdraws the request and returns its outcome.
   */
  readonly outcome: LockOutcome | (() => LockOutcome);
}

/**
 * Settles like the promise of `start`, but rejects with a `CancelledError` as soon as the signal aborts. What was started
 * goes on, and its result is dropped. If the signal has aborted already, `start` is not called.
 */
export function cancellable<T>({ signal, what, outcome }: Cancellable, start: () => Promise<T>): Promise<T> {
  if (signal === undefined) return start();
  return new Promise<T>((resolve, reject) => {
    if (signal.aborted) return reject(cancelledError({ signal, what, outcome: 'not-applied' }));
    const started = start();
    const abort = (): void =>
      reject(cancelledError({ signal, what, outcome: typeof outcome === 'function' ? outcome() : outcome }));
    // `start` can call listeners, and one of them can abort the signal.
    if (signal.aborted) abort();
    const forget = signal.aborted ? undefined : whenAborted(signal, abort);
    started.finally(forget).then(resolve, reject);
  }).catch(rethrow);
}

/** The error of a call whose signal has aborted. */
export const cancelledError = ({
  signal,
  what,
  outcome,
}: Cancellable & { readonly outcome: LockOutcome }): CancelledError =>
  new CancelledError(`${what} was aborted by its signal${outcome === 'unknown' ? '; it may still take effect' : ''}`, {
    outcome,
    cause: signal && reasonOf(signal),
  });
