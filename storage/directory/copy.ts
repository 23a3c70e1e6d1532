import { chmod, copyFile, mkdir, readdir, stat } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { messageOf } from '../error-facts.ts';
import { StorageError } from '../errors.ts';
import type { Callback } from '../store.ts';
import { isDiskFull, toStorageError } from '../translate-error.ts';
import { type DirectoryLock, lockDirectory, refuseIfInUse } from './directory-lock.ts';
import { onBehalfOfOwner } from './directory-owner.ts';
import { exists, type Layout, layoutOf, readText } from './layout.ts';

/**
 * Copies the data of a stopped node into the existing, empty directory `to`, and returns the id of the node. The data is
 * not changed, and may be on a disk that is full or read-only. A copy must only be read: a node with it would be an old
 * copy of itself.
 */
export function copyDataDir(dataDir: string, to: string, done: Callback<{ readonly nodeId: string }>): void {
  copy(layoutOf(dataDir), to).then(
    (nodeId) => done({ ok: true, value: { nodeId } }),
    (error: unknown) => done({ ok: false, error: toStorageError(error, dataDir) }),
  );
}

async function copy(layout: Layout, to: string): Promise<string> {
  // Without this check, the lock would create files in a mistyped directory.
  const nodeId = nodeIdIn(await readText(layout.identity));
  if (nodeId === undefined) {
    throw new StorageError('DATA_DIR_UNSAFE', `${layout.root} holds no data of a node: look at the path`);
  }
  // Only locking the directory creates files, so an interrupted copy leaves no file that root owns.
  const lock = await onBehalfOfOwner(layout, () => lockIfWritable(layout));
  try {
    await copyUnchanged(layout, to);
  } finally {
    await lock?.close();
  }
  return nodeId;
}

/** Locking the directory writes to it. Undefined if that is impossible, and no node is known to use it. */
async function lockIfWritable(layout: Layout): Promise<DirectoryLock | undefined> {
  try {
    return await lockDirectory(layout);
  } catch (error) {
    const isReadOnly = error instanceof StorageError && error.code === 'DATA_DIR_NOT_WRITABLE';
    if (!isReadOnly && !isDiskFull(error)) throw error;
    await refuseIfInUse(layout, (await readText(layout.claim).catch(() => undefined)) ?? '');
    return undefined;
  }
}

/**
 * Without the lock, a node may be running after all: this process may see its directory through a read-only mount in
 * another container. So the copy counts only if no file has changed meanwhile. It then is what a crash would have left.
 */
async function copyUnchanged(layout: Layout, to: string): Promise<void> {
  const before = await dataOf(layout);
  const copying = copyAll(before, { from: layout.root, to });
  // A file that has disappeared fails the copy, but the change is the cause.
  await copying.catch(() => undefined);
  if (JSON.stringify(await dataOf(layout)) !== JSON.stringify(before)) {
    throw new StorageError('DATA_DIR_IN_USE', `${layout.root} has changed while it was read: stop its node`);
  }
  await copying;
}

/** A file or directory of a node. */
interface Entry {
  readonly path: string;
  readonly isDirectory: boolean;
  /** Differs after each write. */
  readonly version: string;
}

async function dataOf(layout: Layout): Promise<readonly Entry[]> {
  const names = (await readdir(layout.root)).filter((name) => dataName.test(name));
  const paths = names.sort().map((name) => join(layout.root, name));
  // The node is quarantined while this file exists, so its copy must be, too.
  if (await exists(layout.verdict)) paths.push(layout.verdict);
  return (await Promise.all(paths.map(entriesAt))).flat();
}

const dataName = /^(identity\.json|watermark\.[ab]|log|segments|table-\d+)$/;

async function entriesAt(path: string): Promise<readonly Entry[]> {
  const found = await stat(path, { bigint: true });
  const entry = { path, isDirectory: found.isDirectory(), version: `${found.ino} ${found.size} ${found.mtimeNs}` };
  const names = entry.isDirectory ? (await readdir(path)).sort() : [];
  return [entry, ...(await Promise.all(names.map((name) => entriesAt(join(path, name))))).flat()];
}

async function copyAll(entries: readonly Entry[], { from, to }: { from: string; to: string }): Promise<void> {
  try {
    for (const { path, isDirectory } of entries) {
      const target = join(to, relative(from, path));
      await mkdir(isDirectory ? target : dirname(target), { recursive: true, mode: 0o700 });
      if (isDirectory) continue;
      await copyFile(path, target);
      // The store writes to the copy when it opens it, even if the original can only be read.
      await chmod(target, 0o600);
    }
  } catch (error) {
    if (!isDiskFull(error)) throw error;
    const message = `${dirname(to)} has no room for a copy of the data (${messageOf(error)}): choose another disk`;
    throw new StorageError('BACKEND', message, error);
  }
}

/** The store checks the identity when it opens the copy. */
function nodeIdIn(text: string | undefined): string | undefined {
  try {
    const identity: unknown = JSON.parse(text ?? '');
    if (typeof identity !== 'object' || identity === null || !('nodeId' in identity)) return undefined;
    return typeof identity.nodeId === 'string' ? identity.nodeId : undefined;
  } catch {
    return undefined;
  }
}
