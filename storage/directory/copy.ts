import { chmod, copyFile, mkdir, readdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { removePath } from '../busy-files.ts';
import { StorageError } from '../errors.ts';
import type { Callback } from '../store.ts';
import { isDiskFull, messageOf, toStorageError } from '../translate-error.ts';
import { type DirectoryLock, refuseIfInUse } from './directory-lock.ts';
import { exists, type Layout, layoutOf, noNodeData, readText } from './layout.ts';
import { readVerdict } from './quarantine.ts';
import { inStoppedDirectory, type StoppedDirectory } from './stopped-directory.ts';

export interface CopiedNode {
  readonly nodeId: string;
  /** The node is quarantined only because another process has gone on as its member. The copy is not quarantined. */
  readonly isOutlived: boolean;
}

/**
 * Copies the data of a stopped node into the existing, empty directory `to`. The data is
 * not changed, and may be on a disk that is full or read-only. A copy must only be read: a node with it would be an old
 * copy of itself.
 */
export function copyDataDir(dataDir: string, to: string, done: Callback<CopiedNode>): void {
  inStoppedDirectory(layoutOf(dataDir), (directory) => copy(directory, to)).then(
    (value) => done({ ok: true, value }),
    (error: unknown) => done({ ok: false, error: toStorageError(error, dataDir) }),
  );
}

async function copy(directory: StoppedDirectory, to: string): Promise<CopiedNode> {
  const { layout } = directory;
  const isFile = (await exists(layout.identity)) && (await directory.inspect(layout.identity)).isFile();
  const nodeId = isFile ? nodeIdIn(await readText(layout.identity)) : undefined;
  if (isFile && nodeId === undefined) {
    throw new StorageError(
      'DATA_DIR_UNSAFE',
      `${layout.identity} is damaged: use the disk of another node, or a backup`,
    );
  }
  // Without this check, the lock would create files in a mistyped directory.
  if (nodeId === undefined) throw (await wasWiped(layout)) ?? noNodeData(layout.root);
  const lock = await lockIfWritable(directory);
  try {
    await copyUnchanged(directory, to);
  } finally {
    await lock?.close();
  }
  const copied = layoutOf(to);
  const verdict = await readVerdict(copied);
  const isOutlived = verdict !== undefined && verdict.kind !== 'damaged';
  if (isOutlived) await removePath(copied.verdict);
  return { nodeId, isOutlived };
}

/** Says where the newest reset has put the data of a directory. Undefined if there was none. */
async function wasWiped({ root, quarantine }: Layout): Promise<StorageError | undefined> {
  const names = await readdir(quarantine).catch(() => []);
  const newest = Math.max(0, ...names.map((name) => Number(/^reset-(\d+)$/.exec(name)?.[1] ?? 0)));
  if (newest === 0) return undefined;
  const kept = join(quarantine, `reset-${newest}`);
  return new StorageError(
    'DATA_DIR_UNSAFE',
    `${root} holds no data of a node, because it was wiped: use ${kept} instead`,
  );
}

/** Locking the directory writes to it. Undefined if that is impossible, and no node is known to use it. */
async function lockIfWritable({ layout, lock }: StoppedDirectory): Promise<DirectoryLock | undefined> {
  try {
    return await lock();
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
export async function copyUnchanged(directory: StoppedDirectory, to: string): Promise<void> {
  const { layout } = directory;
  const before = await dataOf(directory);
  const copying = copyAll(before, { from: layout.root, to });
  // A file that has disappeared fails the copy, but the change is the cause.
  await copying.catch(() => undefined);
  if (JSON.stringify(await dataOf(directory)) !== JSON.stringify(before)) {
    throw new StorageError('DATA_DIR_IN_USE', `${layout.root} changed while it was being read: stop its node`);
  }
  await copying;
}

/** Differs after each change of the data. */
export const versionOfData = async (directory: StoppedDirectory): Promise<string> =>
  // The path of the root can differ each time, because it may lead through a descriptor.
  JSON.stringify(
    (await dataOf(directory)).map(({ path, version }) => [relative(directory.layout.root, path), version]),
  );

/** A file or directory of a node. */
interface Item {
  readonly path: string;
  readonly isDirectory: boolean;
  /** Differs after each write. */
  readonly version: string;
}

async function dataOf({ layout, inspect }: StoppedDirectory): Promise<readonly Item[]> {
  const names = (await readdir(layout.root)).filter((name) => dataName.test(name));
  const paths = names.sort().map((name) => join(layout.root, name));
  // The node is quarantined while this file exists, so its copy must be, too.
  if (await exists(layout.verdict)) paths.push(layout.verdict);
  return (await Promise.all(paths.map((path) => itemsAt(path, inspect)))).flat();
}

const dataName = /^(identity\.json|watermark\.[ab]|log|segments|table-\d+)$/;

async function itemsAt(path: string, inspect: StoppedDirectory['inspect']): Promise<readonly Item[]> {
  const found = await inspect(path);
  const item = { path, isDirectory: found.isDirectory(), version: `${found.ino} ${found.size} ${found.mtimeNs}` };
  const names = item.isDirectory ? (await readdir(path)).sort() : [];
  return [item, ...(await Promise.all(names.map((name) => itemsAt(join(path, name), inspect)))).flat()];
}

async function copyAll(items: readonly Item[], { from, to }: { from: string; to: string }): Promise<void> {
  try {
    for (const { path, isDirectory } of items) {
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
