/** A generator that falls further behind drops arrivals. Otherwise a run would measure the generator's own backlog. */
export const lagMsMax = 100;

/** When calls arrive. */
export interface ArrivalPlan {
  /** The start of the first second, on the host's monotonic clock. */
  readonly fromMs: number;
  /** The number of calls in each second. They are evenly spaced. */
  readonly rates: readonly number[];
  /**
   * A time at which the generator's own process will be frozen. What falls due until it runs again is not dropped, but
   * begins at once, like requests that have waited in the sockets of a web server.
   */
  readonly frozenAtMs?: number | undefined;
}

/** What became of a plan. The lists have an entry for each of its seconds. */
export interface ArrivalReport {
  /** Calls that really began. */
  readonly offered: readonly number[];
  /** Grants that reached their callers. */
  readonly succeeded: readonly number[];
  readonly dropped: number;
  /** By `labelOf`, including those of calls that ended shortly after the last second. */
  readonly errors: Readonly<Record<string, number>>;
}

/** Says how many calls of a plan are to begin, and counts what becomes of them. */
export class Arrivals {
  readonly untilMs: number;
  readonly #plan: ArrivalPlan;
  readonly #offered: number[];
  readonly #succeeded: number[];
  readonly #errors: Map<string, number> = new Map();
  #dropped = 0;
  #askedAtMs: number;

  constructor(plan: ArrivalPlan) {
    this.#plan = plan;
    this.untilMs = plan.fromMs + 1_000 * plan.rates.length;
    this.#offered = plan.rates.map(() => 0);
    this.#succeeded = plan.rates.map(() => 0);
    this.#askedAtMs = plan.fromMs;
  }

  /** The number of calls that the caller must begin now. After the end of the plan, the rest is dropped. */
  take(atMs: number): number {
    const [lastMs, { frozenAtMs }] = [this.#askedAtMs, this.#plan];
    if (atMs <= lastMs) return 0;
    this.#askedAtMs = atMs;
    const wasFrozen = frozenAtMs !== undefined && lastMs <= frozenAtMs && frozenAtMs < atMs;
    const oldestMs = wasFrozen ? lastMs : Math.max(lastMs, atMs - lagMsMax);
    const count = atMs < this.untilMs ? this.#dueBy(atMs) - this.#dueBy(oldestMs) : 0;
    this.#dropped += this.#dueBy(atMs) - this.#dueBy(lastMs) - count;
    this.#add(this.#offered, atMs, count);
    return count;
  }

  succeeded(atMs: number): void {
    this.#add(this.#succeeded, atMs, 1);
  }

  failed(label: string): void {
    this.#errors.set(label, (this.#errors.get(label) ?? 0) + 1);
  }

  report(): ArrivalReport {
    return {
      offered: this.#offered,
      succeeded: this.#succeeded,
      dropped: this.#dropped,
      errors: Object.fromEntries(this.#errors),
    };
  }

  #dueBy(atMs: number): number {
    const seconds = (atMs - this.#plan.fromMs) / 1_000;
    return Math.floor(
      this.#plan.rates.reduce((due, rate, at) => due + rate * Math.min(1, Math.max(0, seconds - at)), 0),
    );
  }

  #add(counts: number[], atMs: number, count: number): void {
    const second = Math.floor((atMs - this.#plan.fromMs) / 1_000);
    const before = counts[second];
    if (before !== undefined) counts[second] = before + count;
  }
}

/** The code of an error, or its name if it has no code in words, and its outcome if it has one. */
export function labelOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const code = 'code' in error && typeof error.code === 'string' ? error.code : error.name;
  return 'outcome' in error ? `${code} ${error.outcome}` : code;
}
