import { LockError } from '../../errors.ts';
import { type OutageSource, timeoutError } from '../../gateway/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';
import { cancellable, cancelledError } from '../arguments.ts';

export interface LevelRequestsDeps {
  readonly clock: Clock;
  readonly pool: OutageSource & { readonly clusterId: string | undefined };
  /** The feature level that the cluster is known to have. */
  readonly level: () => number;
  readonly needLevel: (level: number, signal: AbortSignal) => Promise<void>;
}

/** A call that needs a feature level before it can be sent. */
export interface LevelWait {
  /** Names the call in messages. */
  readonly what: string;
  readonly signal: AbortSignal | undefined;
  readonly limitMs?: number;
  /** For the message: the time limit of the whole call, if `limitMs` is only what is left of it. */
  readonly timeoutMs?: number | undefined;
}

interface OpenRequest {
  readonly reached: Promise<void>;
  readonly withdrawal: AbortController;
  callers: number;
}

/**
 * Raises the feature level at the first use of a feature above `servedLevel`. A node accepts one such request at a time from a
 * client, so all calls for one level share a request, and those for different levels take turns.
 */
export class LevelRequests {
  readonly #deps: LevelRequestsDeps;
  readonly #open = new Map<number, OpenRequest>();
  #last: Promise<void> = Promise.resolve();
  /** What the leader has confirmed last. The node that serves this process may learn of it later. */
  #confirmed: { readonly level: number; readonly clusterId: string | undefined } | undefined;

  constructor(deps: LevelRequestsDeps) {
    this.#deps = deps;
  }

  get isWaiting(): boolean {
    return this.#open.size > 0;
  }

  has(level: number): boolean {
    const confirmed = this.#confirmed;
    if (this.#deps.level() >= level) return true;
    return confirmed !== undefined && confirmed.level >= level && confirmed.clusterId === this.#deps.pool.clusterId;
  }

  /** Resolves when the cluster has the level. The call itself was not sent yet, so each error is `not-applied`. */
  async reach(level: number, { what, signal, limitMs, timeoutMs = limitMs }: LevelWait): Promise<void> {
    const { clock, pool } = this.#deps;
    if (signal?.aborted === true) throw cancelledError({ signal, what, outcome: 'not-applied' });
    const request = this.#open.get(level) ?? this.#ask(level);
    let timer: Timer | undefined;
    const wait = (): Promise<void> =>
      new Promise((resolve, reject) => {
        const late = (): void =>
          reject(timeoutError(`${what} could not be sent within ${timeoutMs} ms`, 'not-applied', pool.outage));
        if (limitMs !== undefined) timer = clock.after(limitMs, late);
        request.reached.then(resolve, reject);
      });
    request.callers += 1;
    try {
      await cancellable({ signal, what, outcome: 'not-applied' }, wait);
    } catch (error) {
      throw error instanceof LockError ? Object.assign(error, { outcome: 'not-applied' }) : error;
    } finally {
      timer?.cancel();
      request.callers -= 1;
      if (request.callers === 0) {
        this.#open.delete(level);
        request.withdrawal.abort();
      }
    }
  }

  #ask(level: number): OpenRequest {
    const withdrawal = new AbortController();
    const reached = this.#last.then(async () => {
      const { clusterId } = this.#deps.pool;
      await this.#deps.needLevel(level, withdrawal.signal);
      if (!this.has(level)) this.#confirmed = { level, clusterId: clusterId ?? this.#deps.pool.clusterId };
    });
    this.#last = reached.catch(() => undefined);
    const request = { reached, withdrawal, callers: 0 };
    this.#open.set(level, request);
    return request;
  }
}
