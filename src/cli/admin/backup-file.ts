import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { open, realpath, stat, unlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { renamePath, syncDirectory, syncFile } from '../../../storage/index.ts';
import { clusterIdIn, readBackup } from '../../backup/index.ts';
import { codeOf, messageOf } from '../../platform/index.ts';
import { CommandFailure, exitCodes, usageFailure } from '../output/exit-codes.ts';
import { outputFailure, outputTaken } from '../output/output.ts';
import { linesOfFile } from './backup-input.ts';
import { keepPrevious, type PreviousFile } from './previous-backup.ts';

/** Writes the lines to standard output. Unlike other output, a backup is useless if its reader stops early. */
export async function printBackup(lines: readonly string[]): Promise<void> {
  for (const block of blocksOf(lines)) process.stdout.write(block);
  if (await outputTaken()) return;
  const reason = outputFailure()?.message ?? 'its reader has closed the pipe';
  throw new CommandFailure(exitCodes.output, `the backup was not written completely: ${reason}`);
}

/**
 * Writes the lines to a file that only its owner can read. They are written beside it and synced first, so a failure or
 * a power loss never loses the former file. Returns that file if it is kept, because it is no backup of the same cluster.
 */
export async function writeBackupFile(path: string, lines: readonly string[]): Promise<PreviousFile | undefined> {
  const target = await targetOf(path);
  const temporary = `${target}.${randomBytes(6).toString('hex')}.part`;
  try {
    await writeNew(temporary, lines);
    const previous = await keepPrevious(target, clusterIdIn(lines[0] ?? ''));
    await renamePath(temporary, target);
    await syncDirectory(dirname(target));
    return previous;
  } catch (error) {
    await unlink(temporary).catch(() => undefined);
    const reason = codeOf(error) === 'ENOENT' ? `the directory ${dirname(target)} does not exist` : messageOf(error);
    throw new CommandFailure(exitCodes.output, `the backup was not written: ${reason}`, { cause: error });
  }
}

async function writeNew(path: string, lines: readonly string[]): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    for (const block of blocksOf(lines)) await file.appendFile(block);
    await syncFile(file);
  } finally {
    await file.close();
  }
}

const blockChars = 1024 * 1024;

/**
 * The text in pieces. The last line break is a piece of its own: if standard output is a file, Node.js ignores that a
 * write was cut short by a full disk, and only the next write fails.
 */
function* blocksOf(lines: readonly string[]): Generator<string, undefined> {
  let block = '';
  for (const [at, line] of lines.entries()) {
    block += at === 0 ? line : `\n${line}`;
    if (block.length < blockChars) continue;
    yield block;
    block = '';
  }
  yield block;
  yield '\n';
}

/** Follows links, so that a link to the newest backup stays one. Neither a device nor a file of a node is replaced. */
async function targetOf(path: string): Promise<string> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) return resolve(path);
  if (!found.isFile()) throw usageFailure(`${path}: expected a regular file, got something else`);
  const target = await realpath(path);
  const dataDir = dataDirAbove(target);
  if (dataDir !== undefined && !(await isBackup(target))) {
    throw usageFailure(`${path} is not a backup, and belongs to the data directory ${dataDir}: name another file`);
  }
  return target;
}

function dataDirAbove(path: string): string | undefined {
  const parent = dirname(path);
  if (parent === path) return undefined;
  return ['identity.json', 'lock'].every((name) => existsSync(join(parent, name))) ? parent : dataDirAbove(parent);
}

const isBackup = (path: string): Promise<boolean> =>
  readBackup(linesOfFile(path)).then(
    () => true,
    () => false,
  );
