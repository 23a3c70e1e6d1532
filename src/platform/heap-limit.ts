import { getHeapStatistics } from 'node:v8';
import { getEnvironmentData, resourceLimits, setEnvironmentData } from 'node:worker_threads';
import { availableBytes } from './container-limit.ts';

/** What Node.js reveals about the size of a heap. */
export interface HeapSettings {
  /** `heap_size_limit`, which is the sum of the old space and the young generation. */
  readonly totalBytes: number;
  /** `NODE_OPTIONS`, followed by the flags of the command line. */
  readonly flags: string;
  /** The memory of the container, or else of the machine. */
  readonly memoryBytes: number;
  /** `resourceLimits.maxYoungGenerationSizeMb`. Undefined in the main thread. */
  readonly workerYoungMiB: number | undefined;
}

const mib = 2 ** 20;

const flagsKey = 'holdfast.heapFlags';

/** The largest young generation that a version of Node.js has by default. */
const defaultYoungBytesMax = 192 * mib;

/** Call it before the start of a thread with flags of its own: those of the process still decide the size of its heap. */
export const shareHeapFlags = (): void => setEnvironmentData(flagsKey, processFlags());

/** The settings of the calling thread. */
export const heapSettings = (): HeapSettings => ({
  totalBytes: getHeapStatistics().heap_size_limit,
  flags: processFlags(),
  memoryBytes: availableBytes(),
  workerYoungMiB: resourceLimits?.maxYoungGenerationSizeMb,
});

/**
 * The size of the old space. Everything that lives for long must fit into it, or Node.js ends the process or thread.
 * Node.js reports only the sum with the young generation, which can be the larger part. The result is exact in a worker
 * thread and with a flag for either part. Otherwise it is up to a tenth too small.
 */
export function oldSpaceBytes(settings: HeapSettings): number {
  const { totalBytes, flags, workerYoungMiB } = settings;
  const semiSpaceMiB = numberOf('max-semi-space-size', flags) ?? (workerYoungMiB && workerYoungMiB / 3);
  // The young generation is three semi-spaces, whose size is rounded up to a power of two.
  const youngBytes = semiSpaceMiB && 3 * 2 ** Math.ceil(Math.log2(Math.max(1, semiSpaceMiB))) * mib;
  // A program may have changed NODE_OPTIONS for its children, so a flag counts only if it fits the sum.
  const fits = (bytes: number): boolean =>
    bytes < totalBytes && totalBytes - bytes <= Math.max(youngBytes ?? 0, defaultYoungBytesMax);
  const askedBytes = askedOldSpaceBytes(settings);
  if (askedBytes !== undefined && fits(askedBytes)) return askedBytes;
  if (youngBytes !== undefined && youngBytes < totalBytes) return totalBytes - youngBytes;
  return totalBytes - Math.min(defaultYoungBytesMax, Math.round(totalBytes / 10));
}

const processFlags = (): string =>
  String(getEnvironmentData(flagsKey) ?? [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' '));

function askedOldSpaceBytes({ flags, memoryBytes }: HeapSettings): number | undefined {
  const percentage = numberOf('max-old-space-size-percentage', flags);
  if (percentage !== undefined) return Math.floor((memoryBytes / mib) * (percentage / 100)) * mib;
  const sizeMiB = numberOf('max-old-space-size', flags);
  return sizeMiB && sizeMiB * mib;
}

/** The last value of a flag counts, and 0 stands for the default. V8 also accepts underscores and a single dash. */
function numberOf(name: string, flags: string): number | undefined {
  const matches = flags.replaceAll('_', '-').matchAll(new RegExp(`-${name}[= ]"?([\\d.]+)`, 'g'));
  const value = Number([...matches].at(-1)?.[1]);
  return value > 0 ? value : undefined;
}
