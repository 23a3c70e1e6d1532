import { Worker } from 'node:worker_threads';
import type { EventCount } from './coverage.ts';
import type { SeedResult } from './layer.ts';
import { type LayerName, layers, type SeedOptions } from './layers.ts';

/** The seeds to run, and the time limit. */
export interface SearchOptions {
  readonly layer: LayerName;
  readonly from: number;
  /** The number of seeds, or undefined to run until the time limit. */
  readonly seeds: number | undefined;
  /** No seed is started after this time, in milliseconds. */
  readonly ms: number | undefined;
  /** The number of worker threads. */
  readonly jobs: number;
  readonly seedOptions: SeedOptions;
  readonly continuesAfterFailure: boolean;
}

/** The combined results of all seeds. */
export interface SearchSummary {
  readonly seeds: number;
  readonly seconds: number;
  readonly virtualHours: number;
  readonly steps: number;
  readonly counts: ReadonlyMap<string, EventCount>;
  readonly failures: readonly SeedResult[];
  /** Seeds with a different result in their second run, so the code is not deterministic. */
  readonly unstable: readonly number[];
}

/** Each seed that is a multiple of this runs twice. */
const twiceEvery = 100;

/** The answer of a worker thread. */
export interface CheckedSeed {
  readonly result: SeedResult;
  readonly isStable: boolean;
}

export async function checkSeed(layer: LayerName, seed: number, seedOptions: SeedOptions): Promise<CheckedSeed> {
  const result = await layers[layer].run(seed, seedOptions);
  const isTwice = result.failure !== undefined || seed % twiceEvery === 0;
  return { result, isStable: !isTwice || (await layers[layer].run(seed, seedOptions)).hash === result.hash };
}

/** Runs seeds in worker threads. */
export async function searchSeeds(
  options: SearchOptions,
  onResult: (result: SeedResult) => void,
): Promise<SearchSummary> {
  const startedAt = performance.now();
  const counts = new Map<string, EventCount>();
  const [failures, unstable]: [SeedResult[], number[]] = [[], []];
  let [next, done, steps, virtualMs] = [options.from, 0, 0, 0];
  const mustContinue = (): boolean => {
    const isInTime = options.ms === undefined || performance.now() - startedAt < options.ms;
    const isLeft = options.seeds === undefined || next < options.from + options.seeds;
    return isInTime && isLeft && (options.continuesAfterFailure || failures.length === 0);
  };
  const add = ({ result, isStable }: CheckedSeed): void => {
    done += 1;
    steps += result.steps;
    virtualMs += result.virtualMs;
    for (const [event, count] of result.counts) {
      const { times, seeds } = counts.get(event) ?? { times: 0, seeds: 0 };
      if (count > 0) counts.set(event, { times: times + count, seeds: seeds + 1 });
    }
    if (!isStable) unstable.push(result.seed);
    if (result.failure !== undefined) failures.push(result);
    onResult(result);
  };
  const work = async (): Promise<void> => {
    const worker = new Worker(new URL('./search-worker/main.js', import.meta.url), {
      workerData: [options.layer, options.seedOptions],
    });
    while (mustContinue()) {
      const seed = next;
      next += 1;
      add(await answerOf(worker, seed));
    }
    await worker.terminate();
  };
  await Promise.all(Array.from({ length: options.jobs }, work));
  const seconds = (performance.now() - startedAt) / 1_000;
  return { seeds: done, seconds, virtualHours: virtualMs / 3_600_000, steps, counts, failures, unstable };
}

const answerOf = (worker: Worker, seed: number): Promise<CheckedSeed> =>
  new Promise((resolve, reject) => {
    worker.once('error', reject);
    worker.once('message', (answer: CheckedSeed) => {
      worker.off('error', reject);
      resolve(answer);
    });
    worker.postMessage(seed);
  });
