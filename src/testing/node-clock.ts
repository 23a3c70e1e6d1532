import type { Clock, Timer } from '../platform/index.ts';
import { MachineTime } from './machine-time.ts';
import type { VirtualTime } from './virtual-time.ts';

/**
 * The clock and event loop of one thread on a simulated machine, usually its only one. While the thread or the machine is
 * stopped, its timers and messages wait. On resume, the timers fire first and then the messages arrive.
 */
export class NodeClock implements Clock {
  readonly #time: VirtualTime;
  #machine: MachineTime;
  /** All threads of the machine. */
  #threads: NodeClock[] = [this];
  /** How far its monotonic clock is ahead of that of the first thread, in milliseconds. */
  #leadMs = 0;
  #isAlive = true;
  #isPaused = false;
  readonly #missedTimers: (() => void)[] = [];
  readonly #missedMessages: (() => void)[] = [];

  /** `rate`: milliseconds that this clock counts in one millisecond of virtual time. */
  constructor(time: VirtualTime, rate = 1) {
    this.#time = time;
    this.#machine = new MachineTime(time, rate);
  }

  /**
   * Another thread on the same machine, whose monotonic clock is `leadMs` ahead of this one. Suspends, freezes and steps
   * of the wall clock apply to both. Each is paused and killed by itself.
   */
  otherThread(leadMs: number): NodeClock {
    const other = new NodeClock(this.#time);
    other.#machine = this.#machine;
    other.#threads = this.#threads;
    other.#leadMs = this.#leadMs + leadMs;
    this.#threads.push(other);
    return other;
  }

  /** Advances slightly with each call, as a real clock does. */
  now(): number {
    return this.#machine.now() + this.#leadMs;
  }

  wall(): number {
    return this.#machine.wall();
  }

  uptime(): number {
    return this.#machine.uptime();
  }

  after(ms: number, fire: () => void): Timer {
    const machine = this.#machine;
    const due = machine.awakeMs + ms;
    let isCancelled = false;
    const ring = (): void => {
      const leftMs = due - machine.awakeMs;
      // The machine slept in the meantime, so the timer is not due yet. The tolerance covers rounding errors.
      if (leftMs > 1e-6) this.#time.at(leftMs / machine.rate, () => this.#run(ring));
      else if (!isCancelled) fire();
    };
    const timer = this.#time.at(ms / machine.rate, () => this.#run(ring));
    return {
      cancel: () => {
        isCancelled = true;
        timer.cancel();
      },
    };
  }

  soon(run: () => void): void {
    this.#time.at(0, () => this.#run(run));
  }

  /** The thread has ended. None of its timers or messages run after this. */
  kill(): void {
    this.#isAlive = false;
  }

  /** The thread is stopped, or its event loop is blocked. */
  pause(): void {
    this.#isPaused = true;
  }

  /** Ends a pause, but not a suspend or freeze. */
  unpause(): void {
    this.#isPaused = false;
    this.#catchUp();
  }

  /** The machine is suspended: the monotonic clock stops, while wall clock and uptime continue. */
  suspend(): void {
    this.#machine.suspend();
  }

  /**
   * The host of a virtual machine stops it with all its clocks. After `resume` they continue from the same values, so
   * none of them shows the interruption. `stepWall` can correct the wall clock later.
   */
  freeze(): void {
    this.#machine.freeze();
  }

  /** Total time in virtual milliseconds for which all clocks were frozen since the monotonic clock showed `ms`. */
  frozenSince(ms: number): number {
    return this.#machine.frozenSince(ms - this.#leadMs);
  }

  /** Whether the thread is paused, or the machine suspended or frozen. Nothing runs until `resume`. */
  get isStopped(): boolean {
    return this.#isPaused || this.#machine.isStopped;
  }

  get isAsleep(): boolean {
    return this.#machine.isAsleep;
  }

  /** Total time of all suspends, in virtual milliseconds. */
  get sleptMs(): number {
    return this.#machine.sleptMs;
  }

  /** Ends a pause of this thread, and a suspend or freeze of the machine. */
  resume(): void {
    this.#isPaused = false;
    this.#machine.wake();
    for (const thread of this.#threads) thread.#catchUp();
  }

  /** Sets the wall clock forward or back. */
  stepWall(ms: number): void {
    this.#machine.stepWall(ms);
  }

  /** Delivers an external event, such as a message. It waits while the thread is stopped, and behind those that have waited. */
  deliver(run: () => void): void {
    if (!this.#isAlive) return;
    if (!this.isStopped && this.#missedMessages.length === 0) return run();
    this.#missedMessages.push(run);
    if (!this.isStopped) this.#deliverOldestSoon();
  }

  #deliverOldestSoon(): void {
    this.#time.at(0, () => {
      if (this.#isAlive && !this.isStopped) this.#missedMessages.shift()?.();
    });
  }

  #catchUp(): void {
    if (this.isStopped) return;
    for (const run of this.#missedTimers.splice(0)) this.soon(run);
    for (const _ of this.#missedMessages) this.#deliverOldestSoon();
  }

  #run(run: () => void): void {
    if (!this.#isAlive) return;
    if (this.isStopped) this.#missedTimers.push(run);
    else run();
  }
}
