import { SerialMap, type TimeLimit } from '../../table/index.ts';
import type { LimitClock } from './limit-clock.ts';

/** More time records cost log entries. Fewer make a limit end later, because each restart can lose one interval. */
const recordsPerLimit = 50;

const intervalMsMin = 1_000;

/** With a restart every hour, this loses at most a twentieth of any limit. */
const intervalMsMax = 180_000;

/**
 * Decides when the leader logs the time that has passed: once a limit has run for its interval without a time record. A limit
 * of ten minutes has an interval of 12 s, so a hold that is released sooner causes no entry.
 */
export class TimeRecordSchedule {
  /** The running limits by their interval, the oldest first. Intervals are whole seconds, so there are few. */
  readonly #byIntervalMs = new Map<number, SerialMap<Readonly<TimeLimit>, undefined>>();

  /** Limits must be added in the order of their starts. */
  add(limit: Readonly<TimeLimit>): void {
    this.#byIntervalMs.getOrInsertComputed(intervalMsOf(limit), () => new SerialMap()).set(limit, undefined);
  }

  delete(limit: Readonly<TimeLimit>): void {
    this.#byIntervalMs.get(intervalMsOf(limit))?.delete(limit);
  }

  /**
   * A node that restarts more often than the interval would never log anything. So it never waits longer than it had
   * been running before: after a start, time records are due at 1, 2, 4 and 8 s, and so on up to the interval.
   */
  isDue(clock: LimitClock, now: number): boolean {
    for (const [intervalMs, limits] of this.#byIntervalMs) {
      const [oldest] = limits.keys();
      if (oldest === undefined) {
        this.#byIntervalMs.delete(intervalMs);
        continue;
      }
      const since = Math.max(clock.recordedAt, clock.startOf(oldest));
      const waitMs = Math.min(intervalMs, since - clock.loadedAt);
      if (now - since >= Math.max(intervalMsMin, waitMs)) return true;
    }
    return false;
  }
}

const intervalMsOf = ({ ms }: Readonly<TimeLimit>): number =>
  Math.min(intervalMsMax, Math.floor(ms / recordsPerLimit / 1_000) * 1_000);
