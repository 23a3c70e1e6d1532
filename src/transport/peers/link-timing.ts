import { GrowingLimit, isTimeout } from '../../platform/index.ts';
import type { TransportTiming } from '../limits.ts';

/** A link makes one attempt at a time. Longer limits would delay its return after a partition. */
const factorMax = 4;

/** A peer that is connected to this node is running. It may have a long queue, in which an attempt must keep its place. */
const connectedFactorMax = 16;

/** The round trips from the start of a connection to the peer's introduction: TCP, TLS, HTTP/2 and the introduction. */
const setUpRoundTrips = 4;

/**
 * The time limits of the link to one peer. They begin with values for a local network, grow while the peer needs longer,
 * and return to the first values once it answers quickly. Elections and sessions do not depend on them.
 */
export class LinkTiming {
  readonly #first: TransportTiming;
  readonly #isPeerConnected: () => boolean;
  readonly #probe: GrowingLimit;
  readonly #hello: GrowingLimit;
  readonly #keepalive: GrowingLimit;

  constructor(first: TransportTiming, isPeerConnected: () => boolean = () => false) {
    this.#isPeerConnected = isPeerConnected;
    this.#first = first;
    this.#probe = new GrowingLimit(first.probeMs, factorMax);
    this.#hello = new GrowingLimit(first.helloMs, connectedFactorMax);
    this.#keepalive = new GrowingLimit(first.keepaliveMs, factorMax);
  }

  /** The limits for the next step. */
  get current(): TransportTiming {
    const helloMs = this.#isPeerConnected() ? this.#hello.ms : Math.min(this.#hello.ms, this.#usualHelloMsMax);
    return { ...this.#first, probeMs: this.#probe.ms, helloMs, keepaliveMs: this.#keepalive.ms };
  }

  get #usualHelloMsMax(): number {
    return factorMax * this.#first.helloMs;
  }

  /** The probe of an address has failed after this time. */
  unreached(elapsedMs: number): void {
    this.#probe.took(elapsedMs);
    this.#hello.took(elapsedMs);
  }

  /** The probe of an address has succeeded after this time. That is at least one round trip, unless a proxy answered. */
  reached(elapsedMs: number): void {
    this.#keepalive.took(elapsedMs);
    this.#hello.took(elapsedMs * setUpRoundTrips);
  }

  /** A connection has ended after this time, before the peer introduced itself. */
  unanswered(elapsedMs: number): void {
    // An end before the limit may come from a ping whose reply was still under way. A peer that hangs gets no pings.
    const hasTimedOut = this.#hello.isUsedUpBy(elapsedMs) || isTimeout(elapsedMs, this.#usualHelloMsMax);
    if (!hasTimedOut) this.#keepalive.took(elapsedMs);
    this.#hello.took(elapsedMs);
  }

  /** The peer has introduced itself this long after the start of a connection. */
  answered(elapsedMs: number): void {
    if (elapsedMs >= this.#first.probeMs) return this.#keepalive.took(elapsedMs / 2);
    for (const limit of [this.#probe, this.#hello, this.#keepalive]) limit.reset();
  }
}
