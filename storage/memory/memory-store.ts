import type { LogWrite, Restored, SnapshotHead } from '../../raft/index.ts';
import { assertContract, corrupt, StorageError } from '../errors.ts';
import { emptyLog, type LogBounds, planWrite } from '../format/log-plan.ts';
import type {
  Callback,
  Checkpoint,
  Genesis,
  Identity,
  Opened,
  RowConsumer,
  RowReader,
  SnapshotReader,
  SnapshotReceiver,
  SoundDataVerdict,
  Store,
  TimeMark,
} from '../store.ts';
import {
  changedRows,
  type MemoryChange,
  type MemoryDisk,
  type MemoryImage,
  type MemoryLog,
  type MemoryTable,
  type MemoryWriteKind,
} from './memory-disk.ts';
import { MemoryRowReader, MemorySnapshotReader, MemorySnapshotReceiver } from './memory-rows.ts';

export interface MemoryStoreOptions {
  readonly nodeId: string;
  /** Used for a blank disk. Otherwise the disk keeps its own incarnation. */
  readonly incarnation: string;
  /** As for a `LevelDbStore`. */
  readonly levelMax?: number;
  /**
   * Decides when a write of about `bytes` becomes durable by calling `run`, exactly once and in any order. By default
   * it is called at once, so that `done` is called before `write` returns.
   */
  readonly schedule?: (bytes: number, run: () => void) => void;
}

/** Stores data only in its `MemoryDisk`. For simulations, tests and nodes that need no persistence. */
export class MemoryStore implements Store {
  readonly #disk: MemoryDisk;
  readonly #nodeId: string;
  readonly #incarnation: string;
  readonly #levelMax: number;
  readonly #schedule: (bytes: number, run: () => void) => void;
  #underway = new Set<MemoryWriteKind>();
  #receiver: MemorySnapshotReceiver | undefined;
  #failure: Error | undefined;
  #closing: Callback | undefined;

  constructor(disk: MemoryDisk, options: MemoryStoreOptions) {
    this.#disk = disk;
    this.#nodeId = options.nodeId;
    this.#incarnation = options.incarnation;
    this.#levelMax = options.levelMax ?? 1;
    this.#schedule = options.schedule ?? ((_, run) => run());
  }

  open(take: RowConsumer, done: Callback<Opened>): void {
    const refusal = this.#refusal();
    if (refusal !== undefined) {
      done({ ok: false, error: refusal });
      return;
    }
    const { identity } = this.#disk.image;
    const before = identity ?? { clusterId: undefined, nodeId: this.#nodeId, incarnation: this.#incarnation, run: 0 };
    const raised: Identity = { ...before, run: before.run + 1 };
    this.#submit(
      { kind: 'open', bytes: 64, change: (image) => ({ ...image, identity: raised }) },
      () => this.#found(raised, take),
      done,
    );
  }

  form(genesis: Genesis, done: Callback<{ readonly identity: Identity; readonly restored: Restored }>): void {
    const { identity } = this.#disk.image;
    assertContract(identity !== undefined && identity.clusterId === undefined, 'form on a node that is not blank');
    const formed: Identity = { ...identity, clusterId: genesis.clusterId };
    const checkpoint = { position: emptyLog.base, configuration: { index: 0, configuration: genesis.configuration } };
    const hardState = { term: 0, votedFor: undefined };
    const restored: Restored = { hardState, checkpoint, base: emptyLog.base, entries: [] };
    const change = (image: MemoryImage): MemoryImage => ({
      ...image,
      identity: formed,
      log: { hardState, base: emptyLog.base, entries: [] },
      table: { head: checkpoint, rows: new Map() },
      watermark: { hardState, index: 0 },
    });
    this.#submit({ kind: 'form', bytes: 256, change }, () => ({ identity: formed, restored }), done);
  }

  write(write: LogWrite, done: Callback): void {
    if (!this.#answers(done)) return;
    const { log, table } = this.#disk.image;
    assertContract(log !== undefined && table !== undefined, 'write before the node is a member');
    assertContract(!this.#underway.has('write'), 'a write while another is under way');
    const plan = planWrite(boundsOf(log), write, table.head.position.index);
    const installed = write.install === undefined ? undefined : this.#receiver?.finished;
    if (write.install !== undefined) {
      const { index } = write.install.snapshot.position;
      assertContract(
        installed?.head.position.index === index,
        `installation of a snapshot at ${index} that is not there`,
      );
    }
    // The received table is being installed, so a new receiver must not abort it.
    if (installed !== undefined) this.#receiver = undefined;
    const hardState = write.hardState ?? log.hardState;
    const keptFrom = plan.base.index - log.base.index;
    const keptTo = Math.max(keptFrom, plan.staleFrom - log.base.index - 1);
    const change = (image: MemoryImage): MemoryImage => ({
      ...image,
      log: { hardState, base: plan.base, entries: log.entries.slice(keptFrom, keptTo).concat(write.entries) },
      table: installed ?? image.table,
      watermark: { hardState, index: plan.lastIndex },
    });
    const bytes = write.entries.reduce((sum, entry) => sum + entry.payload.length + 64, 64);
    this.#submit({ kind: 'write', bytes, change }, () => undefined, done);
  }

  checkpoint(checkpoint: Checkpoint, done: Callback): void {
    if (!this.#answers(done)) return;
    const { table } = this.#disk.image;
    assertContract(table !== undefined, 'checkpoint before the node is a member');
    assertContract(!this.#underway.has('checkpoint'), 'a checkpoint while another is under way');
    assertContract(checkpoint.head.position.index >= table.head.position.index, 'a checkpoint behind the newest one');
    const bytes = checkpoint.rows.reduce((sum, row) => sum + row.key.length + (row.value?.length ?? 0) + 16, 64);
    const change = (image: MemoryImage): MemoryImage =>
      // If a snapshot was installed in the meantime, it is newer than this checkpoint.
      image.table !== table
        ? image
        : { ...image, table: { head: checkpoint.head, rows: changedRows(table.rows, checkpoint.rows) } };
    this.#submit({ kind: 'checkpoint', bytes, change }, () => undefined, done);
  }

  raiseLevel(level: number, done: Callback): void {
    if (!this.#answers(done)) return;
    const { identity, table } = this.#disk.image;
    assertContract(identity !== undefined && table !== undefined, 'raiseLevel before the node is a member');
    assertContract(!this.#underway.has('level'), 'a raiseLevel while another is under way');
    assertContract(level > (identity.level ?? 1), `a level ${level} that is not above the present one`);
    const change = (image: MemoryImage): MemoryImage => ({ ...image, identity: { ...identity, level } });
    this.#submit({ kind: 'level', bytes: 64, change }, () => undefined, done);
  }

  readSnapshot(): SnapshotReader {
    return new MemorySnapshotReader(this.#table());
  }

  receiveSnapshot(head: SnapshotHead): SnapshotReceiver {
    this.#table();
    this.#receiver?.abort();
    this.#receiver = new MemorySnapshotReceiver(head);
    return this.#receiver;
  }

  rows(): RowReader {
    return new MemoryRowReader(this.#table().rows);
  }

  get timeMark(): TimeMark | undefined {
    return this.#disk.timeMark;
  }

  writeTimeMark(mark: TimeMark): void {
    if (this.#failure === undefined) this.#disk.timeMark = mark;
  }

  bytesFree(): number | undefined {
    return this.#disk.bytesFree;
  }

  confirmDirectory(done: Callback<boolean>): void {
    if (!this.#answers(done)) return;
    this.#submit({ kind: 'confirmation', bytes: 64, change: (image) => image }, () => !this.#failure, done);
  }

  quarantine({ reason }: SoundDataVerdict, done: Callback): void {
    if (!this.#answers(done)) return;
    this.#failure = corrupt(reason);
    const change = (image: MemoryImage): MemoryImage => ({ ...image, damage: reason });
    this.#submit({ kind: 'quarantine', bytes: 256, change }, () => undefined, done);
  }

  close(done: Callback): void {
    this.#failure ??= new StorageError('CLOSED', 'this store is closed');
    if (!this.#disk.isOwnedBy(this)) this.#underway.clear();
    this.#closing = done;
    this.#leaveWhenIdle();
  }

  /** Opens the disk for this store, or returns the reason why that is impossible. */
  #refusal(): StorageError | undefined {
    const { identity } = this.#disk.image;
    if (identity !== undefined && identity.nodeId !== this.#nodeId) {
      return new StorageError('WRONG_NODE', `this disk belongs to node ${identity.nodeId}, not to ${this.#nodeId}`);
    }
    if (identity?.level !== undefined && identity.level > this.#levelMax) {
      const found = `this disk has data of feature level ${identity.level}; this version knows up to ${this.#levelMax}`;
      return new StorageError('NEWER_FORMAT', found);
    }
    if (this.#disk.take(this)) return undefined;
    return new StorageError('DATA_DIR_IN_USE', 'this disk is in use by another store');
  }

  #table(): MemoryTable {
    if (this.#failure !== undefined) throw this.#failure;
    const { table } = this.#disk.image;
    assertContract(table !== undefined, 'the table is asked for before the node is a member');
    return table;
  }

  /**
   * Returns false if the call must not continue: it was answered with the earlier error, or the power is off and there
   * is no answer.
   */
  #answers(done: Callback<never>): boolean {
    if (this.#failure !== undefined) done({ ok: false, error: this.#failure });
    return this.#failure === undefined && this.#disk.isOwnedBy(this);
  }

  #found(identity: Identity, take: RowConsumer): Opened {
    const { log, table, watermark, damage } = this.#disk.image;
    const quarantined = (reason: string): Opened => {
      this.#failure ??= corrupt(reason);
      return { kind: 'quarantined', identity, reason };
    };
    if (damage !== undefined) return quarantined(damage);
    if (identity.clusterId === undefined) return { kind: 'blank', identity };
    if (log === undefined || table === undefined || watermark === undefined) return quarantined('the log is gone');
    const last = log.base.index + log.entries.length;
    if (last < watermark.index) {
      return quarantined(`the log ends at ${last} but had reached ${watermark.index}: it was rolled back or cut`);
    }
    if (log.hardState.term < watermark.hardState.term) {
      return quarantined(`the log is of term ${log.hardState.term}, this node was in ${watermark.hardState.term}`);
    }
    const restored = { hardState: log.hardState, checkpoint: table.head, base: log.base, entries: log.entries };
    new MemoryRowReader(table.rows).takeAll(take);
    return { kind: 'member', identity, restored };
  }

  #submit<T>(write: MemoryChange, value: () => T, done: Callback<T>): void {
    this.#underway.add(write.kind);
    const complete = this.#disk.submit(write);
    this.#schedule(write.bytes, () => {
      // The power was cut in the meantime, so there is no callback.
      if (!this.#disk.isOwnedBy(this)) return;
      const error = complete();
      this.#underway.delete(write.kind);
      this.#failure ??= error;
      done(error === undefined ? { ok: true, value: value() } : { ok: false, error });
      this.#leaveWhenIdle();
    });
  }

  #leaveWhenIdle(): void {
    if (this.#closing === undefined || this.#underway.size > 0) return;
    const done = this.#closing;
    this.#closing = undefined;
    this.#disk.leave(this);
    done({ ok: true, value: undefined });
  }
}

const boundsOf = (log: MemoryLog): LogBounds => ({
  base: log.base,
  last: log.entries.at(-1) ?? log.base,
});
