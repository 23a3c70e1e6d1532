/** Fewer calls of a kind say nothing about its share of successes. */
const callsMin = 50;

/** Each of these calls has a lock to itself, so its requests follow no others out of its process. */
const unshared: readonly string[] = ['own lock', 'job'];

/** These need one answer and never wait at their lock. */
const uncontended: readonly string[] = [...unshared, 'busy semaphore', 'read lock'];

interface CallRecord {
  readonly kind: string;
  readonly at: number;
  /** Infinite unless it has succeeded. */
  tookMs: number;
}

export interface SpikeOracleDeps {
  /** After `timeoutMs`, callers give up. */
  readonly conditions: { readonly timeoutMs: number };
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
  called(id: string): () => void {
    const { time } = this.#deps;
    const call = { kind: id.replace(/ \d+$/, ''), at: time.now, tookMs: Number.POSITIVE_INFINITY };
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
      if (kind === 'single flight' && !this.#hadTimeForFlights(calls)) continue;
      shares.set(kind, own.filter(({ tookMs }) => Number.isFinite(tookMs)).length / own.length);
    }
    for (const [kind, share] of shares) {
      this.#deps.count(`judged in a spike: ${kind}`);
      // A shared lock is no measure for an unshared one: when its newest call has its turn, the older ones leave too.
      const best = Math.max(...(unshared.includes(kind) ? unshared : uncontended).map((each) => shares.get(each) ?? 0));
      if (share > (uncontended.includes(kind) ? best / 3 : 0)) continue;
      const text = `${percent(share)} of the calls "${kind}" succeed in a spike, and ${percent(best)} of a comparable kind`;
      this.#deps.journal.violate('R9', text);
    }
  }

  /** A single flight reads, acquires and reads again within one timeout. Own locks show how often answers were that fast. */
  #hadTimeForFlights(calls: readonly CallRecord[]): boolean {
    const answerMsMax = this.#deps.conditions.timeoutMs / 3;
    return calls.filter(({ kind, tookMs }) => kind === 'own lock' && tookMs <= answerMsMax).length >= callsMin;
  }

  /**
   * The release of an unshared lock leaves its process at once, so it shows how long the cluster takes. At the height of a spike
   * only jobs may have a lock to release.
   */
  #judgeHolders(calls: readonly CallRecord[]): void {
    const answerMs = Math.max(...unshared.map((kind) => slowestMs(calls, `release of ${kind}`)));
    // Once a write has given up, newer writes go first, until an older one has waited twice as long as that one did.
    const hasWriteGivenUp = !Number.isFinite(slowestMs(calls, 'write of guarded write'));
    const overtakenMs = hasWriteGivenUp ? 2 * this.#deps.conditions.timeoutMs : 0;
    for (const kind of ['write of job', ...uncontended.map((each) => `release of ${each}`)]) {
      const ms = slowestMs(calls, kind);
      const limitMs = 2 * answerMs + 500 + (kind === 'write of job' ? overtakenMs : 0);
      if (ms >= limitMs)
        this.#deps.journal.violate('R10', `a "${kind}" takes ${ms.toFixed(0)} ms in a spike, of ${limitMs.toFixed(0)}`);
    }
  }
}

/** Infinite unless all calls of this kind have succeeded. */
const slowestMs = (calls: readonly CallRecord[], kind: string): number =>
  Math.max(0, ...calls.filter((call) => call.kind === kind).map(({ tookMs }) => tookMs));

const percent = (share: number): string => `${Math.round(100 * share)} %`;
