import type { Clock, Timer } from '../platform/index.ts';
import type { VirtualTime } from './virtual-time.ts';

/**
 * The clock of one simulated machine. While the machine is paused, its timers and messages wait. On resume, the timers
 * fire first and then the messages arrive.
 */
export class NodeClock implements Clock {
  readonly #time: VirtualTime;
  /** Milliseconds that this clock counts in one millisecond of virtual time. */
  readonly #rate: number;
  #reads = 0;
  #isAlive = true;
  #missed: { readonly timers: (() => void)[]; readonly messages: (() => void)[] } | undefined;
  #asleepSince: number | undefined;
  #sleptMs = 0;
  #wallStepMs = 0;
  #frozenAt: number | undefined;
  #frozenMs = 0;
  /** Past freezes of all clocks: the value of the monotonic clock, and the duration. */
  readonly #standstills: { readonly atMs: number; readonly ms: number }[] = [];

  constructor(time: VirtualTime, rate = 1) {
    this.#time = time;
    this.#rate = rate;
  }

  /** Advances slightly with each call, as a real clock does. */
  now(): number {
    this.#reads += 1;
    return this.#awakeMs + this.#reads / 1e9;
  }

  wall(): number {
    return this.#time.wallAtStart + this.now() + this.#timeAsleep * this.#rate + this.#wallStepMs;
  }

  uptime(): number {
    return (this.now() + this.#timeAsleep * this.#rate) / 1000;
  }

  after(ms: number, fire: () => void): Timer {
    const due = this.#awakeMs + ms;
    let isCancelled = false;
    const ring = (): void => {
      const leftMs = due - this.#awakeMs;
      // The machine slept in the meantime, so the timer is not due yet. The tolerance covers rounding errors.
      if (leftMs > 1e-6) this.#time.at(leftMs / this.#rate, () => this.#run(ring));
      else if (!isCancelled) fire();
    };
    const timer = this.#time.at(ms / this.#rate, () => this.#run(ring));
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

  /** The process has ended. None of its timers or messages run after this. */
  kill(): void {
    this.#isAlive = false;
  }

  /** The process is stopped, or its event loop is blocked. */
  pause(): void {
    this.#missed ??= { timers: [], messages: [] };
  }

  /** The machine is suspended: the monotonic clock stops, while wall clock and uptime continue. */
  suspend(): void {
    this.pause();
    if (this.#frozenAt === undefined) this.#asleepSince ??= this.#time.now;
  }

  /**
   * The host of a virtual machine stops it with all its clocks. After `resume` they continue from the same values, so
   * none of them shows the interruption. `stepWall` can correct the wall clock later.
   */
  freeze(): void {
    this.pause();
    if (this.#asleepSince === undefined) this.#frozenAt ??= this.#time.now;
  }

  /** Total time in virtual milliseconds for which all clocks were frozen since the monotonic clock showed `ms`. */
  frozenSince(ms: number): number {
    const past = this.#standstills.filter(({ atMs }) => atMs >= ms);
    return past.reduce((sum, standstill) => sum + standstill.ms, this.#standstillMs);
  }

  /** Whether the machine is paused, suspended or frozen. Nothing runs until `resume`. */
  get isStopped(): boolean {
    return this.#missed !== undefined;
  }

  get isAsleep(): boolean {
    return this.#asleepSince !== undefined;
  }

  /** Total time of all suspends, in virtual milliseconds. */
  get sleptMs(): number {
    return this.#timeAsleep;
  }

  resume(): void {
    const { timers, messages } = this.#missed ?? { timers: [], messages: [] };
    if (this.#frozenAt !== undefined) {
      const standstill = { atMs: this.#awakeMs, ms: this.#standstillMs };
      this.#frozenAt = undefined;
      this.#standstills.push(standstill);
      this.#frozenMs += standstill.ms;
    }
    this.#sleptMs = this.#timeAsleep;
    this.#asleepSince = undefined;
    this.#missed = undefined;
    for (const run of timers) this.#time.at(0, () => this.#run(run));
    for (const run of messages) this.#time.at(0, () => this.deliver(run));
  }

  /** Sets the wall clock forward or back. */
  stepWall(ms: number): void {
    this.#wallStepMs += ms;
  }

  /** Delivers an external event, such as a message. It waits while the machine is stopped. */
  deliver(run: () => void): void {
    if (!this.#isAlive) return;
    if (this.#missed !== undefined) this.#missed.messages.push(run);
    else run();
  }

  /** Total time of all suspends including the current one, in virtual milliseconds. */
  get #timeAsleep(): number {
    return this.#sleptMs + (this.#asleepSince === undefined ? 0 : this.#time.now - this.#asleepSince);
  }

  get #standstillMs(): number {
    return this.#frozenAt === undefined ? 0 : this.#time.now - this.#frozenAt;
  }

  get #awakeMs(): number {
    return (this.#time.now - this.#timeAsleep - this.#frozenMs - this.#standstillMs) * this.#rate;
  }

  #run(run: () => void): void {
    if (!this.#isAlive) return;
    if (this.#missed !== undefined) this.#missed.timers.push(run);
    else run();
  }
}
