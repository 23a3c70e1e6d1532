import {
  type ClusterEvent,
  defaultPageLimits,
  type EventBody,
  type EventPosition,
  type EventsAnswer,
  isBefore,
  laterOf,
  wholeEntry,
} from '../../gateway/index.ts';
import { EventColumns } from './event-columns.ts';

export interface EventBufferLimits {
  /** The most events that are kept. */
  readonly eventsMax: number;
  /** The most bytes that they take, approximately. */
  readonly bytesMax: number;
}

/** The longest page has about this many bytes. That is over 2,000 events with short names. */
const longPageBytes = 256 * 1024;

/** The initial size of the ring. It doubles when full, so that a quiet cluster uses little memory. */
const slotsMin = 256;

/**
 * The newest events of the log, in a ring. Every node records them all the time, because a reader whose node fails
 * continues at another one. So recording must be cheap: it fills a slot and allocates nothing that stays.
 */
export class EventBuffer {
  readonly #limits: EventBufferLimits;
  #columns: EventColumns = new EventColumns(slotsMin);
  /** Sequence numbers of the oldest event that is kept, and of the next one to be added. */
  #oldest = 0;
  #next = 0;
  #bytes = 0;
  /** The position of the next event. */
  #index: number;
  #place = 0;
  /** Events up to this position are not available. */
  #lostIndex: number;
  #lostPlace: number = wholeEntry;
  /** All events of the entries up to this index have been added. */
  #wholeIndex: number;
  readonly #listeners = new Set<() => void>();

  /** `index`: the last entry whose events are not recorded here. */
  constructor(index: number, limits: EventBufferLimits) {
    this.#limits = limits;
    this.#lostIndex = index;
    this.#wholeIndex = index;
    this.#index = index;
  }

  /** The position of the newest event, or the end of the last applied entry if that is later. */
  get head(): EventPosition {
    const whole = { index: this.#wholeIndex, place: wholeEntry };
    return this.#next === this.#oldest ? whole : laterOf(whole, this.#positionOf(this.#next - 1));
  }

  /** Events that are added after this belong to the entry `index`. Entries come in order. */
  enter(index: number): void {
    if (index === this.#index) return;
    this.#index = index;
    this.#place = 0;
  }

  /** `time`: in milliseconds. */
  add(event: EventBody, time: number): void {
    const { eventsMax, bytesMax } = this.#limits;
    if (this.#next - this.#oldest >= eventsMax) this.#dropOldest();
    if (this.#next - this.#oldest === this.#columns.count)
      this.#columns = this.#columns.grown(this.#oldest, this.#next);
    this.#columns.put(this.#next, event, { index: this.#index, place: this.#place, time });
    this.#bytes += this.#columns.bytesAt(this.#next);
    this.#next += 1;
    this.#place += 1;
    while (this.#bytes > bytesMax) this.#dropOldest();
  }

  /** All events of the entries up to `index` have been added. Tells the listeners. */
  reached(index: number): void {
    this.#wholeIndex = index;
    if (this.#listeners.size === 0) return;
    for (const listener of [...this.#listeners]) listener();
  }

  /** A snapshot replaced all entries up to `index`, so their events are not available at this node. */
  skipTo(index: number): void {
    while (this.#oldest < this.#next) this.#dropOldest();
    this.#lostIndex = index;
    this.#lostPlace = wholeEntry;
    this.reached(index);
  }

  /** Calls `listener` whenever there may be more events. The returned function removes it. */
  whenMore(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => {
      this.#listeners.delete(listener);
    };
  }

  /**
   * The events after a position, at most one page. If some of them have been dropped, the answer says from where on
   * events are available. A position ahead of this node has no events after it.
   */
  read(after: EventPosition, prefix: string, pageBytes = 0, pageEvents: number = defaultPageLimits.events): EventsAnswer {
    const lostUpTo = { index: this.#lostIndex, place: this.#lostPlace };
    if (isBefore(after, lostUpTo)) return { firstIndex: lostUpTo.index + 1 };
    const events: ClusterEvent[] = [];
    let at = this.#firstBehind(after);
    let bytesLeft = Math.min(pageBytes, longPageBytes);
    for (; at < this.#next && (events.length < pageEvents || bytesLeft > 0); at += 1) {
      const event = this.#columns.matches(at, prefix) ? this.#columns.eventAt(at) : undefined;
      if (event === undefined) continue;
      events.push(event);
      bytesLeft -= this.#columns.bytesAt(at);
    }
    // If this node lags behind the reader, the reader keeps its own position, or it would get events twice.
    return { events, next: at === this.#next ? laterOf(after, this.head) : this.#positionOf(at - 1) };
  }

  /** A binary search: positions rise with the sequence numbers. */
  #firstBehind(after: EventPosition): number {
    let [low, high] = [this.#oldest, this.#next];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (isBefore(after, this.#positionOf(middle))) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  #positionOf(at: number): EventPosition {
    return { index: this.#columns.indexAt(at), place: this.#columns.placeAt(at) };
  }

  #dropOldest(): void {
    this.#lostIndex = this.#columns.indexAt(this.#oldest);
    this.#lostPlace = this.#columns.placeAt(this.#oldest);
    this.#bytes -= this.#columns.bytesAt(this.#oldest);
    this.#columns.clear(this.#oldest);
    this.#oldest += 1;
  }
}
