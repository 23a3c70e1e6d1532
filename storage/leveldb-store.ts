import { randomBytes } from 'node:crypto';
import type { ChainOf, LogWrite, Restored, SnapshotHead } from '../raft/index.ts';
import { type After, afterByTimer } from './after.ts';
import { removeDatabase } from './busy-files.ts';
import { closeAll, toCallback } from './callbacks.ts';
import type { DirectoryLock } from './directory/directory-lock.ts';
import { DirectoryWatch } from './directory/directory-watch.ts';
import { DiskSpace, unitByDf } from './directory/disk-space.ts';
import { writeIdentity } from './directory/identity.ts';
import { KnownFiles } from './directory/known-files.ts';
import { type Layout, layoutOf } from './directory/layout.ts';
import { writeVerdict } from './directory/quarantine.ts';
import { StallWatch } from './directory/stall-watch.ts';
import { assertContract, StorageError } from './errors.ts';
import type { Files } from './files/files.ts';
import { poolFiles } from './files/pool-files.ts';
import { chainOf } from './format/chain.ts';
import { type LogPlan, planWrite } from './format/log-plan.ts';
import { defaultDatabaseOptions } from './leveldb/database.ts';
import { LogDatabase } from './log/log-database.ts';
import { isMigrationDue, migrateLog, newLogEntriesMax } from './log/migration.ts';
import { Watermark } from './log/watermark.ts';
import { type OpenedDirectory, openDataDirectory } from './open-directory.ts';
import { OwnFiles, type Reopening } from './own-files.ts';
import { initializeMember, type OpenedFiles, type RecoveryOptions, tablePlace } from './recovery.ts';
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
} from './store.ts';
import { LevelDbRowReader, LevelDbSnapshotReader, LevelDbSnapshotReceiver } from './table/snapshots.ts';
import type { TableDatabase } from './table/table-database.ts';
import { readTimeMark, TimeMarkFile } from './time-mark-file.ts';
import { toStorageError } from './translate-error.ts';

export interface LevelDbStoreOptions {
  /** A directory for this node alone. It is created if it does not exist, and closed to other users. */
  readonly dataDir: string;
  /** Must match the node for which the directory was created. */
  readonly nodeId: string;
  /** The lock of `dataDir`, from `lockDataDir`. The store closes it at the end. Default: `open` locks the directory. */
  readonly lock?: DirectoryLock | undefined;
  /** For a process that opens its directory again after a node has stopped. */
  readonly reopening?: Reopening | undefined;
  /**
   * Writes the segments and the watermark without the pool of libuv. The store is done with it when it closes `lock`.
   * Default: the pool writes them.
   */
  readonly files?: Files | undefined;
  /**
   * The highest feature level that the caller can read. Data of a higher level is refused with `NEWER_FORMAT`. Default: 1.
   */
  readonly levelMax?: number;
  /** For tests. Returns the incarnation for a new directory: 32 unique hexadecimal digits. */
  readonly random?: () => string;
  /** Timers for the watermark, the directory and the timeout of `open`. They must not keep the process alive. */
  readonly after?: After;
  /** For tests. Must be the function that the core uses, because `open` verifies the entries with it. */
  readonly chainOf?: ChainOf;
  /** For tests. Maximum time until the watermark file records a durable index, in milliseconds. Default: 1,000. */
  readonly watermarkIntervalMs?: number;
  /** For tests. Maximum number of durable entries that the watermark file may be behind. Default: 1,000. */
  readonly watermarkEntriesMax?: number;
  /** For tests. `open` fails after this time without progress, in milliseconds. Default: 30,000. */
  readonly openTimeoutMs?: number;
  /**
   * For tests. The amount of data that LevelDB collects in memory and in one write-ahead log, separately for log and
   * table. Default: 16 MiB.
   */
  readonly writeBufferBytes?: number;
  /** The log is moved into segments only if this much disk space stays free. Default: 0. */
  readonly reserveBytes?: number;
  /** Called if the log stays in LevelDB for lack of disk space, or with `files`, for any reason. */
  readonly postponed?: (reason: string) => void;
  /** Reports the move of the log out of LevelDB. It is expected after `form`, and `raiseLevel` makes or postpones it. */
  readonly onLogMove?: ((phase: 'expected' | 'begun' | 'over') => void) | undefined;
}

/** The open data of a member. */
interface OpenedMember {
  parts: OpenedFiles;
  readonly watermark: Watermark;
  table: TableDatabase;
  nextTable: number;
}

/**
 * Stores the table of a node in LevelDB, and its log in segment files or LevelDB. The README in this folder describes
 * what is synced and what `open` verifies.
 */
export class LevelDbStore implements Store {
  readonly #layout: Layout;
  readonly #options: LevelDbStoreOptions;
  readonly #after: After;
  readonly #recovery: RecoveryOptions;
  #lock: DirectoryLock | undefined;
  #identity: Identity | undefined;
  #blank: Identity | undefined;
  #member: OpenedMember | undefined;
  #wasFormedInThisRun = false;
  #receiver: LevelDbSnapshotReceiver | undefined;
  #failure: Error | undefined;
  /** Operations that use the files. `close` waits for them. */
  readonly #underway = new Map<string, Promise<unknown>>();
  /** Open tables other than the current one: being installed, or replaced and still being read. */
  readonly #spare = new Set<TableDatabase>();
  /** Set while the log is moved, and for good if that fails. Writes wait for it. */
  #migration: Promise<void> | undefined;
  #closing: Promise<void> | undefined;
  #watch: StallWatch | undefined;
  readonly #space: DiskSpace;
  readonly #known: KnownFiles;
  readonly #directory: DirectoryWatch;
  readonly #timeMarkFile: TimeMarkFile;
  #timeMark: TimeMark | undefined;
  /** From then until the store fails, a write is acknowledged only when the watermark has it. */
  #hasLostFiles = false;

  constructor(options: LevelDbStoreOptions) {
    this.#layout = layoutOf(options.dataDir);
    const { files = poolFiles } = options;
    this.#space = new DiskSpace(this.#layout.root, { blocks: (path) => files.blocks(path), unit: unitByDf });
    this.#options = options;
    this.#after = options.after ?? afterByTimer;
    this.#known = new KnownFiles(options.dataDir, files, () => this.#member?.parts.log.currentFile);
    this.#known.addLock();
    this.#directory = new DirectoryWatch(this.#known, this.#after);
    this.#timeMarkFile = new TimeMarkFile(this.#layout, files);
    const writeBufferBytes = options.writeBufferBytes ?? defaultDatabaseOptions.writeBufferBytes;
    this.#recovery = {
      files,
      database: { ...defaultDatabaseOptions, writeBufferBytes },
      chainOf: options.chainOf ?? chainOf,
      progress: () => this.#watch?.progress(),
      reserveBytes: options.reserveBytes ?? 0,
      postponed: (reason) => options.postponed?.(reason),
    };
  }

  open(take: RowConsumer, done: Callback<Opened>): void {
    assertContract(this.#lock === undefined && !this.#underway.has('open'), 'a second open of one store');
    const { openTimeoutMs = 30_000 } = this.#options;
    const watch = new StallWatch(this.#after, openTimeoutMs, () => {
      const message = `${this.#layout.root} could not be read for ${openTimeoutMs} ms: check the disk or file system`;
      this.#failure ??= new StorageError('OPEN_TIMEOUT', message);
      // The open may hang forever. If it completes after all, it finds this failure and releases everything.
      this.#underway.delete('open');
      done({ ok: false, error: this.#failure });
    });
    this.#watch = watch;
    toCallback(this.#tracked('open', this.#enter(take)), this.#layout.root, (outcome) => {
      const isLate = this.#failure instanceof StorageError && this.#failure.code === 'OPEN_TIMEOUT';
      watch.stop();
      if (!isLate) done(outcome);
    });
  }

  form(genesis: Genesis, done: Callback<{ readonly identity: Identity; readonly restored: Restored }>): void {
    if (!this.#answers(done)) return;
    const blank = this.#blank;
    assertContract(blank !== undefined && !this.#underway.has('form'), 'form on a node that is not blank');
    this.#finish('form', this.#form(blank, genesis), done);
  }

  write(write: LogWrite, done: Callback): void {
    if (!this.#answers(done)) return;
    const member = this.#member;
    assertContract(member !== undefined, 'write before the node is a member');
    assertContract(!this.#underway.has('write'), 'a write while another is under way');
    const plan = planWrite(member.parts.log.bounds, write, member.table.head.position.index);
    const installed = write.install && this.#receiver?.finished;
    if (write.install !== undefined) {
      const { index } = write.install.snapshot.position;
      assertContract(
        installed?.head.position.index === index,
        `installation of a snapshot at ${index} that is not there`,
      );
    }
    this.#finish('write', this.#write(member, { write, plan, installed }), done);
  }

  checkpoint(checkpoint: Checkpoint, done: Callback): void {
    if (!this.#answers(done)) return;
    const member = this.#member;
    assertContract(member !== undefined, 'checkpoint before the node is a member');
    const { table, parts } = member;
    assertContract(!this.#underway.has('checkpoint'), 'a checkpoint while another is under way');
    assertContract(checkpoint.head.position.index >= table.head.position.index, 'a checkpoint behind the newest one');
    const work = table.checkpoint(checkpoint).then(() => parts.watermark.flushDrive());
    this.#finish('checkpoint', work, done);
  }

  raiseLevel(level: number, done: Callback): void {
    if (!this.#answers(done)) return;
    const identity = this.#identity;
    const member = this.#member;
    assertContract(identity !== undefined && member !== undefined, 'raiseLevel before the node is a member');
    assertContract(!this.#underway.has('raiseLevel'), 'a raiseLevel while another is under way');
    assertContract(level > (identity.level ?? 1), `a level ${level} that is not above the present one`);
    this.#finish('raiseLevel', this.#raise(member, { ...identity, level }), done);
  }

  readSnapshot(): SnapshotReader {
    return new LevelDbSnapshotReader(this.#living().table);
  }

  receiveSnapshot(head: SnapshotHead): SnapshotReceiver {
    const member = this.#living();
    this.#receiver?.abort();
    const options = { ...this.#recovery.database, create: true };
    const place = tablePlace(this.#layout, member.nextTable, { tag: member.parts.tag, options });
    member.nextTable += 1;
    this.#receiver = new LevelDbSnapshotReceiver(head, place);
    return this.#receiver;
  }

  rows(): RowReader {
    return new LevelDbRowReader(this.#living().table);
  }

  get timeMark(): TimeMark | undefined {
    return this.#timeMark;
  }

  writeTimeMark(mark: TimeMark): void {
    if (this.#failure !== undefined || this.#identity === undefined) return;
    this.#timeMarkFile.write(this.#identity.incarnation, mark);
  }

  bytesFree(): number | undefined {
    return this.#space.free();
  }

  inodesFree(): number | undefined {
    return this.#space.freeInodes;
  }

  watchDirectory(lost: (error: Error) => void): void {
    if (this.#failure !== undefined) return;
    const report = async (error: Error): Promise<void> => {
      this.#hasLostFiles = true;
      // If only the log was replaced, the watermark lets the next start refuse it. The process may exit as soon as it is told.
      if (this.#failure === undefined) await this.#member?.watermark.flush().catch(() => undefined);
      if (this.#closing !== undefined) return;
      lost(this.#fail(error));
    };
    this.#directory.start((error) => void report(error));
  }

  /** The watermark needs no new space, so a full disk answers too. */
  confirmDirectory(done: Callback<boolean>): void {
    if (!this.#answers(done)) return;
    // Writes go on into open files whose directory is gone.
    const isOwn = async (): Promise<boolean> => (await this.#known.findLoss()) === undefined && !this.#failure;
    this.#finish('confirmation', this.#living().watermark.rewrite().then(isOwn), done);
  }

  quarantine(verdict: SoundDataVerdict, done: Callback): void {
    if (!this.#answers(done)) return;
    this.#failure = new StorageError('CORRUPT_STORAGE', verdict.reason);
    const written = writeVerdict(this.#layout, verdict);
    toCallback(this.#tracked('quarantine', written), this.#layout.root, done);
  }

  close(done: Callback): void {
    this.#directory.stop();
    const isSound = this.#failure === undefined;
    this.#failure ??= new StorageError('CLOSED', 'this store is closed');
    this.#closing ??= this.#close(isSound);
    toCallback(this.#closing, this.#layout.root, done);
  }

  async #enter(take: RowConsumer): Promise<Opened> {
    const { nodeId, levelMax = 1, random = () => randomBytes(16).toString('hex') } = this.#options;
    const options = { nodeId, levelMax, random, recovery: this.#recovery, rows: take, lock: this.#options.lock };
    // Reading the data can take long, and the directory may be replaced meanwhile.
    if (options.lock !== undefined) await this.#known.identify();
    const entered = await openDataDirectory(this.#layout, { ...options, previous: this.#options.reopening?.previous });
    if (entered.kind === 'member') this.#timeMark = await readTimeMark(this.#layout, entered.identity.incarnation);
    // Queried at this point, so that the result is available when the first lock is requested.
    this.#space.free();
    // The open completed after its timeout. The caller has already received an error and may be gone.
    if (this.#failure !== undefined) {
      await this.#abandon(entered);
      throw this.#failure;
    }
    const { identity } = entered;
    this.#lock = entered.lock;
    this.#identity = identity;
    if (entered.kind === 'quarantined') {
      this.#failure = new StorageError('CORRUPT_STORAGE', entered.reason);
      return { kind: 'quarantined', identity, reason: entered.reason };
    }
    if (entered.kind === 'blank') {
      this.#blank = identity;
      this.#reportFiles(identity);
      return { kind: 'blank', identity };
    }
    this.#member = this.#begin(entered.parts);
    this.#reportFiles(identity);
    const isLevelTooLow = identity.log === undefined && !isMigrationDue(identity);
    if (isLevelTooLow) this.#reportUseOfPool('raise the feature level of the cluster, then start this node again');
    return { kind: 'member', identity, restored: entered.restored };
  }

  async #form(blank: Identity, genesis: Genesis): Promise<{ identity: Identity; restored: Restored }> {
    const { identity, parts, restored } = await initializeMember(this.#layout, blank, {
      genesis,
      options: this.#recovery,
    });
    this.#identity = identity;
    this.#blank = undefined;
    this.#wasFormedInThisRun = true;
    this.#options.onLogMove?.('expected');
    this.#member = this.#begin(parts);
    this.#reportFiles(identity);
    if (this.#options.lock !== undefined) await this.#known.identify();
    return { identity, restored };
  }

  #begin(parts: OpenedFiles): OpenedMember {
    this.#known.addWatermarks();
    const watermark = new Watermark(parts.watermark, parts.mark, {
      after: this.#after,
      intervalMs: this.#options.watermarkIntervalMs ?? 1_000,
      entriesMax: this.#options.watermarkEntriesMax ?? 1_000,
      failed: (error) => this.#fail(error),
    });
    return { parts, watermark, table: parts.table, nextTable: parts.table.place.number + 1 };
  }

  #reportFiles(identity: Identity): void {
    const watermark = this.#member?.watermark;
    const acknowledged = watermark && (() => watermark.mark);
    this.#options.reopening?.opened(new OwnFiles({ layout: this.#layout, identity, known: this.#known, acknowledged }));
  }

  async #raise(member: OpenedMember, identity: Identity): Promise<void> {
    if (isMigrationDue(identity)) this.#options.onLogMove?.('begun');
    await writeIdentity(this.#layout, identity);
    this.#identity = identity;
    if (!isMigrationDue(identity)) return;
    this.#migration = this.#migrateNewLog(member, identity);
    await this.#migration;
    this.#migration = undefined;
    this.#options.onLogMove?.('over');
  }

  async #migrateNewLog(member: OpenedMember, identity: Identity): Promise<void> {
    await this.#underway.get('write');
    const { log, tag } = member.parts;
    if (this.#failure !== undefined || !(log instanceof LogDatabase)) return;
    // A node that joins can receive many entries before it learns the level. Without the move, it could not use `files`.
    const hasJustJoined = this.#wasFormedInThisRun && member.table.head.position.index === 0;
    const isNew = log.bounds.last.index <= newLogEntriesMax || (this.#options.files !== undefined && hasJustJoined);
    if (!isNew) return this.#reportUseOfPool('start this node again');
    const entries = await log.readEntries(this.#recovery.chainOf, this.#recovery.progress);
    const named = await migrateLog(this.#layout, { identity, log, tag, entries }, this.#recovery);
    this.#identity = named.identity;
    member.parts = { ...member.parts, log: named.log };
  }

  #reportUseOfPool(advice: string): void {
    if (this.#options.files === undefined) return;
    const finding = `the log in ${this.#layout.root} is still in LevelDB, whose writes wait for the thread pool of Node.js`;
    this.#recovery.postponed(`${finding}: ${advice}`);
  }

  async #write(
    member: OpenedMember,
    task: { write: LogWrite; plan: LogPlan; installed: TableDatabase | undefined },
  ): Promise<void> {
    const { write, plan, installed } = task;
    const table = (installed ?? member.table).place.number;
    if (installed !== undefined) this.#adopt(installed);
    if (this.#migration !== undefined) await this.#migration;
    const { log } = member.parts;
    const before = log.hardState;
    await log.write(write, { plan, table, beforeTruncation: (from) => member.watermark.lower(from - 1) });
    if (installed !== undefined) {
      this.#retire(member.table);
      this.#spare.delete(installed);
      member.table = installed;
    }
    const { hardState } = log;
    member.watermark.reached(log.bounds.last);
    if (hardState.term !== before.term || hardState.votedFor !== before.votedFor) {
      await member.watermark.secure(hardState);
    } else if (log instanceof LogDatabase) {
      await member.parts.watermark.flushDrive();
    }
    if (this.#hasLostFiles) await member.watermark.flush();
  }

  /**
   * From here on, a new receiver must not delete `table`. If the write fails, the next open determines which table is
   * current.
   */
  #adopt(table: TableDatabase): void {
    this.#receiver?.installed();
    this.#receiver = undefined;
    this.#spare.add(table);
  }

  /**
   * The log does not refer to `table` any more. It is deleted when its last reader is closed, or by the next open after
   * a crash.
   */
  #retire(table: TableDatabase): void {
    this.#spare.add(table);
    const gone = table.idle().then(async () => {
      this.#spare.delete(table);
      const removed = table.close().then(() => removeDatabase(table.place.path));
      await this.#tracked(`removal of ${table.place.number}`, removed);
    });
    gone.catch(() => undefined);
  }

  async #close(isSound: boolean): Promise<void> {
    // One after the other, because an operation that ends may start the removal of a table.
    for (const work of this.#underway.values()) await work.catch(() => undefined);
    this.#receiver?.abort();
    await this.#receiver?.settled();
    // Read only at this point, because a pending `form` may have set it.
    const member = this.#member;
    // An open that fails releases the lock itself. After a timeout it may still be running, and change files.
    const lock = this.#watch === undefined ? this.#options.lock : this.#lock;
    await closeAll([
      () => (isSound ? member?.watermark.close() : member?.watermark.abandon()),
      () => this.#timeMarkFile.close(),
      () => member?.parts.log.close(),
      () => member?.table.close(),
      ...[...this.#spare].map((spare) => () => spare.close()),
      () => lock?.close(),
    ]);
  }

  async #abandon(entered: OpenedDirectory): Promise<void> {
    const parts = entered.kind === 'member' ? [entered.parts.watermark, entered.parts.log, entered.parts.table] : [];
    await closeAll([...parts, entered.lock].map((part) => () => part.close()));
  }

  #living(): OpenedMember {
    if (this.#failure !== undefined) throw this.#failure;
    assertContract(this.#member !== undefined, 'the table is asked for before the node is a member');
    return this.#member;
  }

  /**
   * Returns false after answering the call with the earlier error. Nothing is retried after an error, because the state
   * on disk is unknown.
   */
  #answers(done: Callback<never>): boolean {
    if (this.#failure === undefined) return true;
    done({ ok: false, error: this.#failure });
    return false;
  }

  /**
   * Calls `done` when `work` has ended. If it fails, the store refuses all later calls. Every commit waits for this, so
   * it adds only one promise.
   */
  #finish<T>(name: string, work: Promise<T>, done: Callback<T>): void {
    this.#underway.set(name, work);
    void work.then(
      (value) => {
        this.#underway.delete(name);
        // If the watermark could not be written in the background, later operations must not be acknowledged either.
        const error = this.#failure;
        done(error === undefined || isClosing(error) ? { ok: true, value } : { ok: false, error });
      },
      (error: unknown) => {
        this.#underway.delete(name);
        done({ ok: false, error: this.#fail(error) });
      },
    );
  }

  /** Marks the store as failed. The first error is the answer to all later calls. */
  #fail(error: unknown): Error {
    if (this.#failure === undefined || isClosing(this.#failure))
      this.#failure = toStorageError(error, this.#layout.root);
    return this.#failure;
  }

  async #tracked<T>(name: string, work: Promise<T>): Promise<T> {
    this.#underway.set(name, work);
    try {
      return await work;
    } finally {
      this.#underway.delete(name);
    }
  }
}

const isClosing = (failure: Error): boolean => failure instanceof StorageError && failure.code === 'CLOSED';
