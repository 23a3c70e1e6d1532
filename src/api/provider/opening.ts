import { outsideCallers } from '../../platform/index.ts';
import { cancelledError } from '../arguments.ts';

/**
 * Opens a node or client. Its connections serve all callers, so they do not get the async context of this one.
 *
 * If `signal` aborts first, this rejects with a `CancelledError` once everything is closed again. So `open` must watch
 * the signal too, and give up soon after it aborts.
 */
export async function opening<P extends { close(): Promise<void> }>(
  { signal, what }: { readonly signal: AbortSignal | undefined; readonly what: string },
  open: () => Promise<P>,
): Promise<P> {
  const isAborted = (): boolean => signal?.aborted === true;
  try {
    const provider = isAborted() ? undefined : await outsideCallers(open);
    if (provider !== undefined && !isAborted()) return provider;
    await provider?.close();
  } catch (error) {
    if (!isAborted()) throw error;
  }
  throw cancelledError({ signal, what, outcome: 'not-applied' });
}
