/** A pending timer. `cancel` does nothing after it has fired. */
export interface Timer {
  cancel(): void;
}

/** A reading of a clock that all processes of a machine share, and that nobody can set. */
export interface BootTime {
  /** Only readings with the same id can be compared. It changes with each boot, and with the time namespace. */
  readonly clockId: string;
  /** Milliseconds since boot, including suspended time, rounded down to a multiple of `bootClockStepMs`. */
  readonly ms: number;
}

export const bootClockStepMs = 10;

/** The clock of a node. `system-clock.ts` has the real one, the simulator a virtual one. */
export interface Clock {
  /** Monotonic milliseconds with fractions, from an arbitrary start. All deadlines use it. */
  now(): number;
  /** Wall clock in milliseconds since 1970. Used only for display and to detect clock jumps, never for decisions. */
  wall(): number;
  /** Seconds since boot, including suspended time. Used to detect that the machine was suspended. */
  uptime(): number;
  /** Undefined if the system cannot tell one boot from another. */
  sinceBoot?(): BootTime | undefined;
  /** For how many milliseconds the event loop has had nothing to do so far. Undefined if that is not known. */
  idleMs?(): number | undefined;
  /**
   * Calls `fire` once, after at least `ms` milliseconds. Delays up to 2^53 are allowed. A timer does not keep the
   * process running.
   */
  after(ms: number, fire: () => void): Timer;
  /** Calls `run` after the events that are already pending, and before later timers. */
  soon(run: () => void): void;
}

/** The source of random numbers of a node. */
export interface Random {
  /** A uniform 32-bit unsigned integer. */
  u32(): number;
  /** Returns `bytes` random bytes in lower-case hex. The real implementation is cryptographically secure. */
  hex(bytes: number): string;
}
