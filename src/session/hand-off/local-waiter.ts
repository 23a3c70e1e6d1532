import type { Timer } from '../../platform/index.ts';
import { type AcquireOutcome, type AcquireParams, measure } from '../acquire/acquisition.ts';
import type { HoldView } from '../holds/hold-view.ts';
import type { AbandonReason, AskPosition } from '../requests/reply-handler.ts';
import type { SessionDeps } from '../requests/request-session.ts';

export interface LocalWaiterDeps extends Pick<SessionDeps, 'clock' | 'metrics'> {
  /** When the caller asked for the lock, on the monotonic clock. */
  readonly startedAt: number;
  /** Called once. */
  readonly done: (outcome: AcquireOutcome) => void;
  /** The caller gives up. The queue then calls `settle`. */
  readonly leave: (waiter: LocalWaiter, why: AbandonReason) => void;
}

/** One caller in a `LocalQueue`, from its call to its outcome. It keeps its own time limit wherever the queue waits. */
export class LocalWaiter {
  readonly #params: AcquireParams;
  readonly #deps: LocalWaiterDeps;
  readonly #timer: Timer | undefined;
  #wasQueued = false;
  #state: 'waiting' | 'leaving' | 'settled' = 'waiting';

  constructor(params: AcquireParams, deps: LocalWaiterDeps) {
    this.#params = params;
    this.#deps = deps;
    const { limitMs } = params;
    if (limitMs !== undefined) this.#timer = deps.clock.after(limitMs, () => this.giveUp({ kind: 'timeout' }));
  }

  get isPatient(): boolean {
    return this.#params.isPatient === true;
  }

  /** Ends the wait. Only the first reason counts. */
  giveUp(why: AbandonReason): void {
    if (this.#state !== 'waiting') return;
    this.#state = 'leaving';
    this.#deps.leave(this, why);
  }

  /** The caller has to wait. Only the first call counts. */
  queued(ask: AskPosition): void {
    if (this.#wasQueued) return;
    this.#wasQueued = true;
    this.#deps.metrics.queued();
    const { onQueued } = this.#params;
    if (onQueued === undefined) return;
    this.#deps.clock.soon(() => {
      if (this.#state === 'waiting') onQueued(ask);
    });
  }

  settle(outcome: AcquireOutcome<HoldView>): void {
    if (this.#state === 'settled') return;
    this.#state = 'settled';
    this.#timer?.cancel();
    const { metrics, clock, startedAt, done } = this.#deps;
    const now = outcome.kind === 'granted' ? outcome.hold.since : clock.now();
    measure(metrics, 'exclusive', outcome, now - startedAt);
    done(outcome);
  }
}
