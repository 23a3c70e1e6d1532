import type { VirtualTime } from './virtual-time.ts';

/** What the clocks of one simulated machine show. All its threads share this. */
export class MachineTime {
  /** Milliseconds that its clocks count in one millisecond of virtual time. */
  readonly rate: number;
  readonly #time: VirtualTime;
  #reads = 0;
  #asleepSince: number | undefined;
  #sleptMs = 0;
  #wallStepMs = 0;
  #frozenAt: number | undefined;
  #frozenMs = 0;
  /** Past freezes of all clocks: the value of the monotonic clock, and the duration. */
  readonly #standstills: { readonly atMs: number; readonly ms: number }[] = [];

  constructor(time: VirtualTime, rate: number) {
    this.#time = time;
    this.rate = rate;
  }

  /** Advances slightly with each call, as a real clock does. */
  now(): number {
    this.#reads += 1;
    return this.awakeMs + this.#reads / 1e9;
  }

  wall(): number {
    return this.#time.wallAtStart + this.now() + this.sleptMs * this.rate + this.#wallStepMs;
  }

  uptime(): number {
    return (this.now() + this.sleptMs * this.rate) / 1000;
  }

  get awakeMs(): number {
    return (this.#time.now - this.sleptMs - this.#frozenMs - this.#standstillMs) * this.rate;
  }

  get isAsleep(): boolean {
    return this.#asleepSince !== undefined;
  }

  /** Whether it is suspended or frozen. */
  get isStopped(): boolean {
    return this.#asleepSince !== undefined || this.#frozenAt !== undefined;
  }

  /** Total time of all suspends including the current one, in virtual milliseconds. */
  get sleptMs(): number {
    return this.#sleptMs + (this.#asleepSince === undefined ? 0 : this.#time.now - this.#asleepSince);
  }

  suspend(): void {
    if (!this.isStopped) this.#asleepSince = this.#time.now;
  }

  freeze(): void {
    if (!this.isStopped) this.#frozenAt = this.#time.now;
  }

  /** Ends a suspend or freeze. */
  wake(): void {
    if (this.#frozenAt !== undefined) {
      const standstill = { atMs: this.awakeMs, ms: this.#standstillMs };
      this.#frozenAt = undefined;
      this.#standstills.push(standstill);
      this.#frozenMs += standstill.ms;
    }
    this.#sleptMs = this.sleptMs;
    this.#asleepSince = undefined;
  }

  stepWall(ms: number): void {
    this.#wallStepMs += ms;
  }

  /** Total time in virtual milliseconds for which all clocks were frozen since `now` showed `ms`. */
  frozenSince(ms: number): number {
    const past = this.#standstills.filter(({ atMs }) => atMs >= ms);
    return past.reduce((sum, standstill) => sum + standstill.ms, this.#standstillMs);
  }

  get #standstillMs(): number {
    return this.#frozenAt === undefined ? 0 : this.#time.now - this.#frozenAt;
  }
}
