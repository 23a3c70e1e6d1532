import { keepProcessAlive, type Timer, unpatchedTimers } from '../platform/index.ts';
import type { TimeControl } from './time-control.ts';
import { VirtualTime } from './virtual-time.ts';

/** Interval at which `until` checks its condition. */
const pollMs = 5;

/** Runs scheduled events in real time. */
class WallClockTime extends VirtualTime {
  override readonly wallAtStart: number = unpatchedTimers.dateNow();
  readonly #startedAt = unpatchedTimers.performanceNow();
  #alarm: { readonly at: number; readonly cancel: () => void } | undefined;
  #isRunning = false;
  #isClosed = false;

  override get now(): number {
    return unpatchedTimers.performanceNow() - this.#startedAt;
  }

  override at(ms: number, run: () => void): Timer {
    const timer = super.at(ms, run);
    this.#arm();
    return timer;
  }

  close(): void {
    this.#isClosed = true;
    this.#alarm?.cancel();
  }

  /**
   * Sets one timer for the first event. Long delays are shortened, because Node's timers take at most 31 bits; the
   * timer is then set again.
   */
  #arm(): void {
    const at = this.nextAt;
    if (at === undefined || this.#isRunning || this.#isClosed) return;
    if (this.#alarm !== undefined && this.#alarm.at <= at) return;
    this.#alarm?.cancel();
    this.#alarm = { at, cancel: wake(Math.min(at - this.now, 2 ** 30), () => this.#ring()) };
  }

  #ring(): void {
    this.#alarm = undefined;
    this.#isRunning = true;
    try {
      this.runTo(this.now);
    } finally {
      this.#isRunning = false;
      this.#arm();
    }
  }
}

const wake = (ms: number, run: () => void): (() => void) => {
  if (ms <= 0) {
    const immediate = unpatchedTimers.setImmediate(run);
    return () => unpatchedTimers.clearImmediate(immediate);
  }
  const timeout = unpatchedTimers.setTimeout(run, Math.ceil(ms)).unref();
  return () => unpatchedTimers.clearTimeout(timeout);
};

/** Real time. Keeps the process running until it is closed, as a real node does. */
export class RealTimeControl implements TimeControl {
  readonly #time = new WallClockTime();
  readonly #release = keepProcessAlive();

  get time(): VirtualTime {
    return this.#time;
  }

  async advance(ms: number): Promise<void> {
    await this.until(() => false, ms);
  }

  async until(holds: () => boolean, withinMs: number): Promise<boolean> {
    const end = this.#time.now + withinMs;
    while (!holds()) {
      const leftMs = end - this.#time.now;
      if (leftMs <= 0) return false;
      await new Promise<void>((resolve) => void unpatchedTimers.setTimeout(resolve, Math.min(pollMs, leftMs)));
    }
    return true;
  }

  close(): void {
    this.#time.close();
    this.#release();
  }
}
