import type { OverloadConditions } from './conditions.ts';

/** Fewer calls of a kind may all fail by chance. */
const callsMin = 50;

interface CallRecord {
  readonly kind: string;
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

/** While more callers arrive than the cluster can serve, no kind of call may starve (R9). How each kind fares is counted. */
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
    for (const { kind, tookMs } of calls) {
      const outcome =
        tookMs <= this.#deps.conditions.timeoutMs ? 'succeeds' : Number.isFinite(tookMs) ? 'succeeds late' : 'fails';
      this.#deps.count(`in a spike: ${kind} ${outcome}`);
    }
    for (const kind of new Set(calls.map((call) => call.kind))) {
      const own = calls.filter((call) => call.kind === kind);
      // The popular lock can be held for most of a spike.
      if (own.length < callsMin || kind === 'popular lock') continue;
      if (kind === 'single flight' && this.#lacksTimeForFlights) continue;
      this.#deps.count(`judged in a spike: ${kind}`);
      if (own.some(({ tookMs }) => Number.isFinite(tookMs))) continue;
      this.#deps.journal.violate('R9', `none of ${own.length} calls "${kind}" succeeds in a spike`);
    }
  }

  /** A single flight needs three answers within one timeout, and many small clients shed load too late for the shortest. */
  get #lacksTimeForFlights(): boolean {
    const { population, timeoutMs } = this.#deps.conditions;
    return population === 'many clients' && timeoutMs <= 500;
  }
}
