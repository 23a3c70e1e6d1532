import type { NodeClock, VirtualTime } from '../../../src/testing/index.ts';

/**
 * The processor of one node. Simulated code runs in no time, so work is paid for afterwards: the node's event loop stands
 * still until all work so far would have been done. Timers and messages wait meanwhile, and are then handled together.
 */
export class Processor {
  readonly #time: VirtualTime;
  readonly #clock: NodeClock;
  #freeAt = 0;
  #isPaying = false;

  constructor(time: VirtualTime, clock: NodeClock) {
    this.#time = time;
    this.#clock = clock;
  }

  /** How long the work so far still takes. What the node sends now leaves only after that. */
  get busyMs(): number {
    return Math.max(0, this.#freeAt - this.#time.now);
  }

  spend(ms: number): void {
    this.#freeAt = this.#time.now + this.busyMs + ms;
    if (this.#isPaying) return;
    this.#isPaying = true;
    // What is due at this moment belongs to the same turn of the event loop.
    this.#time.at(0, () => this.#pay());
  }

  #pay(): void {
    const freeAt = this.#freeAt;
    this.#clock.pause();
    this.#time.at(this.busyMs, () => {
      if (this.#freeAt > freeAt) return this.#pay();
      this.#isPaying = false;
      this.#clock.unpause();
    });
  }
}
