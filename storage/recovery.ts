import type { ChainOf, Entry, HardState, Position, Restored } from '../raft/index.ts';
import { removeDatabase, removePath } from './busy-files.ts';
import { closeAll } from './callbacks.ts';
import { writeIdentity } from './directory/identity.ts';
import { exists, type Layout, tableNumbers } from './directory/layout.ts';
import { copyEvidence, moveAside } from './directory/quarantine.ts';
import { corrupt } from './errors.ts';
import { emptyLog } from './format/log-plan.ts';
import { type DirectoryTag, directoryTagOf, type StoredBounds } from './format/record.ts';
import type { DatabaseOptions } from './leveldb/database.ts';
import { isDamage, preflight, wasUsed } from './leveldb/preflight.ts';
import { LogDatabase } from './log/log-database.ts';
import { isMigrationDue, type MigrationOptions, migrateLog, removeOtherLog } from './log/migration.ts';
import { SegmentLog } from './log/segment-log.ts';
import type { FoundLog, LogState, StoredLog } from './log/stored-log.ts';
import { WatermarkFile, type WatermarkRecord } from './log/watermark-file.ts';
import type { Genesis, Identity, RowConsumer } from './store.ts';
import { TableDatabase, type TablePlace } from './table/table-database.ts';
import { toStorageError } from './translate-error.ts';

/** The open files of a member's store. */
export interface OpenedFiles {
  readonly tag: DirectoryTag;
  readonly log: StoredLog;
  readonly table: TableDatabase;
  readonly watermark: WatermarkFile;
  readonly mark: WatermarkRecord;
}

export interface RecoveryOptions extends MigrationOptions {
  readonly database: Omit<DatabaseOptions, 'create'>;
  readonly chainOf: ChainOf;
  /** Called repeatedly during long reads, to show that they make progress. */
  readonly progress: () => void;
}

const firstTable = 1;

/**
 * Opens the data of a member. Each file is verified before LevelDB opens it, so that damaged data is not overwritten.
 * Then the records are verified and compared with the watermark. Throws `CORRUPT_STORAGE` at the first error. A log
 * that passes is moved into segments, if the feature level allows that.
 *
 * `acknowledged`: a later mark than that in the files, if the process remembers one.
 */
export async function recover(
  layout: Layout,
  identity: Identity & { readonly clusterId: string },
  options: RecoveryOptions & { readonly rows: RowConsumer; readonly acknowledged?: WatermarkRecord | undefined },
): Promise<{ readonly identity: Identity; readonly parts: OpenedFiles; readonly restored: Restored }> {
  const tag = directoryTagOf(identity.clusterId, identity.incarnation);
  const opened: { close(): Promise<void> }[] = [];
  try {
    const { file, mark: foundMark } = await WatermarkFile.open(options.files, layout, tag);
    opened.push(file);
    const database = { ...options.database, create: false };
    const found =
      identity.log === 'segments'
        ? await SegmentLog.read({ path: layout.segments, tag, files: options.files }, options.chainOf, options.progress)
        : await readLogDatabase(layout, tag, options);
    opened.push(found);
    const { bounds, hardState, entries } = found;
    compareWithMark(foundMark, found, entries);
    if (options.acknowledged !== undefined) compareWithMark(options.acknowledged, found, entries);
    const { table: number } = bounds;
    const tornTable = await preflightDatabase(layout, layout.table(number), options.progress);
    const take: RowConsumer = (rows) => {
      options.progress();
      options.rows(rows);
    };
    const table = await TableDatabase.open(tablePlace(layout, number, { tag, options: database }), take);
    opened.push(table);
    compareWithTable(table.head.position, bounds, entries);
    // The write that names this table may not be durable before this, so the former table is still needed.
    const log = await found.accept();
    opened[opened.indexOf(found)] = log;
    // A crash may have left the watermark behind the log, and the node will act on all that the log contains.
    const mark: WatermarkRecord = { hardState, index: bounds.last.index, chain: bounds.last.chain };
    await file.resume(mark);
    await removeStaleTables(layout, number);
    // All checks passed without the torn write. So it was never acknowledged, and the copies are not needed.
    await removeCopies(tornTable);
    if (identity.log === 'segments') await removeOtherLog(layout, identity);
    const accepted = { identity, tag, entries, log };
    const named = isMigrationDue(identity) ? await migrateLog(layout, accepted, options) : accepted;
    const restored = { hardState, checkpoint: table.head, base: bounds.base, entries };
    return { identity: named.identity, parts: { tag, log: named.log, table, watermark: file, mark }, restored };
  } catch (error) {
    await closeAll(opened.reverse().map((part) => () => part.close()));
    throw toStorageError(error, layout.root);
  }
}

async function readLogDatabase(layout: Layout, tag: DirectoryTag, options: RecoveryOptions): Promise<FoundLog> {
  const copies = await preflightDatabase(layout, layout.log, options.progress);
  const log = await LogDatabase.open({ path: layout.log, tag, options: { ...options.database, create: false } });
  try {
    const entries = await log.readEntries(options.chainOf, options.progress);
    const accept = (): Promise<StoredLog> => removeCopies(copies).then(() => log);
    return { bounds: log.bounds, hardState: log.hardState, entries, accept, close: () => log.close() };
  } catch (error) {
    await log.close();
    throw error;
  }
}

async function removeCopies(copies: readonly string[]): Promise<void> {
  for (const copy of copies) await removePath(copy);
}

export const tablePlace = (
  layout: Layout,
  number: number,
  context: { readonly tag: DirectoryTag; readonly options: DatabaseOptions },
): TablePlace => ({ path: layout.table(number), number, ...context });

/**
 * Verifies the files of a database and returns the paths of copies it made. If the files are damaged, the parts that
 * LevelDB might rewrite are copied. The same happens if a write looks torn: later checks may show that it was damaged
 * instead, and by then LevelDB has dropped it.
 */
async function preflightDatabase(layout: Layout, directory: string, progress: () => void): Promise<readonly string[]> {
  if (!(await exists(directory))) throw corrupt(`${directory} is missing`);
  try {
    return (await preflight(directory, progress)) === 'torn' ? [await copyEvidence(layout, directory)] : [];
  } catch (error) {
    if (isDamage(error)) await copyEvidence(layout, directory);
    throw error;
  }
}

function compareWithMark(mark: WatermarkRecord, log: LogState, entries: readonly Entry[]): void {
  const { bounds, hardState } = log;
  if (bounds.last.index < mark.index) {
    throw corrupt(`the log ends at ${bounds.last.index} but had reached ${mark.index}: it was cut or rolled back`);
  }
  if (hardState.term < mark.hardState.term || losesVote(mark.hardState, hardState)) {
    throw corrupt(`the log is of term ${hardState.term} but this node was in ${mark.hardState.term}, or had voted`);
  }
  // The base is committed, so only an older mark can name another entry there. Release 0.2.0 leaves such a mark if it
  // crashes after it has installed a snapshot at that index.
  const at = mark.index > bounds.base.index ? positionAt(mark.index, bounds, entries) : undefined;
  if (mark.chain !== undefined && at !== undefined && at.chain !== mark.chain) {
    throw corrupt(`log entry ${mark.index} is not the one that was acknowledged`);
  }
}

const losesVote = (before: HardState, now: HardState): boolean =>
  before.term === now.term && before.votedFor !== undefined && before.votedFor !== now.votedFor;

function compareWithTable(position: Position, bounds: StoredBounds, entries: readonly Entry[]): void {
  const { base, last } = bounds;
  if (position.index < base.index)
    throw corrupt(`the table ends at ${position.index}, the log begins at ${base.index}`);
  if (position.index > last.index) throw corrupt(`the table is at ${position.index}, the log ends at ${last.index}`);
  const at = positionAt(position.index, bounds, entries);
  if (at?.term !== position.term || at.chain !== position.chain) {
    throw corrupt(`the table at ${position.index} does not belong to this log`);
  }
}

/** The log's position at `index`; undefined outside the log. */
function positionAt(index: number, bounds: StoredBounds, entries: readonly Entry[]): Position | undefined {
  return index === bounds.base.index ? bounds.base : entries[index - bounds.base.index - 1];
}

/** Removes tables that the log does not refer to: received but never installed, or replaced but not yet removed. */
async function removeStaleTables(layout: Layout, current: number): Promise<void> {
  for (const number of await tableNumbers(layout)) {
    if (number !== current) await removeDatabase(layout.table(number));
  }
}

/**
 * Removes what an interrupted `form` left in a node that is still blank. Throws `CORRUPT_STORAGE` if the data was
 * already used: then the identity is older than the data.
 */
export async function removePartialBootstrap(layout: Layout): Promise<void> {
  const outdated = 'the identity is that of a blank node, but the log beside it has been used';
  // Only a member creates segments.
  if (await exists(layout.segments)) throw corrupt(outdated);
  const tables = (await tableNumbers(layout)).map((number) => layout.table(number));
  const parts = [layout.log, ...tables, ...layout.watermarks];
  if (!(await Promise.all(parts.map(exists))).includes(true)) return;
  // The watermark may be unreadable if the crash happened while it was created. In that case the log was not used
  // either.
  const mark = await WatermarkFile.peek(layout);
  const hasMoved = mark !== undefined && (mark.index > 0 || mark.hardState.term > 0);
  if (hasMoved || ((await exists(layout.log)) && (await wasUsed(layout.log)))) {
    throw corrupt(outdated);
  }
  await moveAside(layout, 'unformed', parts);
}

/** Makes a blank node a member. The identity is written last: without it, the other files are ignored. */
export async function initializeMember(
  layout: Layout,
  blank: Identity,
  context: { readonly genesis: Genesis; readonly options: RecoveryOptions },
): Promise<{ readonly identity: Identity; readonly parts: OpenedFiles; readonly restored: Restored }> {
  const { genesis, options } = context;
  const identity = { ...blank, clusterId: genesis.clusterId };
  const tag = directoryTagOf(genesis.clusterId, blank.incarnation);
  const database = { ...options.database, create: true };
  const checkpoint = { position: emptyLog.base, configuration: { index: 0, configuration: genesis.configuration } };
  const hardState = { term: 0, votedFor: undefined };
  const mark: WatermarkRecord = { hardState, index: 0, chain: emptyLog.base.chain };
  const opened: { close(): Promise<void> }[] = [];
  try {
    const table = await TableDatabase.create(tablePlace(layout, firstTable, { tag, options: database }), checkpoint);
    opened.push(table);
    const log = await LogDatabase.create({ path: layout.log, tag, options: database }, firstTable);
    opened.push(log);
    const watermark = await WatermarkFile.create(options.files, layout, tag, mark);
    opened.push(watermark);
    await writeIdentity(layout, identity);
    const restored = { hardState, checkpoint, base: emptyLog.base, entries: [] };
    return { identity, parts: { tag, log, table, watermark, mark }, restored };
  } catch (error) {
    await closeAll(opened.reverse().map((part) => () => part.close()));
    throw toStorageError(error, layout.root);
  }
}
