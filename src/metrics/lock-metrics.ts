import type { Mode } from '../commands/index.ts';
import type { LockErrorCode, LockLostError, LossReason } from '../errors.ts';
import type { Clock } from '../platform/index.ts';
import { type LostMessage, lostChannel } from './channels.ts';
import { DurationSeries } from './duration-series.ts';
import { Histogram } from './histogram.ts';
import { type AcquiredKind, type HeldKind, heldKinds } from './lock-kind.ts';

/**
 * How an acquire ended. `busy`: it was not to wait. `refused`: it had no effect. `unknown`: it failed, and may have had
 * one.
 */
export type AcquireEnd = 'granted' | 'busy' | 'timeout' | 'cancelled' | 'refused' | 'unknown';

/** The code of a refusal. `INVALID_ARGUMENT` stands for a RangeError. */
export type RefusalCode = LockErrorCode | 'INVALID_ARGUMENT';

/** A hold, as far as it is measured. */
interface MeasuredHold {
  readonly name: string;
  readonly token: number;
}

/** A worker of partitions, as far as it is measured. */
export interface MeasuredWorker {
  readonly owned: () => number;
  /** The partitions that it should own, but does not. */
  readonly unowned: () => number;
}

/** What one node or client measures of its own locks. Recording reads no clock unless a lock is lost. */
export class LockMetrics {
  readonly acquires: DurationSeries<AcquiredKind, AcquireEnd> = new DurationSeries();
  readonly holds: DurationSeries<HeldKind, 'released' | 'lost'> = new DurationSeries();
  /** How late heartbeats were sent. */
  readonly heartbeatDelays: Histogram = new Histogram();
  /** The node or client, for subscribers of diagnostics channels. It sets itself. */
  provider: object | undefined;
  readonly #clock: Pick<Clock, 'now' | 'wall'>;
  /** All reasons are there from the start: a counter that appears with its first loss does not show it as an increase. */
  readonly #losses: Record<LossReason, number> = {
    deadline: 0,
    session: 0,
    closed: 0,
    failed: 0,
    overdue: 0,
    forced: 0,
    'handed-over': 0,
  };
  readonly #refusals = new Map<RefusalCode, number>();
  readonly #workers = new Set<MeasuredWorker>();
  #contended = 0;
  #jeopardies = 0;

  constructor(clock: Pick<Clock, 'now' | 'wall'>) {
    this.#clock = clock;
  }

  /** The time of day, in milliseconds since 1970. */
  get wall(): number {
    return this.#clock.wall();
  }

  /** Locks that were lost before they were released. */
  get losses(): Readonly<Record<LossReason, number>> {
    return this.#losses;
  }

  /** Acquires that failed other than by a timeout or an abort. */
  get refusals(): ReadonlyMap<RefusalCode, number> {
    return this.#refusals;
  }

  /** Acquires that had to wait in a queue. */
  get contended(): number {
    return this.#contended;
  }

  /** How often a session was in danger of being lost. */
  get jeopardies(): number {
    return this.#jeopardies;
  }

  /** The sum over all workers. */
  partitions(state: 'owned' | 'unowned'): number {
    return [...this.#workers].reduce((sum, worker) => sum + worker[state](), 0);
  }

  /** The returned function removes the worker. */
  addWorker(worker: MeasuredWorker): () => void {
    this.#workers.add(worker);
    return () => this.#workers.delete(worker);
  }

  queued(): void {
    this.#contended += 1;
  }

  countJeopardy(): void {
    this.#jeopardies += 1;
  }

  refused(code: RefusalCode): void {
    this.#refusals.set(code, (this.#refusals.get(code) ?? 0) + 1);
  }

  released(mode: Mode, ms: number): void {
    this.holds.observe(heldKinds[mode], 'released', ms);
  }

  /** `since`: when this process learned of the grant, on the monotonic clock. */
  lost(mode: Mode, since: number, reason: LossReason): void {
    this.holds.observe(heldKinds[mode], 'lost', this.#clock.now() - since);
    this.#losses[reason] += 1;
  }

  /** A lock was lost before its release was executed. Its duration has been recorded as that of a released hold. */
  lostInRelease(hold: MeasuredHold, error: LockLostError): void {
    this.#losses[error.reason] += 1;
    this.publishLoss(hold, error);
  }

  /** Publishes a loss. All holds that are lost together must have been marked before. */
  publishLoss({ name, token }: MeasuredHold, error: LockLostError): void {
    if (!lostChannel.hasSubscribers) return;
    const message: LostMessage = { provider: this.provider, name, token, error };
    lostChannel.publish(message);
  }
}
