import type { HoldfastProvider, Logger, Partition } from '../../../src/index.ts';

/** One call of `own`. */
export interface Stint {
  readonly worker: string;
  readonly partition: Partition;
  readonly stop: AbortSignal;
  isOver: boolean;
}

export const stopped = (stop: AbortSignal): Promise<void> =>
  new Promise((resolve) => (stop.aborted ? resolve() : stop.addEventListener('abort', () => resolve())));

const ignore = (): void => undefined;

/** For tests in which `own` fails on purpose. */
export const logger: Logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };

export const failing = (): Promise<never> => Promise.reject(new Error('no database'));

/** Workers of one name, and all their calls of `own`. It checks at each call that the former owner is gone. */
export class Crew {
  readonly stints: Stint[] = [];
  readonly violations: string[] = [];
  /** The newest stint of each partition. */
  readonly latest = new Map<number, Stint>();
  /** The changes of the owner, as pairs of workers. */
  readonly moves: (readonly [string, string])[] = [];
  readonly #name: string;
  readonly #count: number;
  readonly #runs = new Map<string, { readonly end: AbortController; readonly run: Promise<void> }>();

  constructor(name: string, count: number) {
    this.#name = name;
    this.#count = count;
  }

  join(
    worker: string,
    provider: HoldfastProvider,
    work = (stint: Stint): unknown => stopped(stint.stop),
  ): Promise<void> {
    const end = new AbortController();
    const own = async (partition: Partition, stop: AbortSignal): Promise<void> => {
      const stint = { worker, partition, stop, isOver: false };
      this.#begin(stint);
      try {
        await work(stint);
      } finally {
        stint.isOver = true;
      }
    };
    const run = provider.createPartitions(this.#name, this.#count).run({ signal: end.signal, own });
    // A run rejects when its cluster is closed at the end of a test.
    run.catch(() => undefined);
    this.#runs.set(worker, { end, run });
    return run;
  }

  async leave(...workers: readonly string[]): Promise<void> {
    const runs = workers.map((worker) => this.#runs.get(worker));
    for (const each of runs) each?.end.abort();
    await Promise.all(runs.map((each) => each?.run));
  }

  /** On how many partitions each of these workers works. */
  sharesOf(...workers: readonly string[]): number[] {
    const shares = new Map<string, number>();
    for (const { worker, stop, isOver } of this.latest.values())
      if (!isOver && !stop.aborted) shares.set(worker, (shares.get(worker) ?? 0) + 1);
    return workers.map((worker) => shares.get(worker) ?? 0);
  }

  /** On how many partitions these workers work together. */
  servedBy(...workers: readonly string[]): number {
    return this.sharesOf(...workers).reduce((sum, share) => sum + share, 0);
  }

  /** Whether these workers have all partitions, in shares that differ by at most one. */
  isBalanced(...workers: readonly string[]): boolean {
    const shares = this.sharesOf(...workers);
    return shares.reduce((sum, share) => sum + share) === this.#count && Math.max(...shares) - Math.min(...shares) <= 1;
  }

  #begin(stint: Stint): void {
    const { index, fencingToken, isHeld } = stint.partition;
    const former = this.latest.get(index);
    this.stints.push(stint);
    if (former === undefined) return void this.latest.set(index, stint);
    const isNewer = fencingToken > former.partition.fencingToken;
    if (!isNewer && isHeld) this.violations.push(`${stint.worker} owns ${index} without a higher token`);
    if (!isNewer) return;
    if (former.partition.isHeld) this.violations.push(`${former.worker} and ${stint.worker} own ${index}`);
    if (!former.isOver && !former.partition.signal.aborted)
      this.violations.push(`${former.worker} still works on ${index}, and was not told of a loss`);
    if (former.worker !== stint.worker) this.moves.push([former.worker, stint.worker]);
    this.latest.set(index, stint);
  }
}
