import { violation } from './invariant.ts';
import type { Log } from './log.ts';
import type { LogWrite, SnapshotInstall } from './log-write.ts';
import type { HardState, LogIndex, Position, Term } from './types.ts';

/** A write that is not yet durable. */
interface Pending {
  readonly id: number;
  /** When this write is durable, the log in memory is durable up to this index. Truncation lowers it. */
  upTo: LogIndex;
}

/** Tracks which changes were given to the disk and which are durable, and so which write a message must wait for. */
export class DurabilityTracker {
  /** The id of the write that is being collected. Each write that `take` returns raises it by one. */
  #nextId = 1;
  /** All writes up to this id are durable; 0 before the first. It never falls, and is below `#nextId`. */
  #durableId = 0;
  /** The writes between `#durableId` and `#nextId`, oldest first. `upTo` never falls from one to the next. */
  #pending: Pending[] = [];
  /**
   * The log in memory is on disk, unchanged, up to this index. It falls only when entries are removed from the end of
   * the log, by a truncation or a snapshot.
   *
   * Always `#durableIndex <= #writtenIndex <= log.last.index`.
   */
  #durableIndex: LogIndex;
  /**
   * The next write has the entries after this index. Earlier writes, or `#install`, cover those up to it. Truncation
   * lowers it.
   */
  #writtenIndex: LogIndex;
  /**
   * The write with the newest term and vote; 0 if they have not changed since the start. It equals `#nextId` exactly
   * while `#hardState` is set.
   */
  #hardStateId = 0;
  /** The newest term and vote, if no write has them yet. `take` clears it, like the three fields below. */
  #hardState: HardState | undefined;
  /** The newest snapshot that was installed, if no write has it yet. */
  #install: SnapshotInstall | undefined;
  /** The new base of the log after a compaction, if no write has it yet. A later snapshot clears it. */
  #base: Position | undefined;
  /** The next write must remove the stored entries from this index on. If it is set, it is `#writtenIndex + 1`. */
  #truncateFrom: LogIndex | undefined;

  constructor(lastIndex: LogIndex) {
    this.#durableIndex = lastIndex;
    this.#writtenIndex = lastIndex;
  }

  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }

  /** Whether the current term and vote are on disk. */
  get hardStateIsDurable(): boolean {
    return this.#hardStateId <= this.#durableId;
  }

  /** The id of the next write. */
  get nextId(): number {
    return this.#nextId;
  }

  hardStateChanged(term: Term, votedFor: HardState['votedFor']): void {
    this.#hardState = { term, votedFor };
    this.#hardStateId = this.#nextId;
  }

  /**
   * Entries from `index` on were removed. Pending writes that contain them prove nothing about the entries that replace
   * them.
   */
  truncated(index: LogIndex): void {
    if (index <= this.#writtenIndex) {
      this.#truncateFrom = Math.min(this.#truncateFrom ?? index, index);
      this.#writtenIndex = index - 1;
    }
    this.#cap(index - 1);
  }

  compacted(base: Position): void {
    this.#base = base;
  }

  /**
   * A snapshot replaced the log up to its position. `committed` is the previous commit index: if the rest of the log
   * was dropped, only entries up to it still count as durable.
   */
  installed(installation: SnapshotInstall, committed: LogIndex): void {
    const { index } = installation.snapshot.position;
    // Entries after the snapshot that no write contains yet are not in the store, so it has no suffix to keep. The next
    // write contains them.
    const keepsSuffix = installation.keepsSuffix && index <= this.#writtenIndex;
    this.#install = { ...installation, keepsSuffix };
    this.#base = undefined;
    if (keepsSuffix) {
      if (this.#truncateFrom !== undefined) this.#truncateFrom = Math.max(this.#truncateFrom, index + 1);
    } else {
      this.#truncateFrom = undefined;
      if (!installation.keepsSuffix) this.#cap(committed);
      this.#writtenIndex = index;
    }
  }

  /** The write after which the term, the vote and the log up to `match` are durable; 0 if they already are. */
  writeFor(match: LogIndex): number {
    const ballot = this.hardStateIsDurable ? 0 : this.#hardStateId;
    return match <= this.#durableIndex ? ballot : Math.max(ballot, this.#writeCovering(match));
  }

  /** All changes since the last call as one write; undefined if there are none. */
  take(log: Log): { readonly id: number; readonly write: LogWrite } | undefined {
    const { index: lastIndex } = log.last;
    const clean = this.#hardState === undefined && this.#install === undefined && this.#base === undefined;
    if (clean && this.#truncateFrom === undefined && lastIndex <= this.#writtenIndex) return undefined;
    const write: LogWrite = {
      hardState: this.#hardState,
      install: this.#install,
      base: this.#base,
      truncateFrom: this.#truncateFrom,
      entries: log.slice(this.#writtenIndex + 1, lastIndex),
    };
    const id = this.#nextId++;
    this.#pending.push({ id, upTo: lastIndex });
    this.#writtenIndex = lastIndex;
    this.#hardState = undefined;
    this.#install = undefined;
    this.#base = undefined;
    this.#truncateFrom = undefined;
    return { id, write };
  }

  /** Writes up to `id` are durable. Returns false if that was known: completions may repeat and arrive out of order. */
  completed(id: number): boolean {
    if (!(id < this.#nextId)) violation(`write ${id} is durable, but ${this.#nextId - 1} is the last one asked for`);
    if (id <= this.#durableId) return false;
    this.#durableId = id;
    let done = 0;
    for (const pending of this.#pending) {
      if (pending.id > id) break;
      this.#durableIndex = Math.max(this.#durableIndex, pending.upTo);
      done += 1;
    }
    this.#pending.splice(0, done);
    return true;
  }

  #cap(index: LogIndex): void {
    this.#durableIndex = Math.min(this.#durableIndex, index);
    for (const pending of this.#pending) pending.upTo = Math.min(pending.upTo, index);
  }

  #writeCovering(match: LogIndex): number {
    // `upTo` never falls from an older write to a newer one. Most callers need the newest write, so the search starts
    // there.
    let covering = this.#nextId;
    for (let at = this.#pending.length - 1; at >= 0; at--) {
      const pending = this.#pending[at];
      if (pending === undefined || pending.upTo < match) break;
      covering = pending.id;
    }
    return covering;
  }
}
