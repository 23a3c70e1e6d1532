import { Histogram } from '../metrics/index.ts';
import type { Clock } from '../platform/index.ts';

/**
 * What the thread knows of the application: its clock, and when its event loop has last turned.
 *
 * The clocks of two threads run at the same rate, but from different starts. A batch arrives after it was sent, so each
 * one shows that the application's clock is at least so far ahead. The largest such lead is the best estimate, and is
 * never too large. No runtime has to provide a common clock for that.
 */
export class ApplicationWatch {
  /** How late the timers of the application fire. */
  readonly delays: Histogram = new Histogram();
  readonly #clock: Clock;
  readonly #pulseMs: number;
  #leadMs = Number.NEGATIVE_INFINITY;
  /** By the clock of the application. */
  #pulseAt: number | undefined;
  /** Called after each pulse. */
  onPulse: () => void = () => undefined;

  constructor(clock: Clock, pulseMs: number) {
    this.#clock = clock;
    this.#pulseMs = pulseMs;
  }

  /** The time by the application's clock, or slightly earlier. */
  get now(): number {
    return this.#clock.now() + this.#leadMs;
  }

  /** Milliseconds since the event loop of the application is last known to have turned. */
  get silentMs(): number {
    return this.silentMsAt(this.now);
  }

  /** The same at this time of the application's clock. */
  silentMsAt(time: number): number {
    return this.#pulseAt === undefined ? 0 : time - this.#pulseAt;
  }

  /** For how many milliseconds that loop has been blocked at least. */
  get blockedMs(): number {
    return Math.max(0, this.silentMs - this.#pulseMs);
  }

  /** A batch has arrived that the application has sent at this time of its clock. */
  received(sentAt: number): void {
    this.#leadMs = Math.max(this.#leadMs, sentAt - this.#clock.now());
  }

  /** Only a timer sends pulses. Other calls prove nothing, because an endless loop can make them too. */
  pulsed(sentAt: number, lateMs: number): void {
    this.#pulseAt = sentAt;
    this.delays.observe(lateMs);
    this.onPulse();
  }
}
