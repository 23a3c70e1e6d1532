import { type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { threadCpuUs } from '../processes/cost.ts';
import { sum } from '../statistics.ts';

const tickMs = 4;

interface Gap {
  readonly fromMs: number;
  readonly untilMs: number;
  readonly cpuMs: number;
}

/** Measures the CPU time of this thread between the ticks of a timer. */
export class TurnWatch {
  readonly #gaps: Gap[] = [];
  readonly #collections: PerformanceEntry[] = [];

  constructor() {
    new PerformanceObserver((list) => this.#collections.push(...list.getEntries())).observe({ type: 'gc' });
    let [fromMs, fromUs] = [performance.now(), threadCpuUs() ?? 0];
    setInterval(() => {
      const [untilMs, untilUs] = [performance.now(), threadCpuUs() ?? 0];
      this.#gaps.push({ fromMs, untilMs, cpuMs: (untilUs - fromUs) / 1_000 });
      [fromMs, fromUs] = [untilMs, untilUs];
    }, tickMs);
  }

  /** The longest since the last call, without the share that garbage collections had of it. */
  async takeLongestMs(): Promise<number> {
    await pause(tickMs);
    const gaps = this.#gaps.splice(0);
    // Collections are reported in a later turn.
    await pause(tickMs);
    const longestMs = gaps.reduce((ms, gap) => (gap.cpuMs > ms ? Math.max(ms, this.#ownMsOf(gap)) : ms), 0);
    const untilMs = gaps.at(-1)?.untilMs ?? 0;
    this.#collections.splice(0, this.#collections.filter(({ startTime }) => startTime < untilMs).length);
    return longestMs;
  }

  #ownMsOf({ fromMs, untilMs, cpuMs }: Gap): number {
    const within = this.#collections.filter(({ startTime }) => startTime >= fromMs && startTime < untilMs);
    return cpuMs * (1 - sum(within.map(({ duration }) => duration)) / (untilMs - fromMs));
  }
}
