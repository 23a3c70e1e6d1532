import { type AcquireMessage, acquireChannel, type UseMessage, useChannel } from '../../metrics/index.ts';
import { type AcquireParams, acquiredKind, type Hold, type SessionPool } from '../../session/index.ts';

/** Publishes an acquire on its diagnostics channel. Call it only if the channel has subscribers. */
export function traceAcquire<H>(
  { metrics }: Pick<SessionPool, 'metrics'>,
  params: AcquireParams,
  acquire: (params: AcquireParams) => Promise<H>,
): Promise<H> {
  const { request, onQueued } = params;
  const message: AcquireMessage = {
    provider: metrics.provider,
    names: request.kind === 'acquire-all' ? request.parts.map(({ name }) => name) : [request.name],
    kind: acquiredKind(request) ?? 'exclusive',
    queuedAt: undefined,
  };
  const observed: AcquireParams = {
    ...params,
    onQueued: (ask) => {
      message.queuedAt ??= metrics.wall;
      onQueued?.(ask);
    },
  };
  return acquireChannel.tracePromise(() => acquire(observed), message);
}

/** Runs the function that uses a lock, and publishes that on its diagnostics channel if it has subscribers. */
export function traceUse<H extends { readonly holds: readonly Hold[] }, T>(
  handle: H,
  fn: (handle: H) => Promise<T> | T,
): Promise<T> | T {
  if (!useChannel.hasSubscribers) return fn(handle);
  const { holds } = handle;
  const message: UseMessage = {
    provider: holds[0]?.provider,
    names: holds.map(({ name }) => name),
    tokens: holds.map(({ token }) => token),
    run: (use) => use(),
  };
  return useChannel.tracePromise(async () => message.run(() => fn(handle)), message);
}
