import { readFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { type Deadline, monotonicNow } from './protocol.ts';

/** The clocks of a process, in the units of `Deadline`. */
export type DeadlineClocks = Readonly<Record<keyof Deadline, () => number>>;

/**
 * What the parent knows about the clocks of its watchdog. On Bun and Deno, the monotonic clock of each process starts at
 * zero, so the watchdog reports its own. A report is old when it arrives, which makes deadlines early and never late.
 */
export class WatchdogClock {
  readonly #clocks: DeadlineClocks;
  /** The monotonic clock of the watchdog is at least this far ahead. */
  #aheadMs = Number.NEGATIVE_INFINITY;

  constructor(clocks: DeadlineClocks = systemClocks) {
    this.#clocks = clocks;
  }

  /** The watchdog has read this time. The report that was fastest counts. */
  observe(monotonicMs: number): void {
    this.#aheadMs = Math.max(this.#aheadMs, monotonicMs - this.#clocks.monotonicMs());
  }

  /**
   * Returns the deadline of a lock that is held for `remainingMs()` from now. The clocks are read first, so that a pause
   * between the readings makes the deadline too early and never too late.
   */
  deadlineIn(remainingMs: () => number): Deadline {
    const monotonicMs = this.#clocks.monotonicMs() + this.#aheadMs;
    const wallMs = this.#clocks.wallMs();
    const uptimeMs = this.#clocks.uptimeMs();
    const leftMs = remainingMs();
    return { monotonicMs: monotonicMs + leftMs, wallMs: wallMs + leftMs, uptimeMs: uptimeMs + leftMs };
  }
}

/** Tells the watchdog how much time is left, also after a suspend, during which the monotonic clock may stop. */
export class Countdown {
  readonly #clocks: DeadlineClocks;
  /** As on macOS. A single fraction proves the opposite. */
  #isUptimeWhole = true;

  constructor(clocks: DeadlineClocks = systemClocks) {
    this.#clocks = clocks;
  }

  /** Milliseconds until the deadline; 0 or less if it has passed. */
  msUntil(deadline: Deadline): number {
    const uptimeMs = this.#clocks.uptimeMs();
    this.#isUptimeWhole &&= uptimeMs % secondMs === 0;
    const byUptime = deadline.uptimeMs - uptimeMs;
    // The monotonic clock is read last, so that a pause between the readings does not look like a suspend.
    const byWall = deadline.wallMs - this.#clocks.wallMs();
    const byMonotonic = deadline.monotonicMs - this.#clocks.monotonicMs();
    if (!this.#isUptimeWhole) return Math.min(byUptime, byMonotonic);
    return Math.min(refined(byUptime, byWall, byMonotonic), byMonotonic);
  }
}

const secondMs = 1_000;

/** The system may count a new second only at its next timer interrupt. */
const tickMsMax = 20;

/**
 * Whole seconds of uptime can be wrong by a second in each direction, so the wall clock gives the fraction. If it
 * contradicts them, somebody has set it, and the earliest possible time counts. The same holds if the monotonic clock has
 * missed a suspend, because nothing would then reveal a wall clock that was set back a little.
 */
function refined(byUptime: number, byWall: number, byMonotonic: number): number {
  const wasSet = Math.abs(byWall - byUptime) > secondMs + tickMsMax;
  const wasSuspended = byMonotonic - Math.min(byWall, byUptime + secondMs) > tickMsMax;
  return wasSet || wasSuspended ? byUptime - secondMs : byWall;
}

const systemClocks: DeadlineClocks = { monotonicMs: monotonicNow, wallMs: () => Date.now(), uptimeMs: uptimeNow };

/** Linux has steps of 10 ms, but `os.uptime` of Bun and Deno rounds them up to seconds. */
function uptimeNow(): number {
  const seconds = hasUptimeFile ? secondsInUptimeFile() : uptime();
  return seconds * secondMs;
}

const secondsInUptimeFile = (): number => Number.parseFloat(readFileSync('/proc/uptime', 'latin1'));

function canReadUptimeFile(): boolean {
  try {
    return Number.isFinite(secondsInUptimeFile());
  } catch {
    // A sandbox can hide the file, as systemd does with ProcSubset=pid.
    return false;
  }
}

const hasUptimeFile: boolean = process.platform === 'linux' && canReadUptimeFile();
