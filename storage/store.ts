import type { Configuration, LogWrite, Restored, SnapshotHead } from '../raft/index.ts';

/**
 * Called exactly once. After a failed write, the data may or may not be on disk, so the store must not be used any
 * further.
 */
export type Callback<T = void> = (outcome: Outcome<T>) => void;

export type Outcome<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: Error };

/** The identity of a data directory. */
export interface Identity {
  /** Undefined while the node is blank, which means that it has never belonged to a cluster. */
  readonly clusterId: string | undefined;
  readonly nodeId: string;
  /** 128 random bits in hex, created once per data directory. */
  readonly incarnation: string;
  /** Incremented and synced at each open. The first run is 1. */
  readonly run: number;
  /**
   * The feature level of the data. Versions that do not know the level refuse to open the directory, and leave it as it
   * is. Undefined for the first level.
   */
  readonly level?: number | undefined;
  /** Set if the log is in segment files and not in LevelDB. */
  readonly log?: 'segments' | undefined;
}

/** A change of one stored row of the lock table; opaque to the store. A value of `undefined` deletes the row. */
export interface RowChange {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
}

export interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** The rows that changed since the last checkpoint, as of `head.position`. A checkpoint is atomic. */
export interface Checkpoint {
  readonly head: SnapshotHead;
  readonly rows: readonly RowChange[];
}

/** Reads all rows of a table in key order, in batches. */
export interface RowReader {
  /** The next rows, or `undefined` after the last. Calls must not overlap. */
  next(done: Callback<readonly Row[] | undefined>): void;
  /** Releases the resources of the reader. Also required after the last batch or an error. */
  close(): void;
}

/** The initial data of a node that becomes a member. */
export interface Genesis {
  readonly clusterId: string;
  /** Has no voters if the node joins an existing cluster. */
  readonly configuration: Configuration;
}

/** Receives rows of a table in key order while they are read. Must not throw. */
export type RowConsumer = (rows: readonly Row[]) => void;

/** The result of `open`. */
export type Opened =
  | { readonly kind: 'blank'; readonly identity: Identity }
  | { readonly kind: 'member'; readonly identity: Identity; readonly restored: Restored }
  /** The data is damaged, lost or older than expected. This node must not vote, acknowledge or answer. */
  | { readonly kind: 'quarantined'; readonly identity: Identity; readonly reason: string };

/** When a node had applied its log up to one entry, by the boot clock of its machine. */
export interface TimeMark {
  /** Names the boot and the time namespace. */
  readonly clockId: string;
  readonly sinceBootMs: number;
  /** The entry. */
  readonly index: number;
  readonly chain: number;
  /** At least so long before, the last start or extension of a time limit up to that entry was applied. */
  readonly changeAgeMs: number;
  /** The same for the last time record. */
  readonly recordAgeMs: number;
}

/** A part of a snapshot: rows in key order with a checksum. Opaque outside the store. */
export type Chunk = Uint8Array;

/** Reads the table as of one checkpoint. Later writes have no effect on it. */
export interface SnapshotReader {
  readonly head: SnapshotHead;
  /** The total of the chunks returned so far. It is complete when `next` has returned `undefined`. */
  readonly total: SnapshotTotal;
  /**
   * The next chunk of at most `bytesMax`, unless a single row is larger; `undefined` after the last. Calls must not
   * overlap.
   */
  next(bytesMax: number, done: Callback<Chunk | undefined>): void;
  close(): void;
}

/** Builds a new table beside the current one. */
export interface SnapshotReceiver {
  readonly head: SnapshotHead;
  /**
   * Adds the next chunk. Each chunk must be added once and in order. A damaged chunk is an error and leaves the current
   * table unchanged.
   */
  put(chunk: Chunk, done: Callback): void;
  /**
   * Ends the transfer: compares count and checksum with those of the sender, and syncs the table. Only then can it be
   * installed.
   */
  finish(total: SnapshotTotal, done: Callback): void;
  /** Deletes the received data, unless it was installed. */
  abort(): void;
}

/** The count and checksum of all chunks, which the sender transmits with the last one. */
export interface SnapshotTotal {
  readonly chunks: number;
  readonly checksum: number;
}

/** `outlived`: another process has gone on as the member. `copy`: that process answered when this one started. */
export interface SoundDataVerdict {
  readonly kind: 'outlived' | 'copy';
  readonly reason: string;
}

/**
 * Stores the log and the lock table of one node. Only one `write` and one `checkpoint` may be in progress, but the two
 * may overlap. After an error of either, the store refuses all calls except `close`.
 */
export interface Store {
  /**
   * Locks the directory for this process, verifies all data and increments the run. It never repairs data. `take`
   * receives the rows of the table while they are verified. They are valid only if `done` then reports `member`,
   * because a missing row is detected only at the end.
   */
  open(take: RowConsumer, done: Callback<Opened>): void;
  /**
   * Durably makes a blank node a member, with an empty table. The result is the same as after `open` with the kind
   * `member`.
   */
  form(genesis: Genesis, done: Callback<{ readonly identity: Identity; readonly restored: Restored }>): void;
  /**
   * The write and the watermark are durable when `done` reports success. With `write.install`, the finished snapshot
   * becomes the current table.
   */
  write(write: LogWrite, done: Callback): void;
  /** The checkpoint is durable when `done` reports success. The log must already be durable up to `head.position`. */
  checkpoint(checkpoint: Checkpoint, done: Callback): void;
  /**
   * Durably records the feature level of the data, which must be higher than before. Call it before the first row of
   * this level is written, and before a snapshot with such rows is installed. Only one call may be in progress.
   */
  raiseLevel(level: number, done: Callback): void;
  /** Reads the newest durable checkpoint. */
  readSnapshot(): SnapshotReader;
  /** Only one snapshot can be received at a time. A new one aborts the previous one. */
  receiveSnapshot(head: SnapshotHead): SnapshotReceiver;
  /** Reads all rows of the current table, to rebuild the state machine after a snapshot was installed. */
  rows(): RowReader;
  /** What `open` has found of the marks that were written with these data. It may be any of them, or none. */
  readonly timeMark?: TimeMark | undefined;
  /** Stores a mark in the background, without a sync. It may be lost, and that is no failure of the store. */
  writeTimeMark?(mark: TimeMark): void;
  /** Free bytes for the files of this store; undefined if unknown. */
  bytesFree(): number | undefined;
  /** How many more files fit, measured along with `bytesFree`; undefined if unknown. Only for stores with files. */
  inodesFree?(): number | undefined;
  /**
   * Call it once, after `open`. If the directory is gone or replaced before `close`, the store fails and calls `lost`.
   * Only for stores with files.
   */
  watchDirectory?(lost: (error: Error) => void): void;
  /**
   * Makes a synced write that begins after this call and changes no data. Then tells whether the directory is still the one
   * that was opened. If so, no other process can have opened it before this call.
   */
  confirmDirectory(done: Callback<boolean>): void;
  /**
   * Marks sound data as unusable because of another process of the member: every later `open` reports a quarantine with
   * the reason. Durable when `done` reports success. From the call on, the store refuses everything except `close`.
   */
  quarantine(verdict: SoundDataVerdict, done: Callback): void;
  close(done: Callback): void;
}
