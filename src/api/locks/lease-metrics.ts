import { LockError } from '../../errors.ts';
import { type AcquireEnd, type AcquireMessage, acquireChannel } from '../../metrics/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { SessionPool } from '../../session/index.ts';

/** Measures and traces the taking of a lease like any other acquire. `take` resolves to `null` if the lock is busy. */
export async function observeLease<T>(
  { pool: { metrics }, clock }: { readonly pool: Pick<SessionPool, 'metrics'>; readonly clock: Clock },
  name: string,
  take: () => Promise<T>,
): Promise<T> {
  const startedAt = clock.now();
  const message: AcquireMessage = { provider: metrics.provider, names: [name], kind: 'lease', queuedAt: undefined };
  try {
    const term = await (acquireChannel.hasSubscribers ? acquireChannel.tracePromise(take, message) : take());
    metrics.acquires.observe('lease', term === null ? 'busy' : 'granted', clock.now() - startedAt);
    return term;
  } catch (error) {
    const end = error instanceof LockError ? endOf(error) : 'refused';
    metrics.acquires.observe('lease', end, clock.now() - startedAt);
    if (end === 'refused' || end === 'unknown')
      metrics.refused(error instanceof LockError ? error.code : 'INVALID_ARGUMENT');
    throw error;
  }
}

function endOf({ code, outcome }: LockError): AcquireEnd {
  if (code === 'TIMEOUT') return 'timeout';
  if (code === 'CANCELLED') return 'cancelled';
  return outcome === 'not-applied' ? 'refused' : 'unknown';
}
