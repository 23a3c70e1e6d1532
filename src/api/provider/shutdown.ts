import { type Clock, isAbortSignal, waitAtMost, whenAborted } from '../../platform/index.ts';
import type { SessionPool } from '../../session/index.ts';
import { checkWhole } from '../arguments.ts';
import type { GraceOptions } from './lock-provider.ts';

export interface ShutdownDeps {
  readonly pool: SessionPool;
  readonly clock: Clock;
  readonly closeTimeoutMs: number;
  /** Closes the node or connection after the sessions have ended or their time limit has passed. Never rejects. */
  readonly shutDown: (leftMs: number) => Promise<void>;
  /** Calls `close` of the provider at the end of a grace period, so that a node takes its own first steps. */
  readonly closeNow: () => Promise<void>;
}

/** Share of `closeTimeout` in which the cluster may confirm the releases. */
const releaseTimeShare = 0.6;

/**
 * Time limit for ending a session without holds. It is short because no other session waits for it: without a quorum,
 * the session expires after its TTL.
 */
const idleCloseMs = 250;

/** The steps of `close`: a grace period if one is wanted, the end of the sessions, and the end of the node or connection. */
export class Shutdown {
  readonly #deps: ShutdownDeps;
  readonly #stepwiseReleases = new Set<Promise<unknown>>();
  #closing: Promise<void> | undefined;
  #retiring: Promise<void> | undefined;
  #endGrace: () => void = () => undefined;

  constructor(deps: ShutdownDeps) {
    this.#deps = deps;
  }

  /** True from the end of the grace period on. */
  get isClosed(): boolean {
    return this.#closing !== undefined;
  }

  /**
   * A release must first learn its token if it ends a lease, or follows an upgrade or downgrade. So the pool must accept
   * requests until it has settled.
   */
  async outlast<T>(release: Promise<T>): Promise<T> {
    this.#stepwiseReleases.add(release);
    try {
      return await release;
    } finally {
      this.#stepwiseReleases.delete(release);
    }
  }

  /** Whether `close` with these options waits for the holders. Throws a TypeError or RangeError for a wrong option. */
  allowsGrace(options: GraceOptions): options is GraceOptions & { readonly gracePeriod: number } {
    const isWanted = checkWhole(options.gracePeriod ?? 0, 'gracePeriod') > 0 && options.signal?.aborted !== true;
    return isWanted && this.#closing === undefined;
  }

  close(options: GraceOptions = {}): Promise<void> {
    if (this.allowsGrace(options)) {
      if (this.#retiring === undefined) {
        const { promise, follow } = earlyPromise();
        this.#retiring = promise;
        follow(this.#retire(options.gracePeriod).then(this.#deps.closeNow));
      }
      const { signal } = options;
      if (isAbortSignal(signal)) void this.#retiring.then(whenAborted(signal, () => this.#endGrace()));
      return this.#retiring;
    }
    if (this.#closing === undefined) {
      const { promise, follow } = earlyPromise();
      this.#closing = promise;
      follow(this.#close());
    }
    this.#endGrace();
    return this.#closing;
  }

  /** Waits until all locks are released, or until `graceMs` or another call of `close` ends the wait. */
  #retire(graceMs: number): Promise<void> {
    const { pool, clock } = this.#deps;
    return waitAtMost(clock, graceMs, (resolve) => {
      this.#endGrace = resolve;
      pool.retire(resolve);
    });
  }

  async #close(): Promise<void> {
    const { pool, clock, closeTimeoutMs, shutDown } = this.#deps;
    const until = clock.now() + closeTimeoutMs;
    // The rest of `closeTimeout` is reserved for transferring leadership and for closing files.
    let releaseMs = closeTimeoutMs * releaseTimeShare;
    if (this.#stepwiseReleases.size > 0) {
      const releasesUntil = clock.now() + releaseMs;
      const settled = Promise.allSettled(this.#stepwiseReleases);
      pool.retire(() => undefined);
      await waitAtMost(clock, releaseMs / 2, (resolve) => void settled.then(() => resolve()));
      releaseMs = Math.max(0, releasesUntil - clock.now());
    }
    const sessionCloseMs = pool.isIdle ? Math.min(idleCloseMs, Math.max(0, until - clock.now())) : releaseMs;
    await waitAtMost(clock, sessionCloseMs, (resolve) => pool.close(resolve));
    pool.endReleases();
    await shutDown(Math.max(0, until - clock.now()));
  }
}

/**
 * A promise that can be stored before its work begins. The first steps of `close` call listeners, and one that calls `close`
 * again must get the same promise.
 */
function earlyPromise(): { readonly promise: Promise<void>; readonly follow: (work: Promise<void>) => void } {
  let follow: (work: Promise<void>) => void = () => undefined;
  const promise = new Promise<void>((resolve) => {
    follow = resolve;
  });
  return { promise, follow };
}
