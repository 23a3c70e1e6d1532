import type { Clock } from './clock.ts';
import { LogLimit } from './log-limits.ts';
import type { Logger } from './logger.ts';
import { isMemoryLow, type Memory, type MemoryUse } from './memory.ts';

const repeatMs = 600_000;

/** From this share of a container on, garbage counts too, unless Node.js has to collect it before the container is full. */
const nearlyFullShare = 0.85;

const lookFor = 'or find what grows, such as locks, results or registers';

/** `amount` has the form "60 of 80 MiB". */
const texts = {
  heap: (amount: string) =>
    `the heap of this process uses ${amount} without its garbage. Node.js ends the process when it is full: ` +
    `raise --max-old-space-size, ${lookFor}`,
  thread: (amount: string) =>
    `the heap of the thread of this node uses ${amount} without its garbage. The node fails when it is full: ` +
    `raise --max-old-space-size, ${lookFor}`,
  container: (amount: string) =>
    `this process uses ${amount}, the limit of its container, at which it is killed: raise the container's memory ` +
    `limit, keep --max-old-space-size well below it, ${lookFor}`,
};

/** Logs that memory is low, at most every ten minutes for each kind. */
export class MemoryWarnings {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #warnings = new LogLimit({ periodMs: repeatMs });

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** For the thread of the application. `threadGarbageBytes`: what the thread of its node, if any, could free. */
  checkProcess({ heap, container }: Memory, threadGarbageBytes = 0): void {
    if (container !== undefined) {
      const liveBytes = isOutgrown(container, heap) ? container.usedBytes : container.liveBytes - threadGarbageBytes;
      this.#check('container', { ...container, liveBytes });
    }
    // A larger old space would not help against the limit of the container.
    if (heap.limitBytes !== container?.limitBytes) this.#check('heap', heap);
  }

  /** For the thread of a node. The container is left to the application, whose garbage is not known here. */
  checkThread({ heap, container }: Memory): void {
    if (heap.limitBytes !== container?.limitBytes) this.#check('thread', heap);
  }

  #check(kind: keyof typeof texts, use: MemoryUse): void {
    if (!isMemoryLow(use) || !this.#warnings.admit(this.#clock.now(), kind)) return;
    const { liveBytes, limitBytes } = use;
    const text = texts[kind](`${inMiB(liveBytes)} of ${inMiB(limitBytes)} MiB`);
    this.#logger.warn({ memory: kind, bytes: liveBytes, limitBytes }, `memory is low: ${text}`);
  }
}

/**
 * Whether the container is nearly full, and the heap may grow by more than is left. Node.js collects by the size of its heap
 * alone, so the process can be killed before the next collection.
 */
const isOutgrown = (container: MemoryUse, heap: MemoryUse): boolean =>
  container.usedBytes > nearlyFullShare * container.limitBytes &&
  heap.limitBytes - heap.usedBytes > container.limitBytes - container.usedBytes;

const inMiB = (bytes: number): number => Math.round(bytes / 2 ** 20);
