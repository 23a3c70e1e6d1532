const kibibyte = 1024;

/** The default of HTTP/2, which every connection may send in any case. */
const bytesMin = 64 * kibibyte;
/** The initial window. It is a quarter of a second at 10 Mbit/s. */
const bytesFirst = 256 * kibibyte;
/** The amount of data that a leader sends before it is acknowledged. */
export const windowBytesMax: number = 4 * 1024 * kibibyte;

/** The intended queueing delay in milliseconds, besides the round trip time. Heartbeats have to wait for that long. */
const queueMs = 50;

/**
 * The window shrinks when the queueing delay exceeds this. Peers give up a connection without a ping reply after half a
 * second.
 */
const queueMsMax = 100;

/**
 * How much data of one connection may be on its way: enough for the throughput of the link, but so little that heartbeats
 * on another connection are not delayed.
 */
export class FlowWindow {
  bytes: number = bytesFirst;
  readonly #lateness: number;
  #roundTripMinMs = Number.POSITIVE_INFINITY;

  /** The window is larger by the factor `lateness`, because the sender learns late how much has arrived. */
  constructor(lateness: number) {
    this.#lateness = lateness;
  }

  /** `bytes` have arrived during a round trip. Returns whether the window has changed. */
  measured(roundTripMs: number, bytes: number): boolean {
    const took = Math.max(1, roundTripMs);
    this.#roundTripMinMs = Math.min(this.#roundTripMinMs, took);
    const fitting = this.#lateness * (bytes / took) * (this.#roundTripMinMs + queueMs);
    const isQueueLong = took > this.#roundTripMinMs + queueMsMax;
    // The window shrinks only because of a long queue, not because the sender has little data.
    const next = Math.round(Math.min(Math.max(fitting, bytesMin), windowBytesMax));
    if (next <= this.bytes && !isQueueLong) return false;
    this.bytes = isQueueLong ? Math.min(next, this.bytes) : next;
    return true;
  }
}
