import type { ClusterEvent, EventPosition } from '../gateway/index.ts';
import { type Clock, sleep, type Timer } from '../platform/index.ts';
import { firstIndexOf, hasCode } from './error-codes.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** Reading ends after this time without a call of `want`, in milliseconds. */
const idleMsMax = 60_000;

/**
 * After this many events the feed pauses, so that a busy cluster costs this process little: at most about 6,000 events a
 * second are read, and further ones are missed. Stored events are read faster at first.
 */
const burst = 256;
const pauseMs = 40;
const shortPauseMs = 5;

/** When no event came for this long, all stored events have been read. */
const quietMs = 60;

/** After this long the feed counts as caught up in any case: in a busy cluster there is always a next event. */
const catchUpMsMax = 5_000;

/** How long to wait after a failure, in milliseconds. */
const retryMs = 1_000;

/** Receives the events. */
export interface EventSink {
  take(event: ClusterEvent): void;
  /**
   * The nodes no longer store the events between the last one and the next one. `isFirst`: there was none before, so
   * only the past is unknown.
   */
  missing(isFirst: boolean): void;
}

/**
 * Reads the events of the cluster while the page is open. It begins with the oldest event that the nodes still
 * store, and continues where it ended, so that it need not run while the page is closed.
 */
export class EventFeed {
  readonly #provider: WatchedProvider;
  readonly #clock: Clock;
  readonly #sink: EventSink;
  /** Undefined: from now on. */
  #after: EventPosition | number | undefined = 0;
  #hasBegun = false;
  /** Whether an event came after the last gap. */
  #hasAdvanced = true;
  #reading: AbortController | undefined;
  #idle: Timer | undefined;
  #isBehind = true;
  /** When reading began, by both clocks, and when the last event came. */
  #begun = { at: 0, time: 0 };
  #lastAt = 0;

  constructor(provider: WatchedProvider, clock: Clock, sink: EventSink) {
    this.#provider = provider;
    this.#clock = clock;
    this.#sink = sink;
  }

  /** Whether stored events are still being read. */
  get isBehind(): boolean {
    return this.#isBehind;
  }

  /** Resolves when the stored events have been read, or after `msMax` milliseconds. */
  async whenCaughtUp(msMax: number): Promise<void> {
    const until = this.#clock.now() + msMax;
    while (this.#isBehind && this.#clock.now() < until) {
      await sleep(this.#clock, quietMs / 2);
      const now = this.#clock.now();
      if (now - this.#lastAt >= quietMs || now - this.#begun.at >= catchUpMsMax) this.#isBehind = false;
    }
  }

  /** Call it while the page is open. It starts or prolongs the reading. */
  want(): void {
    this.#idle?.cancel();
    this.#idle = this.#clock.after(idleMsMax, () => this.#reading?.abort());
    if (this.#reading !== undefined) return;
    const reading = new AbortController();
    this.#reading = reading;
    this.#isBehind = true;
    this.#begun = { at: this.#clock.now(), time: this.#clock.wall() };
    this.#lastAt = this.#begun.at;
    void this.#read(reading.signal).finally(() => {
      this.#reading = undefined;
    });
  }

  close(): void {
    this.#idle?.cancel();
    this.#reading?.abort();
  }

  async #read(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.#follow(signal);
      } catch (error) {
        if (signal.aborted || hasCode(error, 'SHUTTING_DOWN')) return;
        const firstIndex = firstIndexOf(error);
        if (firstIndex !== undefined) {
          this.#sink.missing(!this.#hasBegun);
          // If the nodes drop events faster than this feed can ask for the oldest one, it continues with the newest.
          this.#after = this.#hasAdvanced ? Math.max(0, firstIndex - 1) : undefined;
          this.#hasAdvanced = false;
          this.#lastAt = this.#clock.now();
          await sleep(this.#clock, pauseMs);
        } else await sleep(this.#clock, retryMs);
      }
    }
  }

  async #follow(signal: AbortSignal): Promise<void> {
    let count = 0;
    for await (const event of this.#provider.events({ after: this.#after, signal })) {
      this.#after = { index: event.index, place: event.place, clusterId: event.clusterId };
      this.#hasBegun = true;
      this.#hasAdvanced = true;
      this.#lastAt = this.#clock.now();
      if (event.time >= this.#begun.time) this.#isBehind = false;
      this.#sink.take(event);
      count += 1;
      if (count % burst === 0) await sleep(this.#clock, this.#isBehind ? shortPauseMs : pauseMs);
    }
  }
}
