import { OverloadedError } from '../../errors.ts';
import type { LockMetrics } from '../../metrics/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { AcquireOutcome, AcquireParams } from '../acquire/acquisition.ts';
import { type AcquireRequest, nameOf } from '../requests/acquire-request.ts';
import { LocalQueue, type LocalQueueDeps } from './local-queue.ts';
import { LocalWaiter } from './local-waiter.ts';

export interface LocalQueuesDeps extends Pick<LocalQueueDeps, 'acquire'> {
  readonly clock: Clock;
  readonly metrics: LockMetrics;
  /** The most callers that wait in all queues together. */
  readonly waitersMax: number;
}

/** The callers of this process that share holds, by lock. Only those with equal options share a hold. */
export class LocalQueues {
  readonly #deps: LocalQueuesDeps;
  readonly #queues = new Map<string, LocalQueue>();
  #waiting = 0;

  constructor(deps: LocalQueuesDeps) {
    this.#deps = deps;
  }

  /** How many callers wait. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Starts an acquire. `done` is called once; within this call only if the provider is closed. */
  acquire(params: AcquireParams, done: (outcome: AcquireOutcome) => void, startedAt: number): LocalWaiter {
    const { clock, metrics, waitersMax } = this.#deps;
    const isRefused = this.#waiting >= waitersMax;
    const waiter = new LocalWaiter(params, {
      clock,
      metrics,
      startedAt,
      done: (outcome) => {
        this.#waiting -= 1;
        // The event loop must run before the caller can retry.
        if (isRefused) clock.soon(() => done(outcome));
        else done(outcome);
      },
      leave: (leaver, why) => this.#queueOf(params.request).leave(leaver, why),
    });
    this.#waiting += 1;
    if (!isRefused) this.#queueOf(params.request).join(waiter);
    else {
      const error = new OverloadedError(`more than ${waitersMax} callers of this process wait for shared holds`);
      waiter.settle({ kind: 'failed', error });
    }
    return waiter;
  }

  /** Withdraws all callers that wait. */
  close(): void {
    for (const queue of [...this.#queues.values()]) queue.close();
  }

  #queueOf(request: AcquireRequest): LocalQueue {
    const key = keyOf(request);
    const known = this.#queues.get(key);
    if (known !== undefined) return known;
    const { acquire } = this.#deps;
    const queue: LocalQueue = new LocalQueue(request, {
      acquire,
      empty: () => {
        if (this.#queues.get(key) === queue) this.#queues.delete(key);
      },
    });
    this.#queues.set(key, queue);
    return queue;
  }
}

/** Names have no control characters. */
const keyOf = (request: AcquireRequest): string =>
  request.kind === 'acquire-all' && request.options !== undefined
    ? `${nameOf(request)}\n${JSON.stringify(request.options)}`
    : nameOf(request);
