import type { Entry, HardState, LogIndex, Position, SnapshotHead } from '../../raft/index.ts';
import type { Identity, Row, RowChange, TimeMark } from '../store.ts';

/** Rows by key. The key is a latin1 string, so that it sorts in byte order. */
export type MemoryRows = ReadonlyMap<string, Row>;

/** The durable content of a memory disk. Entries and rows are immutable, so a shallow copy is sufficient. */
export interface MemoryImage {
  readonly identity: Identity | undefined;
  readonly log: MemoryLog | undefined;
  readonly table: MemoryTable | undefined;
  /** The recorded progress of the log. It is separate from the log, like the watermark file. */
  readonly watermark: { readonly hardState: HardState; readonly index: LogIndex } | undefined;
  /** If set, a node that opens the disk is quarantined for this reason. */
  readonly damage: string | undefined;
}

export interface MemoryLog {
  readonly hardState: HardState;
  readonly base: Position;
  readonly entries: readonly Entry[];
}

export interface MemoryTable {
  readonly head: SnapshotHead;
  readonly rows: MemoryRows;
}

export type MemoryWriteKind = 'open' | 'form' | 'write' | 'checkpoint' | 'level' | 'confirmation' | 'quarantine';

/** A write that is not yet durable. */
export interface MemoryWrite {
  readonly kind: MemoryWriteKind;
  readonly bytes: number;
}

/**
 * How the next write of a kind fails. With `reachesDisk`, its data is present after a restart although the write
 * failed.
 */
export interface MemoryFault {
  readonly kind: 'write' | 'checkpoint';
  readonly error: Error;
  readonly reachesDisk: boolean;
}

/** A pending write and its effect on the durable image. */
export interface MemoryChange extends MemoryWrite {
  readonly change: (image: MemoryImage) => MemoryImage;
}

const blank: MemoryImage = {
  identity: undefined,
  log: undefined,
  table: undefined,
  watermark: undefined,
  damage: undefined,
};

/**
 * The disk of a `MemoryStore`, which outlives its process. It consists of the durable image and the pending writes,
 * which a power loss may or may not preserve. All faults are set by the caller; nothing is random.
 */
export class MemoryDisk {
  /** The result of `Store.bytesFree`. */
  bytesFree: number | undefined = undefined;
  /** Not part of the image, because it is never synced. */
  timeMark: TimeMark | undefined = undefined;
  #image: MemoryImage = blank;
  #pending: MemoryChange[] = [];
  #faults: MemoryFault[] = [];
  #owner: object | undefined;

  /** What a process that opens the disk at this moment finds. Later writes do not change this value. */
  get image(): MemoryImage {
    return this.#image;
  }

  /** Pending writes, oldest first. */
  get pending(): readonly MemoryWrite[] {
    return this.#pending;
  }

  /**
   * Simulates a power loss: the store on this disk stops and makes no more callbacks. `keepPending` selects the pending
   * writes that are durable nevertheless: the oldest ones by number, or any by function. The log and the table are
   * separate files, so a later checkpoint may survive although an earlier log write is lost.
   */
  powerOff(keepPending: number | ((write: MemoryWrite, place: number) => boolean) = 0): void {
    const keeps =
      typeof keepPending === 'number' ? (_: MemoryWrite, place: number) => place < keepPending : keepPending;
    const kept = this.#pending.filter(keeps);
    this.#pending = [];
    this.#owner = undefined;
    for (const write of kept) this.#image = write.change(this.#image);
  }

  /** The next write of `fault.kind` fails in this way. Several faults are queued. */
  failNext(fault: MemoryFault): void {
    this.#faults.push(fault);
  }

  /** Cancels all faults that have not occurred yet. */
  mend(): void {
    this.#faults = [];
  }

  /** Simulates a power loss and a new disk without any data or identity. */
  wipe(): void {
    this.powerOff();
    this.#image = blank;
  }

  /**
   * Simulates a power loss that removes the log and the table but not the identity. Such a node is neither blank nor a
   * valid member.
   */
  loseLog(): void {
    this.powerOff();
    this.#image = { ...this.#image, log: undefined, table: undefined };
  }

  /** Simulates a power loss and resets the log and table to `image`. The identity and the watermark stay newer. */
  rollBackLog(image: MemoryImage): void {
    this.powerOff();
    this.#image = { ...this.#image, log: image.log, table: image.table };
  }

  /**
   * Simulates a power loss and resets the whole disk to `image`, like a restored backup. A store cannot detect this by
   * itself.
   */
  restore(image: MemoryImage): void {
    this.powerOff();
    this.#image = image;
  }

  /** Simulates a power loss and a damaged checksum: a node that opens the disk is quarantined. */
  damage(reason: string): void {
    this.powerOff();
    this.#image = { ...this.#image, damage: reason };
  }

  /** Opens the disk for `owner`. Returns false if another store uses it. */
  take(owner: object): boolean {
    if (this.#owner !== undefined && this.#owner !== owner) return false;
    this.#owner = owner;
    return true;
  }

  /** True until the power is cut or `owner` releases the disk. */
  isOwnedBy(owner: object): boolean {
    return this.#owner === owner;
  }

  /** Releases the disk for the next store. */
  leave(owner: object): void {
    if (this.#owner === owner) this.#owner = undefined;
  }

  /**
   * Submits a write. Calling the returned function completes it: the write becomes durable, or the function returns its
   * error.
   */
  submit(write: MemoryChange): () => Error | undefined {
    this.#pending.push(write);
    return () => {
      const place = this.#pending.indexOf(write);
      if (place < 0) return undefined;
      this.#pending.splice(place, 1);
      const faulty = this.#faults.findIndex((fault) => fault.kind === write.kind);
      const fault = faulty < 0 ? undefined : this.#faults.splice(faulty, 1)[0];
      if (fault === undefined || fault.reachesDisk) this.#image = write.change(this.#image);
      return fault?.error;
    };
  }
}

export const rowName = (key: Uint8Array): string =>
  Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString('latin1');

/** A copy of `rows` with the changes applied. */
export function changedRows(rows: MemoryRows, changes: readonly RowChange[]): MemoryRows {
  const changed = new Map(rows);
  for (const { key, value } of changes) {
    if (value === undefined) changed.delete(rowName(key));
    else changed.set(rowName(key), { key, value });
  }
  return changed;
}

/** All rows in key order. */
export const rowsInOrder = (rows: MemoryRows): readonly Row[] =>
  [...rows].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)).map(([, row]) => row);
