import { BackendError } from '../../errors.ts';
import type { ConnectOptions } from '../../options.ts';
import { messageOf, outsideCallers } from '../../platform/index.ts';
import { type ClientSettings, checkClientOptions, verifyTls } from '../../settings.ts';
import { cancelledError } from '../arguments.ts';
import type { HoldfastClient } from './holdfast-client.ts';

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

/** For a failed `import()` of the modules of a node. The usual cause is the native module of LevelDB. */
export const notLoaded = (cause: unknown): never => {
  throw new BackendError(`the store cannot be loaded: ${messageOf(cause)}`, { cause });
};

/** `Holdfast.connect` without a thread. Only a program that connects loads gRPC, which takes longer than the rest. */
export async function connectDirectly(settings: ClientSettings): Promise<HoldfastClient> {
  const { openClient } = await import('./open-client.ts');
  return await opening({ signal: settings.signal, what: 'connect' }, async () => {
    await verifyTls(settings.tls, settings.logger);
    return await openClient(settings);
  });
}

/** The same from options, for the command line, which has no thread. */
export const connect = async (options: Omit<ConnectOptions, 'thread' | 'maxEventLoopBlock'>): Promise<HoldfastClient> =>
  await connectDirectly(checkClientOptions(options));
