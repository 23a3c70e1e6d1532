import type { LockLostError } from '../../errors.ts';
import { rethrow, whenAborted } from '../../platform/index.ts';
import { cancelledError, type SignalOptions, signalIn } from '../arguments.ts';

/** What further calls of `release` return once the first one has settled. */
export const releaseOver: Promise<void> = Promise.resolve();

/**
 * Waits for the release of a handle, which has begun, until the option `signal` aborts. So a signal never keeps a lock from
 * being released, not even if it has aborted before, which is common in a `finally` block. Nor does it hide a known loss.
 */
export function awaitRelease(
  release: Promise<void>,
  handle: { readonly loss: LockLostError | undefined },
  options: SignalOptions | undefined,
): Promise<void> {
  if (options === undefined || release === releaseOver) return release;
  return new Promise<void>((resolve, reject) => {
    let forget: (() => void) | undefined;
    release.finally(() => forget?.()).then(resolve, reject);
    const signal = signalIn(options);
    const abort = (): void =>
      reject(handle.loss ?? cancelledError({ signal, what: 'waiting for the release', outcome: 'unknown' }));
    if (signal?.aborted === true) abort();
    else forget = signal && whenAborted(signal, abort);
  }).catch(rethrow);
}
