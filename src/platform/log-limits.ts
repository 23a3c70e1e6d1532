import { BoundedMap } from './bounded-map.ts';

export interface LogLimitOptions {
  readonly periodMs: number;
  /** How many lines a key gets in one period. Default: 1. */
  readonly linesMax?: number;
  /** How many keys are remembered. One more ends the period that began first. Default: 1,000. */
  readonly keysMax?: number;
}

/**
 * Limits how often something is logged: by default, once in a period. A period begins with its first line, and each key has
 * periods of its own. Times are milliseconds of any one clock.
 */
export class LogLimit {
  readonly #periodMs: number;
  readonly #linesMax: number;
  /** The latest period of each key. `lines` includes those that were refused. */
  readonly #periods: BoundedMap<string, { readonly since: number; lines: number }>;

  constructor({ periodMs, linesMax = 1, keysMax = 1_000 }: LogLimitOptions) {
    this.#periodMs = periodMs;
    this.#linesMax = linesMax;
    this.#periods = new BoundedMap(keysMax);
  }

  /** Counts a line, and returns whether it may be logged. */
  admit(now: number, key = ''): boolean {
    const period = this.#periods.get(key);
    if (period === undefined || now - period.since >= this.#periodMs) {
      this.#periods.set(key, { since: now, lines: 1 });
      return true;
    }
    period.lines += 1;
    return period.lines <= this.#linesMax;
  }

  /** What `admit` would return, without counting a line. */
  hasRoom(now: number, key = ''): boolean {
    const period = this.#periods.get(key);
    return period === undefined || now - period.since >= this.#periodMs || period.lines < this.#linesMax;
  }

  /** How many lines were refused in the latest period, even if that is over. */
  refusedLines(key = ''): number {
    return Math.max(0, (this.#periods.get(key)?.lines ?? 0) - this.#linesMax);
  }
}

/** Lets something that fails again and again be logged only when its reason is new. */
export class LoggedReasons {
  readonly #reasons: BoundedMap<string, true>;

  /** Remembers the last `reasonsMax` reasons that were logged. With the default, each change of the reason is logged. */
  constructor(reasonsMax = 1) {
    this.#reasons = new BoundedMap(reasonsMax);
  }

  /** Remembers the reason, and returns whether it is new. */
  admit(reason: string): boolean {
    if (this.#reasons.has(reason)) return false;
    this.#reasons.set(reason, true);
    return true;
  }

  /** Call it after a success, so that the next failure is logged whatever its reason. */
  clear(): void {
    this.#reasons.clear();
  }
}
