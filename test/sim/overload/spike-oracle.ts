import type { OverloadConditions } from './conditions.ts';

/** Fewer calls of a kind say nothing about its share of successes. */
const callsMin = 50;

/** Each of these calls has a lock to itself, so its requests follow no others out of its process. */
const unshared: readonly string[] = ['own lock', 'job'];

/** These need one answer and never wait at their lock. */
const uncontended: readonly string[] = [...unshared, 'busy semaphore', 'read lock'];

interface CallRecord {
  readonly kind: string;
  readonly host: string;
  readonly at: number;
  /** Infinite unless it has succeeded. */
  tookMs: number;
}

export interface SpikeOracleDeps {
  readonly conditions: Pick<OverloadConditions, 'timeoutMs' | 'population'>;
  readonly time: { readonly now: number };
  readonly journal: { violate(rule: string, text: string): void };
  count(event: string): void;
}

/** Judges each kind of call while more callers arrive than the cluster can serve. */
export class SpikeOracle {
  readonly #deps: SpikeOracleDeps;
  readonly #calls: CallRecord[] = [];

  constructor(deps: SpikeOracleDeps) {
    this.#deps = deps;
  }

  /** `id`: the kind of the call and a number, such as `write of job 7`. Returns a function to call if it succeeds. */
  called(id: string, host: string): () => void {
    const { time } = this.#deps;
    const call = { kind: id.replace(/ \d+$/, ''), host, at: time.now, tookMs: Number.POSITIVE_INFINITY };
    this.#calls.push(call);
    return () => {
      call.tookMs = time.now - call.at;
    };
  }

  /** Judges the calls that began in this time. Call it when they have ended. */
  judge(from: number, to: number): void {
    const calls = this.#calls.splice(0).filter(({ at }) => at >= from && at < to);
    this.#judgeShares(calls);
    this.#judgeHolders(calls);
  }

  #judgeShares(calls: readonly CallRecord[]): void {
    const shares = new Map<string, number>();
    for (const kind of new Set(calls.map((call) => call.kind))) {
      const own = calls.filter((call) => call.kind === kind);
      // The popular lock can be held for most of a spike.
      if (own.length < callsMin || kind === 'popular lock') continue;
      if (kind === 'single flight' && this.#lacksTimeForFlights) continue;
      shares.set(kind, own.filter(({ tookMs }) => Number.isFinite(tookMs)).length / own.length);
    }
    const bestOf = (kinds: readonly string[]): number => Math.max(...kinds.map((kind) => shares.get(kind) ?? 0));
    const best = bestOf(uncontended);
    // When the newest call for a shared lock has its turn, the older ones leave too. So unshared locks fare worse.
    const unsharedMin = Math.max(bestOf(unshared) / 3, best / 10);
    for (const [kind, share] of shares) {
      this.#deps.count(`judged in a spike: ${kind}`);
      if (share > (unshared.includes(kind) ? unsharedMin : uncontended.includes(kind) ? best / 3 : 0)) continue;
      const text = `${percent(share)} of the calls "${kind}" succeed in a spike, and ${percent(best)} of the best kind`;
      this.#deps.journal.violate('R9', text);
    }
  }

  /** A single flight needs three answers within one timeout, and many small clients shed load too late for the shortest. */
  get #lacksTimeForFlights(): boolean {
    const { population, timeoutMs } = this.#deps.conditions;
    return population === 'many clients' && timeoutMs <= 500;
  }

  /**
   * The release of an unshared lock leaves its process at once, so it shows how long the cluster takes. At the height of a spike
   * only jobs may have a lock to release.
   */
  #judgeHolders(calls: readonly CallRecord[]): void {
    const usualMs = 2 * Math.max(...unshared.map((kind) => slowestMs(calls, `release of ${kind}`))) + 500;
    const kinds = ['write of job', ...uncontended.map((each) => `release of ${each}`)];
    const late = calls.filter(({ kind, tookMs }) => kinds.includes(kind) && tookMs >= usualMs);
    const worst = late.find((call) => call.tookMs >= usualMs + this.#overtakenMs(call, calls));
    if (worst === undefined) return;
    const text = `a "${worst.kind}" takes ${worst.tookMs.toFixed(0)} ms in a spike, of ${usualMs.toFixed(0)}`;
    this.#deps.journal.violate('R10', text);
  }

  /** Once a write has given up, newer writes of its process go first, until an older one has waited twice as long as it did. */
  #overtakenMs({ kind, host, at, tookMs }: CallRecord, calls: readonly CallRecord[]): number {
    const { timeoutMs } = this.#deps.conditions;
    const hasGivenUpNearby = (other: CallRecord): boolean => {
      const gaveUpAt = other.at + timeoutMs;
      const hasFailed = other.kind === 'write of guarded write' && !Number.isFinite(other.tookMs);
      return hasFailed && other.host === host && gaveUpAt >= at - timeoutMs && gaveUpAt <= at + tookMs;
    };
    return kind === 'write of job' && calls.some(hasGivenUpNearby) ? 2 * timeoutMs : 0;
  }
}

/** Infinite unless all calls of this kind have succeeded. */
const slowestMs = (calls: readonly CallRecord[], kind: string): number =>
  Math.max(0, ...calls.filter((call) => call.kind === kind).map(({ tookMs }) => tookMs));

const percent = (share: number): string => `${Math.round(100 * share)} %`;
