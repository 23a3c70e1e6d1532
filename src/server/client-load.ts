import type { Clock } from '../platform/index.ts';
import { isCrowded } from '../protocol/index.ts';

/** Simulations change these, so that a few clients are like thousands. */
export interface LoadLimits {
  /** With more frames of clients in one turn of its event loop, a node is overloaded. */
  readonly turnFramesMax?: number | undefined;
  /** The time for each of its connections over which a node spreads work that can wait, in milliseconds. */
  readonly spreadMsPerClient?: number | undefined;
}

/** After 1,000 frames, a node is about a tenth of a second behind. */
const defaultLimits = { turnFramesMax: 1_000, spreadMsPerClient: 10 };

/** A connection with TLS costs several times the processor time, so a crowd gets this many times as long for new ones. */
const tlsFactor = 3;

/** How long an overloaded node sheds new work, and when that may be tried again, in milliseconds. */
const sheddingMs = 250;
const retryAfterMs = 500;

/** Up to this share of `turnFramesMax` is carried over from earlier turns, so that a lone frame needs no callback to reset the count. */
const carriedShare = 1 / 32;

const clientsMin = 4;

/** This many new connections at a time are exempt from the longer waits of a crowd, each for this many milliseconds. */
const exemptions = { max: 16, ms: 5_000 };

/** Until this time, a connection is told a shorter `spreadMs`. */
export interface Exemption {
  readonly spreadMs: number;
  readonly until: number;
}

/**
 * What the clients of a node cost it, and what it asks of them. It counts frames and not time, so that an application that
 * blocks the event loop of its node is not mistaken for too many clients.
 */
export class ClientLoad {
  readonly #clock: Clock;
  readonly #turnFramesMax: number;
  readonly #spreadMsPerClient: number;
  readonly #costFactor: number;
  #turnFrames = 0;
  #shedsUntil: number | undefined;
  /** A power of two that is at least the number of clients. It changes rarely, because all of them are told. */
  #clientsMax = clientsMin;
  #exemptions: readonly Exemption[] = [];

  constructor(clock: Clock, limits: LoadLimits = {}, hasTls = false) {
    this.#clock = clock;
    this.#costFactor = hasTls ? tlsFactor : 1;
    this.#turnFramesMax = limits.turnFramesMax ?? defaultLimits.turnFramesMax;
    this.#spreadMsPerClient = limits.spreadMsPerClient ?? defaultLimits.spreadMsPerClient;
  }

  /** See `ClusterView`. TLS does not change from how many clients on a node is crowded. */
  get spreadMs(): number {
    const spreadMs = this.#clientsMax * this.#spreadMsPerClient;
    return isCrowded({ spreadMs }) ? spreadMs * this.#costFactor : spreadMs;
  }

  /** While the node is overloaded: after how many milliseconds new sessions and acquires may be tried again. */
  get retryAfterMs(): number | undefined {
    if (this.#shedsUntil !== undefined && this.#clock.now() >= this.#shedsUntil) this.#shedsUntil = undefined;
    return this.#shedsUntil === undefined ? undefined : retryAfterMs;
  }

  /** The time that this many clients need for connections that can wait, in milliseconds. Unlike `spreadMs`, it is not rounded. */
  msFor(clients: number): number {
    return clients * this.#spreadMsPerClient * this.#costFactor;
  }

  /** The node has this many clients now. */
  count(clients: number): void {
    while (clients > this.#clientsMax) this.#clientsMax *= 2;
    while (this.#clientsMax > clientsMin && clients < this.#clientsMax / 4) this.#clientsMax /= 2;
  }

  /**
   * Call it for each new connection. A client without a spare connection cannot tell whether its node is sick, and in a crowd
   * it waits long for one. Only the node knows whether a crowd is arriving, so it lets a few go ahead.
   */
  exempt(): Exemption | undefined {
    if (!isCrowded(this) || this.retryAfterMs !== undefined) return undefined;
    const now = this.#clock.now();
    const others = this.#exemptions.filter(({ until }) => until > now);
    const exemption = { spreadMs: (others.length + 1) * this.#spreadMsPerClient, until: now + exemptions.ms };
    if (others.length >= exemptions.max || isCrowded(exemption)) return undefined;
    this.#exemptions = [...others, exemption];
    return exemption;
  }

  /** A frame of a client has arrived. */
  received(): void {
    this.#turnFrames += 1;
    if (this.#turnFrames === Math.ceil(this.#turnFramesMax * carriedShare)) this.#clock.soon(this.#turnEnded);
    else if (this.#turnFrames > this.#turnFramesMax) this.#shedsUntil = this.#clock.now() + sheddingMs;
  }

  readonly #turnEnded = (): void => {
    this.#turnFrames = 0;
  };
}
