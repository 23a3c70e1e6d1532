import { readFileSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { containerLimitBytes, heapSettings, oldSpaceBytes } from './heap-limit.ts';

/** How much of one kind of memory is in use. */
export interface MemoryUse {
  /** Includes garbage. */
  readonly usedBytes: number;
  /** What the last two full garbage collections could not free. It lags behind growth, and is 0 before them. */
  readonly liveBytes: number;
  /** The process or thread ends at about this size. */
  readonly limitBytes: number;
}

export interface Memory {
  /** The heap of the calling thread. */
  readonly heap: MemoryUse;
  /** The whole process against the limit of its container. Undefined without such a limit. */
  readonly container: MemoryUse | undefined;
}

/** Node.js gives up from 80 % of the old space on, if collections take most of the time. */
const lowShare = 0.7;

/** Whether so much is in use, apart from garbage, that the process or thread may soon be ended. */
export const isMemoryLow = ({ liveBytes, limitBytes }: MemoryUse): boolean => liveBytes > lowShare * limitBytes;

/** Takes some microseconds and causes no collection. The first call starts to follow collections, so make it early. */
export function measureMemory(): Memory {
  gauge ??= new MemoryGauge();
  return gauge.read();
}

/** One for each thread. It has no timer or handle, so there is nothing to close. */
let gauge: MemoryGauge | undefined;

interface Sample {
  readonly heapBytes: number;
  readonly processBytes: number;
}

const nothing: Sample = { heapBytes: 0, processBytes: 0 };

class MemoryGauge {
  readonly #heapLimitBytes = oldSpaceBytes(heapSettings());
  readonly #containerLimitBytes = containerLimitBytes();
  /** Only a full collection finalizes an object, so this reports each one, and costs nothing in between. */
  readonly #collections = new FinalizationRegistry<undefined>(() => this.#onCollection());
  /** Two, because a busy program can make much new garbage between a collection and its report. */
  #collected: readonly [Sample, Sample] = [nothing, nothing];

  constructor() {
    // Bun has no limit for its heap, and walks through all of it for its statistics.
    if (process.versions['bun'] === undefined) this.#collections.register({}, undefined);
  }

  read(): Memory {
    const now = this.#sample();
    const useOf = (kind: keyof Sample, limitBytes: number): MemoryUse => ({
      usedBytes: now[kind],
      liveBytes: Math.min(now[kind], ...this.#collected.map((sample) => sample[kind])),
      limitBytes,
    });
    const containerBytes = this.#containerLimitBytes;
    return {
      heap: useOf('heapBytes', this.#heapLimitBytes),
      container: containerBytes === undefined ? undefined : useOf('processBytes', containerBytes),
    };
  }

  #onCollection(): void {
    this.#collected = [this.#collected[1], this.#sample()];
    this.#collections.register({}, undefined);
  }

  #sample(): Sample {
    const processBytes = this.#containerLimitBytes === undefined ? 0 : anonymousBytes();
    return { heapBytes: getHeapStatistics().used_heap_size, processBytes };
  }
}

/** Resident memory without mapped files, which Linux drops before it ends a process. 0 if it cannot be read. */
function anonymousBytes(): number {
  try {
    return 1_024 * Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1] ?? 0);
  } catch {
    return 0;
  }
}
