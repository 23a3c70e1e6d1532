import { type Clock, isAbortSignal, raceClock, waitAtMost, whenAborted } from '../../platform/index.ts';
import { answerMs, type SessionPool } from '../../session/index.ts';
import { checkDuration } from '../arguments.ts';
import type { GraceOptions } from './lock-provider.ts';

export interface ShutdownDeps {
  readonly pool: SessionPool;
  readonly clock: Clock;
  readonly closeTimeoutMs: number;
  /** The provider begins to wait for its holders or their work, and serves until that has ended. */
  readonly drain: () => void;
  /** The sessions end now, and the node or connection closes within `leftMs`. */
  readonly retire: (leftMs: number) => void;
  /** Closes the node or connection after the sessions have ended or their time limit has passed. Never rejects. */
  readonly shutDown: (leftMs: number) => Promise<void>;
  /** Only in a test cluster, whose time may stand still: the wait for the work has begun, and ends when this settles. */
  readonly awaitsWork?: ((ended: Promise<unknown>) => void) | undefined;
}

/** Share of the time left after the work, in which the cluster may confirm the releases. */
const releaseTimeShare = 0.6;

/**
 * Time limit for ending a session without holds. It is short because no other session waits for it: without a quorum,
 * the session expires after its TTL.
 */
const idleCloseMs = 250;

/** The steps of `close`: a grace period if one is wanted, the end of the work, of the sessions, and of the node or connection. */
export class Shutdown {
  readonly #deps: ShutdownDeps;
  readonly #stepwiseReleases = new Set<Promise<unknown>>();
  #closing: Promise<void> | undefined;
  #retiring: Promise<void> | undefined;
  #isClosed = false;
  #endGrace: () => void = () => undefined;

  constructor(deps: ShutdownDeps) {
    this.#deps = deps;
  }

  /** True from the end of the grace period and of the work on. */
  get isClosed(): boolean {
    return this.#isClosed;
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

  /** Throws a TypeError or RangeError for a wrong option. */
  close({ gracePeriod, signal }: GraceOptions = {}): Promise<void> {
    const graceMs = checkDuration(gracePeriod ?? 0, 'gracePeriod');
    // Each promise is stored before its work begins. The first steps call listeners, and one that calls `close` must get the same.
    if (graceMs > 0 && signal?.aborted !== true && this.#closing === undefined) {
      if (this.#retiring === undefined) {
        const { promise, resolve } = Promise.withResolvers<void>();
        this.#retiring = promise;
        resolve(this.#awaitHolders(graceMs).then(() => this.close()));
      }
      if (isAbortSignal(signal)) void this.#retiring.then(whenAborted(signal, () => this.#endGrace()));
      return this.#retiring;
    }
    if (this.#closing === undefined) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#closing = promise;
      resolve(this.#close());
    }
    this.#endGrace();
    return this.#closing;
  }

  /** Waits until all locks are released, or until `graceMs` or another call of `close` ends the wait. */
  #awaitHolders(graceMs: number): Promise<void> {
    const { pool, clock, drain } = this.#deps;
    drain();
    return waitAtMost(clock, graceMs, (resolve) => {
      this.#endGrace = resolve;
      pool.retire(resolve);
    });
  }

  async #close(): Promise<void> {
    const { pool, clock, closeTimeoutMs, retire, shutDown } = this.#deps;
    const until = clock.now() + closeTimeoutMs;
    const msUntil = (time: number): number => Math.max(0, time - clock.now());
    const { hasWork } = pool;
    if (hasWork) await this.#awaitWork();
    this.#isClosed = true;
    retire(msUntil(until));
    // The rest of the time is reserved for transferring leadership and for closing files.
    const releasesUntil = clock.now() + msUntil(until) * releaseTimeShare;
    if (this.#stepwiseReleases.size > 0) {
      const settled = Promise.allSettled(this.#stepwiseReleases);
      if (!hasWork) pool.interrupt(() => undefined);
      await raceClock(clock, msUntil(releasesUntil) / 2, settled);
    }
    const sessionCloseMs = pool.isIdle ? Math.min(idleCloseMs, msUntil(until)) : msUntil(releasesUntil);
    // If the work has used all the time, the end of its session still needs a moment to leave. Otherwise that would expire.
    await waitAtMost(clock, Math.max(sessionCloseMs, hasWork ? answerMs : 0), (resolve) => pool.close(resolve));
    pool.endReleases();
    await shutDown(msUntil(until));
  }

  /** Aborts the signals, and waits for the work. That gets all of `closeTimeout`, because nothing else keeps others from its locks. */
  #awaitWork(): Promise<void> {
    const { pool, clock, closeTimeoutMs, drain, awaitsWork } = this.#deps;
    drain();
    const ended = waitAtMost(clock, closeTimeoutMs, (resolve) => pool.interrupt(resolve));
    awaitsWork?.(ended);
    return ended;
  }
}
