import { readFileSync } from 'node:fs';
import { getHeapStatistics } from 'node:v8';
import { containerLimitBytes } from './container-limit.ts';
import { heapSettings, oldSpaceBytes } from './heap-limit.ts';

/** How much of one kind of memory is in use. */
export interface MemoryUse {
  /** Includes garbage. */
  readonly usedBytes: number;
  /** Without what a garbage collection in the calling thread may free. It lags two full collections behind a growing heap. */
  readonly liveBytes: number;
  /** The process or thread ends at about this size. */
  readonly limitBytes: number;
}

export interface Memory {
  /** The heap of the calling thread. Its limit is the old space, or the container's limit if that is lower. */
  readonly heap: MemoryUse;
  /** The whole process against the limit of its container. Undefined without such a limit. */
  readonly container: MemoryUse | undefined;
}

/** Node.js gives up from 80 % of the old space on, if collections take most of the time. */
const lowShare = 0.7;

/** Whether so much is in use, apart from garbage, that the process or thread may soon be ended. */
export const isMemoryLow = ({ liveBytes, limitBytes }: MemoryUse): boolean => liveBytes > lowShare * limitBytes;

/** Bun has no limit for its heap, and walks through all of it for each measurement. */
export const canWatchMemory: boolean = process.versions['bun'] === undefined;

/** Causes no collection. The first call starts to follow collections, so make it early. */
export function measureMemory(): Memory {
  gauge ??= new MemoryGauge();
  return gauge.read();
}

/** One for each thread. It has no timer or handle, so there is nothing to close. */
let gauge: MemoryGauge | undefined;

/** `external_memory` is that of buffers. */
type Sample = Readonly<Record<'used_heap_size' | 'external_memory', number>>;

const nothing: Sample = { used_heap_size: 0, external_memory: 0 };

/** The limit of a container can be changed while it runs, so it is read again after this time. */
const limitAgeMsMax = 10_000;

class MemoryGauge {
  readonly #oldSpaceBytes = oldSpaceBytes(heapSettings());
  #container = { limitBytes: containerLimitBytes(), readAt: performance.now() };
  /** Only a full collection finalizes an object, so this reports each one, and costs nothing in between. */
  readonly #collections = new FinalizationRegistry<undefined>(() => this.#onCollection());
  /** Two, because a busy program can make much new garbage between a collection and its report. */
  #collected: readonly [Sample, Sample] = [nothing, nothing];

  constructor() {
    if (canWatchMemory) this.#collections.register({}, undefined);
  }

  read(): Memory {
    const now = getHeapStatistics();
    const liveOf = (kind: keyof Sample): number => Math.min(now[kind], ...this.#collected.map((each) => each[kind]));
    const heap = { usedBytes: now.used_heap_size, liveBytes: liveOf('used_heap_size') };
    const limitBytes = this.#containerBytes;
    if (limitBytes === undefined) return { heap: { ...heap, limitBytes: this.#oldSpaceBytes }, container: undefined };
    const usedBytes = anonymousBytes();
    const garbageBytes = now.total_physical_size - heap.liveBytes + now.external_memory - liveOf('external_memory');
    return {
      heap: { ...heap, limitBytes: Math.min(this.#oldSpaceBytes, limitBytes) },
      container: { usedBytes, liveBytes: usedBytes - Math.max(0, Math.min(usedBytes, garbageBytes)), limitBytes },
    };
  }

  get #containerBytes(): number | undefined {
    if (performance.now() - this.#container.readAt >= limitAgeMsMax) {
      this.#container = { limitBytes: containerLimitBytes(), readAt: performance.now() };
    }
    return this.#container.limitBytes;
  }

  #onCollection(): void {
    this.#collected = [this.#collected[1], getHeapStatistics()];
    this.#collections.register({}, undefined);
  }
}

/** Resident memory without mapped files, which Linux drops before it ends a process. 0 if it cannot be read. */
function anonymousBytes(): number {
  try {
    const kib = /^RssAnon:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1];
    return kib === undefined ? process.memoryUsage.rss() : 1_024 * Number(kib);
  } catch {
    // A sandbox can hide the file, and a process can be out of descriptors.
    return 0;
  }
}
