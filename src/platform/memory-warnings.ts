import type { Clock } from './clock.ts';
import type { Logger } from './logger.ts';
import { isMemoryLow, type Memory, type MemoryUse } from './memory.ts';

const repeatMs = 600_000;

/** Each text begins with the subject of "uses 60 of 80 MiB", and ends with the remedy. */
const texts = {
  heap: ['the heap of this process', 'Node.js ends the process when it is full: raise --max-old-space-size'],
  thread: ['the heap of the thread of this node', 'The node fails when it is full: raise --max-old-space-size'],
  container: ['this process', "It is killed at that limit of its container: raise the container's memory limit"],
} as const;

/** Logs that memory is low, at most every ten minutes for each kind. */
export class MemoryWarnings {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #warnedAt = new Map<keyof typeof texts, number>();

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** For the thread of the application. `threadGarbageBytes`: what the thread of its node, if any, could free. */
  checkProcess({ heap, container }: Memory, threadGarbageBytes = 0): void {
    if (container !== undefined) {
      this.#check('container', { ...container, liveBytes: container.liveBytes - threadGarbageBytes });
    }
    // A larger old space would not help against the limit of the container.
    if (heap.limitBytes !== container?.limitBytes) this.#check('heap', heap);
  }

  /** For the thread of a node. The container is left to the application, whose garbage is not known here. */
  checkThread({ heap, container }: Memory): void {
    if (heap.limitBytes !== container?.limitBytes) this.#check('thread', heap);
  }

  #check(kind: keyof typeof texts, use: MemoryUse): void {
    if (!isMemoryLow(use)) return;
    const now = this.#clock.now();
    if (now - (this.#warnedAt.get(kind) ?? Number.NEGATIVE_INFINITY) < repeatMs) return;
    this.#warnedAt.set(kind, now);
    const { liveBytes, limitBytes } = use;
    const [subject, remedy] = texts[kind];
    const amount = `${inMiB(liveBytes)} of ${inMiB(limitBytes)} MiB without its garbage`;
    this.#logger.warn(
      { memory: kind, liveBytes, limitBytes },
      `memory is low: ${subject} uses ${amount}. ${remedy}, or find what grows, such as locks, results or registers`,
    );
  }
}

const inMiB = (bytes: number): number => Math.round(bytes / 2 ** 20);
