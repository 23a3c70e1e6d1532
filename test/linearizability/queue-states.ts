import type { DisconnectPeriod } from './disconnect-periods.ts';
import type { GroupSettings } from './group.ts';
import type { Operation } from './history.ts';
import type { Lifetimes } from './lifetimes.ts';
import type { LockRequest } from './model.ts';
import { mayHaveWaited, partsOf, type Request, requestsIn, waits } from './requests.ts';

/**
 * Other requests that may have been in the queue of a lock: none, some for only this lock, or some that also wait for
 * another lock, so that this one need not be held. `disconnected`: the queue may have waited for a process that had lost
 * its connection, so that no lock need be held.
 */
export type QueueState = 'none' | 'there' | 'elsewhere' | 'disconnected';

/** What a history shows of the queues of a group of locks. */
export interface Queues {
  readonly settings: GroupSettings;
  readonly lifetimes: Lifetimes;
  readonly disconnects: readonly DisconnectPeriod[];
  /** Requests that may have been in a queue, by lock. */
  readonly waiters: ReadonlyMap<string, readonly Request[]>;
}

interface Refused {
  readonly request: Request;
  readonly at: bigint;
}

/** Whether a fair lock may have refused a request because of another waiter. */
export function queueStateAt({ name }: LockRequest, refused: Refused, queues: Queues): QueueState {
  if (!queues.settings.of(name).fair) return 'none';
  const queue = stateWithoutFaults(name, refused, queues);
  const awaited = queue === 'elsewhere' ? [...queues.waiters.keys()] : [name];
  return awaited.some((lock) => mayKeepTurn(lock, refused, queues)) ? 'disconnected' : queue;
}

/** Only a request for one exclusive lock or one permit keeps its turn at a free lock, and only while its session lives. */
function mayKeepTurn(name: string, { request, at }: Refused, queues: Queues): boolean {
  const { waiters, settings, lifetimes, disconnects } = queues;
  const from = request.invokedAt;
  const isInPeriod = disconnects.some((period) => period.from <= at && from <= (period.until ?? from));
  if (!isInPeriod || settings.of(name).kind === 'rw') return false;
  return (waiters.get(name) ?? []).some((other) => {
    if (other === request || !mayHaveWaited(other, { from, until: at })) return false;
    const [part, ...more] = partsOf(other);
    return more.length === 0 && part?.permits === 1 && (lifetimes.of(other.call.client).until ?? from) >= from;
  });
}

function stateWithoutFaults(name: string, { request, at }: Refused, { waiters, settings }: Queues): QueueState {
  const { kind } = settings.of(name);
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
