import type { NodeClock } from './node-clock.ts';

/**
 * The connections that the kernel has accepted for a process, and that the process has not taken yet. A connection stays
 * in it when its client gives up, and costs a turn like any other.
 */
export class AcceptQueue {
  /** The default backlog of Node.js. */
  lengthMax = 511;
  readonly #clock: NodeClock;
  readonly #turnMs: () => number;
  readonly #waiting: (() => void)[] = [];

  /** `turnMs`: how long the process needs until it takes the next connection. */
  constructor(clock: NodeClock, turnMs: () => number = () => 0) {
    this.#clock = clock;
    this.#turnMs = turnMs;
  }

  get length(): number {
    return this.#waiting.length;
  }

  get isFull(): boolean {
    return this.length >= this.lengthMax;
  }

  /** Whether a new connection would have to wait. */
  get isBusy(): boolean {
    return this.length > 0 || this.#clock.isStopped || this.#turnMs() > 0;
  }

  /** Calls `take` when it is the turn of this connection, unless the process dies before. */
  add(take: () => void): void {
    if (this.#waiting.push(take) === 1) this.#clock.deliver(() => this.#drain());
  }

  #drain(): void {
    while (this.length > 0 && this.#turnMs() === 0) this.#waiting.shift()?.();
    if (this.length === 0) return;
    this.#clock.after(this.#turnMs(), () => {
      this.#waiting.shift()?.();
      this.#drain();
    });
  }
}
