// A job that writes to the same file every night must not erase the last backup of a lost cluster. So before a file is
// replaced by a backup of another cluster, it gets a second name: `locks.jsonl` also becomes `locks.CLUSTER.jsonl`.

import type { BigIntStats } from 'node:fs';
import { link, lstat, unlink, writeFile } from 'node:fs/promises';
import { dirname, join, parse } from 'node:path';
import { renamePath, syncDirectory } from '../../../storage/index.ts';
import { type BackupHead, clusterIdIn, readBackup } from '../../backup/index.ts';
import { codeOf } from '../../platform/index.ts';
import { linesOfFile } from './backup-input.ts';

/** A file that was in the place of a new backup. */
export interface PreviousFile {
  /** Where it is now. */
  readonly file: string;
  /** Null if its first line cannot be read, or is not that of a backup. It may still be a damaged or encrypted one. */
  readonly clusterId: string | null;
}

/**
 * Keeps the file at `path` durably under another name, unless it is empty or a backup of `ownClusterId`. It replaces
 * only an earlier backup of the same cluster, so clusters that take turns leave one file each.
 *
 * A job that encrypts its file in place finds an unknown file at each run. So only the first one that a cluster meets
 * is kept, which may be from before that cluster.
 */
export async function keepPrevious(path: string, ownClusterId: string | undefined): Promise<PreviousFile | undefined> {
  const found = await entryAt(path);
  if (found === undefined || !hasContent(found)) return undefined;
  const clusterId = await clusterIdOfFile(path);
  if (clusterId === ownClusterId) return undefined;

  const { dir, name, ext } = parse(path);
  const taken: string[] = [];
  for (;;) {
    const number = taken.length === 0 ? '' : `-${taken.length + 1}`;
    const file = join(dir, `${name}.${clusterId ?? `before-${ownClusterId}`}${number}${ext}`);
    // A run that was interrupted has added the name already.
    if (isSameFile(found, await entryAt(file)) || (await addName(path, file))) {
      await syncDirectory(dirname(path));
      return { file: await replaceEarlier(file, taken), clusterId };
    }
    if (clusterId === null && hasContent(await entryAt(file))) return undefined;
    taken.push(file);
  }
}

/** Reads only the first line, so it also names a backup that is cut short or from a newer version. */
async function clusterIdOfFile(path: string): Promise<string | null> {
  try {
    for await (const line of linesOfFile(path)) return clusterIdIn(line) ?? null;
  } catch {
    // A file that cannot be read can still be kept.
  }
  return null;
}

/** Returns false if the name is taken. It never replaces a file, even if another job runs at the same time. */
async function addName(path: string, name: string): Promise<boolean> {
  try {
    // Some file systems have no hard links, and Linux refuses one to the file of another user.
    await link(path, name).catch(() => moveToNewName(path, name));
    return true;
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false;
    throw error;
  }
}

async function moveToNewName(path: string, name: string): Promise<void> {
  await writeFile(name, '', { flag: 'wx', mode: 0o600 });
  try {
    await renamePath(path, name);
  } catch (error) {
    // On a network, a rename can fail after it has taken effect.
    if ((await entryAt(name))?.size === 0n) await unlink(name);
    throw error;
  }
}

/** If `file` is a complete backup, moves it onto the first of `others` that it supersedes. Returns where it is then. */
async function replaceEarlier(file: string, others: readonly string[]): Promise<string> {
  const head = others.length === 0 ? undefined : await headIfComplete(file);
  if (head === undefined) return file;
  for (const other of others) {
    const otherHead = await headIfComplete(other);
    if (otherHead === undefined || !supersedes(head, otherHead)) continue;
    await renamePath(file, other);
    await syncDirectory(dirname(other));
    return other;
  }
  return file;
}

const supersedes = (head: BackupHead, other: BackupHead): boolean =>
  head.clusterId === other.clusterId && (head.term - other.term || head.index - other.index) >= 0;

async function headIfComplete(path: string): Promise<BackupHead | undefined> {
  if ((await entryAt(path))?.isFile() !== true) return undefined;
  return (await readBackup(linesOfFile(path)).catch(() => undefined))?.head;
}

/** An empty file may be a name that an interrupted run has reserved. */
const hasContent = (entry: BigIntStats | undefined): boolean => entry?.isFile() === true && entry.size > 0n;

/** Does not follow a link. */
const entryAt = (path: string): Promise<BigIntStats | undefined> =>
  lstat(path, { bigint: true }).catch((error: unknown) => {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  });

/** File systems without hard links can give all files the same number. */
const isSameFile = (a: BigIntStats, b: BigIntStats | undefined): boolean =>
  b !== undefined && b.nlink > 1n && a.dev === b.dev && a.ino === b.ino;
