import { invariant, violation } from './invariant.ts';
import type { Chain, ChainOf, Entry, EntryKind, LogIndex, Position, Term } from './types.ts';

/**
 * Limits of one batch. A batch always has at least one entry, so that an entry above the byte limit can be sent too.
 */
export interface BatchLimits {
  readonly entriesMax: number;
  readonly bytesMax: number;
}

/** The log in memory: all entries after `base`. The index and term of `base` itself remain known. */
export class Log {
  readonly #chainOf: ChainOf;
  /** The position just before the first entry. Its index never falls. */
  #base: Position;
  /**
   * After the first `#dead` elements: the entries from `#base.index + 1` to `#last.index`, without gaps. Their terms
   * never fall.
   */
  #entries: Entry[];
  /** How many compacted entries are still at the start of `#entries`. */
  #dead = 0;
  /** The last entry, or `#base` if there is none. Always `#last.index - #base.index === #entries.length - #dead`. */
  #last: Position;
  /** The sum of the payload bytes of the entries after `#base`. */
  #bytes = 0;

  /**
   * `entries` must be contiguous from `base.index + 1`, and their terms must never fall. The store has verified their
   * checksums.
   */
  constructor(chainOf: ChainOf, base: Position, entries: readonly Entry[]) {
    this.#chainOf = chainOf;
    this.#base = base;
    this.#last = base;
    this.#entries = [];
    for (const entry of entries) this.#push(entry);
  }

  /** The position just before the first entry. */
  get base(): Position {
    return this.#base;
  }

  /** The position of the last entry, or `base` if there is none. */
  get last(): Position {
    return this.#last;
  }

  /** Bytes of payload in memory. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Undefined at or before `base`, and after the last entry. */
  at(index: LogIndex): Entry | undefined {
    return index > this.#base.index ? this.#entries[this.#dead + index - this.#base.index - 1] : undefined;
  }

  /** Like `at`, but includes `base`. */
  positionAt(index: LogIndex): Position | undefined {
    return index === this.#base.index ? this.#base : this.at(index);
  }

  /** The term at `index`; undefined if that entry was compacted or does not exist yet. */
  termAt(index: LogIndex): Term | undefined {
    return this.positionAt(index)?.term;
  }

  /** Whether the log has an entry of `term` at `index`. False for compacted entries. */
  agreesAt(index: LogIndex, term: Term): boolean {
    return this.termAt(index) === term;
  }

  /** Creates and appends the next entry. Only a leader does this. */
  add(term: Term, kind: EntryKind, payload: Uint8Array): Entry {
    const index = this.#last.index + 1;
    const chain = this.#chainOf(this.#last.chain, { index, term, kind, payload });
    const entry: Entry = { index, term, kind, payload, chain };
    this.#push(entry);
    return entry;
  }

  /**
   * Appends an entry from the leader. The matching chain value proves that the whole prefix is equal to the leader's.
   */
  extend(entry: Entry): void {
    const chain: Chain = this.#chainOf(this.#last.chain, entry);
    if (chain !== entry.chain) {
      violation(
        `entry ${entry.index} of term ${entry.term} carries chain ${entry.chain}, the log before it gives ${chain}`,
      );
    }
    this.#push(entry);
  }

  /** Removes all entries from `index` on. `index` must be above `base`. */
  truncateFrom(index: LogIndex): void {
    invariant(index > this.#base.index, `truncation from ${index} reaches the base ${this.#base.index}`);
    while (this.#last.index >= index) {
      const entry = this.#entries.pop();
      if (entry === undefined) violation(`no entry at ${this.#last.index}`);
      this.#bytes -= entry.payload.length;
      const at = this.#entries.length - 1;
      this.#last = (at >= this.#dead ? this.#entries[at] : undefined) ?? this.#base;
    }
  }

  /** Removes all entries up to `index`, which must be in the log. That position becomes the new base. */
  compactTo(index: LogIndex): Position {
    const { term, chain } =
      this.positionAt(index) ?? violation(`compaction to ${index}, the log ends at ${this.#last.index}`);
    for (let each = this.#base.index + 1; each <= index; each++) this.#bytes -= this.at(each)?.payload.length ?? 0;
    this.#dead += index - this.#base.index;
    this.#base = { index, term, chain };
    if (this.#last.index === index) this.#last = this.#base;
    // The array is copied only when at least half of it is compacted, so on average each entry moves at most once.
    if (this.#dead * 2 >= this.#entries.length) {
      this.#entries = this.#entries.slice(this.#dead);
      this.#dead = 0;
    }
    return this.#base;
  }

  /** Removes all entries. The log then begins after `position`. */
  resetTo(position: Position): void {
    this.#entries = [];
    this.#dead = 0;
    this.#bytes = 0;
    this.#base = { index: position.index, term: position.term, chain: position.chain };
    this.#last = this.#base;
  }

  /** Entries from `first` to `last` inclusive. All of them must be in the log. */
  slice(first: LogIndex, last: LogIndex): readonly Entry[] {
    if (last < first) return [];
    const isInLog = first > this.#base.index && last <= this.#last.index;
    if (!isInLog) violation(`entries ${first} to ${last} are not all in the log`);
    const from = this.#dead + first - this.#base.index - 1;
    return this.#entries.slice(from, from + last - first + 1);
  }

  /** Contiguous entries from `first` within the limits. Empty only if the log ends before `first`. */
  batch(first: LogIndex, limits: BatchLimits): readonly Entry[] {
    const end = Math.min(this.#last.index, first + limits.entriesMax - 1);
    let last = first - 1;
    let bytes = 0;
    while (last < end) {
      bytes += this.at(last + 1)?.payload.length ?? 0;
      if (bytes > limits.bytesMax && last >= first) break;
      last += 1;
    }
    return this.slice(first, last);
  }

  /**
   * The largest index up to `index` whose term is at most `term`: the last position where two logs may agree. Returns
   * `base.index - 1` if even the base has a later term.
   */
  lastAtMost(index: LogIndex, term: Term): LogIndex {
    let low = this.#base.index - 1;
    let high = Math.min(index, this.#last.index);
    // Terms never fall along the log, so a binary search works.
    while (low < high) {
      const middle = high - Math.floor((high - low) / 2);
      if ((this.termAt(middle) ?? Number.POSITIVE_INFINITY) <= term) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #push(entry: Entry): void {
    if (entry.index !== this.#last.index + 1) violation(`entry ${entry.index} does not follow ${this.#last.index}`);
    if (entry.term < this.#last.term)
      violation(`entry ${entry.index} is of term ${entry.term}, after ${this.#last.term}`);
    this.#entries.push(entry);
    this.#last = entry;
    this.#bytes += entry.payload.length;
  }
}
