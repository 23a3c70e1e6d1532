import type { Random } from './clock.ts';

/** The first and the longest time of an exponential back-off. */
export interface BackoffRange {
  readonly minMs: number;
  readonly maxMs: number;
  /** By how much each step multiplies the time. Default: 2. */
  readonly factor?: number;
}

/** The time after `steps` steps: `minMs` for 0, and never more than `maxMs`. For callers that count attempts anyway. */
export const backoffMs = ({ minMs, maxMs, factor = 2 }: BackoffRange, steps: number): number =>
  Math.min(minMs * factor ** Math.min(steps, stepsMax), maxMs);

/** A random time from `leastShare` of `ms` to all of it, so that many processes do not act at the same moment. */
export const jittered = (random: Random, ms: number, leastShare = 0.5): number =>
  ms * (leastShare + (1 - leastShare) * (random.u32() / 2 ** 32));

/** An exponential back-off that counts its own steps. */
export class Backoff {
  readonly #range: BackoffRange;
  #steps = 0;

  constructor(range: BackoffRange) {
    this.#range = range;
  }

  /** The current time. It begins with `minMs`. */
  get ms(): number {
    return backoffMs(this.#range, this.#steps);
  }

  /** Returns the current time, and makes the following one longer. */
  next(): number {
    return backoffMs(this.#range, this.#steps++);
  }

  reset(): void {
    this.#steps = 0;
  }
}

/**
 * A time limit that backs off: it doubles after each timeout. It begins short, so that a dead machine is given up soon,
 * and grows until a distant or overloaded one answers within it.
 */
export class GrowingLimit extends Backoff {
  constructor(firstMs: number, factorMax: number) {
    super({ minMs: firstMs, maxMs: firstMs * factorMax });
  }

  isUsedUpBy(elapsedMs: number): boolean {
    return isTimeout(elapsedMs, this.ms);
  }

  /** Something that this limit applies to has taken so long. Doubles the limit if that has used it up. */
  took(elapsedMs: number): void {
    if (this.isUsedUpBy(elapsedMs)) this.next();
  }
}

/** Whether a step that has failed after this time has reached its limit. */
export const isTimeout = (elapsedMs: number, limitMs: number): boolean => elapsedMs >= limitMs * timedOutShare;

/** Keeps the power finite: zero times infinity is not a number. */
const stepsMax = 64;

/** Timers may fire a little early, so a step that failed after this part of its limit has timed out. */
const timedOutShare = 0.9;
