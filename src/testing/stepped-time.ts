import { type Timer, unpatchedTimers } from '../platform/index.ts';
import type { TimeControl } from './time-control.ts';
import { yieldToEventLoop } from './time-control.ts';
import { VirtualTime } from './virtual-time.ts';

/**
 * Virtual time in which events without a delay run automatically, as soon as the event loop is free. All other events
 * wait until the time is advanced.
 */
class AutoRunTime extends VirtualTime {
  #isRunning = false;
  #isPumped = false;
  #isClosed = false;

  override at(ms: number, run: () => void): Timer {
    const timer = super.at(ms, run);
    if (ms <= 0) this.#pumpSoon();
    return timer;
  }

  override runTo(end: number): void {
    if (this.#isRunning || this.#isClosed) return;
    this.#isRunning = true;
    try {
      super.runTo(end);
    } finally {
      this.#isRunning = false;
    }
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  close(): void {
    this.#isClosed = true;
  }

  #pumpSoon(): void {
    if (this.#isPumped || this.#isRunning || this.#isClosed) return;
    this.#isPumped = true;
    unpatchedTimers.setImmediate(() => {
      this.#isPumped = false;
      this.runTo(this.now);
    });
  }
}

/**
 * Virtual time for asynchronous code. Concurrent calls advance the same time and do not add up, so that calls cannot
 * block each other.
 */
export class VirtualTimeControl implements TimeControl {
  readonly #time = new AutoRunTime();
  /** How many calls advance the time. */
  #advancing = 0;

  get time(): VirtualTime {
    return this.#time;
  }

  async advance(ms: number): Promise<void> {
    await this.#pass(() => false, this.#time.now + ms);
  }

  until(holds: () => boolean, withinMs: number): Promise<boolean> {
    return this.#pass(holds, this.#time.now + withinMs);
  }

  outlast(wait: Promise<unknown>, ms: number): void {
    let [isOver, seen] = [false, this.#time.now];
    const timer = unpatchedTimers.setInterval(() => {
      if (this.#time.isClosed) unpatchedTimers.clearInterval(timer);
      if (this.#advancing === 0 && this.#time.now === seen) void this.until(() => isOver, ms);
      seen = this.#time.now;
    }, ms);
    void wait.then(() => {
      isOver = true;
      unpatchedTimers.clearInterval(timer);
    });
  }

  close(): void {
    this.#time.close();
  }

  /** Advances time from event to event. After each one, pending promises get to run before time goes on. */
  async #pass(holds: () => boolean, end: number): Promise<boolean> {
    const time = this.#time;
    this.#advancing += 1;
    try {
      for (;;) {
        await yieldToEventLoop();
        if (holds()) return true;
        if (time.isClosed) return false;
        const next = time.nextAt;
        if (next !== undefined && next <= end) time.runTo(next);
        else if (time.now < end) time.runTo(end);
        else return false;
      }
    } finally {
      this.#advancing -= 1;
    }
  }
}
