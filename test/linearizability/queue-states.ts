import type { GroupSettings } from './group.ts';
import type { Operation } from './history.ts';
import type { LockRequest } from './model.ts';
import { mayHaveWaited, partsOf, type Request, requestsIn, waits } from './requests.ts';

/**
 * Other requests that may have been in the queue of a lock: none, some for only this lock, or some that also wait for
 * another lock, so that this one need not be held.
 */
export type QueueState = 'none' | 'there' | 'elsewhere';

interface Lines {
  readonly settings: GroupSettings;
  readonly waiters: ReadonlyMap<string, readonly Request[]>;
}

/** Whether a fair lock may have refused a request because of another waiter. */
export function queueStateAt(
  { name }: LockRequest,
  { request, at }: { readonly request: Request; readonly at: bigint },
  { waiters, settings }: Lines,
): QueueState {
  const { fair, kind } = settings.of(name);
  if (!fair) return 'none';
  let queue: QueueState = 'none';
  for (const other of waiters.get(name) ?? []) {
    if (other === request || !mayHaveWaited(other, { from: request.invokedAt, until: at })) continue;
    const wanted = partsOf(other).find((part) => part.name === name);
    if (wanted === undefined) continue;
    if ('parts' in other.call && other.call.parts.length > 1) return 'elsewhere';
    if (kind === 'semaphore' || (kind === 'rw' && wanted.mode !== 'r')) queue = 'there';
  }
  return queue;
}

/** Requests that may have been in a queue, by lock. */
export function waitersIn(operations: readonly Operation[]): ReadonlyMap<string, readonly Request[]> {
  const byName = new Map<string, Request[]>();
  for (const request of requestsIn(operations)) {
    if (!waits(request)) continue;
    for (const { name } of partsOf(request)) {
      const there = byName.get(name);
      if (there === undefined) byName.set(name, [request]);
      else there.push(request);
    }
  }
  return byName;
}
