import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { corrupt, StorageError } from '../errors.ts';
import { batchHead, type Manifest, readManifest } from './manifest.ts';
import { checkTableFile } from './table-file.ts';
import { type LogContents, type LogRecord, readLog } from './write-ahead-log.ts';

/**
 * Verifies the files of a closed LevelDB database before LevelDB opens them. LevelDB would silently skip damaged parts
 * of its write-ahead log, delete them, and trust its table files without a check. Returns `torn` if a crash cut the
 * last write short; LevelDB will drop that write. Throws `CORRUPT_STORAGE` for any other damage. Only reads files, and
 * calls `progress` after each.
 */
export async function preflight(directory: string, progress: () => void): Promise<'clean' | 'torn'> {
  const names = await readdir(directory);
  const manifest = await readCurrentManifest(directory, names);
  for (const path of await tablesIn(directory, names, manifest)) {
    checkTableFile(await readFile(path), path);
    progress();
  }
  const logs = names
    .map((name) => ({ name, number: /^\d+\.log$/.test(name) ? Number.parseInt(name, 10) : -1 }))
    .filter(({ number }) => number >= Math.max(manifest.logNumber, 1))
    .sort((a, b) => a.number - b.number);
  if (manifest.logNumber > 0 && logs[0]?.number !== manifest.logNumber) {
    throw corrupt(`write-ahead log ${manifest.logNumber} is missing in ${directory}`);
  }
  let expected: number | undefined;
  let torn: StorageError | undefined;
  for (const { name } of logs) {
    const path = join(directory, name);
    const { records, damage } = await contentsOf(path);
    progress();
    // If a recovery was interrupted, an empty log may follow the torn one. Only records in a later log prove that the
    // damaged part was once complete.
    if (torn !== undefined && records.length > 0) throw torn;
    expected = sequenceAfter(records, { path, expected, lastSequence: manifest.lastSequence });
    if (damage === undefined) continue;
    const error = corrupt(`${path} is damaged at byte ${damage.offset}: ${damage.what}`);
    if (!damage.isTail) throw error;
    torn ??= error;
  }
  return torn !== undefined || manifest.isTorn ? 'torn' : 'clean';
}

async function readCurrentManifest(directory: string, names: readonly string[]): Promise<Manifest> {
  if (!names.includes('CURRENT')) throw corrupt(`CURRENT is missing in ${directory}`);
  const current = (await readFile(join(directory, 'CURRENT'), 'latin1')).trim();
  if (!/^MANIFEST-\d+$/.test(current)) throw corrupt(`CURRENT in ${directory} names no MANIFEST`);
  if (!names.includes(current)) throw corrupt(`${current} is missing in ${directory}`);
  return readManifest(await readFile(join(directory, current)));
}

/** The paths of all current table files. Throws if one is missing or has the wrong size. */
async function tablesIn(directory: string, names: readonly string[], manifest: Manifest): Promise<readonly string[]> {
  const present = new Map(
    names.flatMap((name) => (/^\d+\.(ldb|sst)$/.test(name) ? [[Number.parseInt(name, 10), name] as const] : [])),
  );
  const paths: string[] = [];
  for (const [number, bytes] of manifest.tables) {
    const name = present.get(number);
    if (name === undefined) throw corrupt(`table file ${number} is missing in ${directory}`);
    const { size } = await stat(join(directory, name));
    if (size !== bytes) throw corrupt(`table file ${name} in ${directory} has ${size} bytes instead of ${bytes}`);
    paths.push(join(directory, name));
  }
  return paths;
}

interface LogPlace {
  readonly path: string;
  /** The sequence number that the first batch must have; undefined if there is no older log. */
  readonly expected: number | undefined;
  /** Without an older log, the first batch must not begin more than one above this number. */
  readonly lastSequence: number;
}

async function contentsOf(path: string): Promise<LogContents> {
  const file = await stat(path);
  if (!file.isFile()) throw corrupt(`${path} is not a file`);
  return readLog(await readFile(path));
}

/**
 * Returns the sequence number after the last record. Each record is a batch and must begin where the previous one ends.
 */
function sequenceAfter(records: readonly LogRecord[], place: LogPlace): number | undefined {
  let { expected } = place;
  for (const { offset, bytes } of records) {
    const { sequence, count } = batchHead(bytes);
    const fits = expected === undefined ? sequence <= place.lastSequence + 1 : sequence === expected;
    if (!fits) {
      const gap = `batch ${sequence} after ${(expected ?? place.lastSequence + 1) - 1}`;
      throw corrupt(`${place.path} is missing writes before byte ${offset}: ${gap}`);
    }
    expected = sequence + count;
  }
  return expected;
}

/**
 * Whether anything was written to the database in `directory` after the batch that created it. Does not open the
 * database.
 */
export async function wasUsed(directory: string): Promise<boolean> {
  for (const name of await readdir(directory)) {
    if (/^\d+\.(ldb|sst)$/.test(name)) return true;
    if (!/^\d+\.log$/.test(name)) continue;
    const { records } = await contentsOf(join(directory, name));
    if (records.length > 1) return true;
  }
  return false;
}

/** Whether `error` means that stored data is damaged. */
export const isDamage = (error: unknown): error is StorageError =>
  error instanceof StorageError && error.code === 'CORRUPT_STORAGE';
