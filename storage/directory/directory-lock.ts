import { close, constants, existsSync, ftruncate, open, read, write } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { removePath } from '../busy-files.ts';
import { StorageError } from '../errors.ts';
import { type Database, defaultDatabaseOptions, openDatabase } from '../leveldb/database.ts';
import { toStorageError } from '../translate-error.ts';
import type { Layout } from './layout.ts';
import { isInheritedLock, isOpenIn, openInThisProcess } from './open-files.ts';

/** The exclusive use of a data directory, until `close`. */
export interface DirectoryLock {
  close(): Promise<void>;
}

/** How the two files of the lock are opened. */
export interface LockFiles {
  openClaim(): Promise<Descriptor>;
  /** Takes the file lock. No other thread of this process has it, or is about to take it. */
  takeLock(claim: Descriptor): Promise<DirectoryLock>;
}

/**
 * A plain file descriptor. The garbage collector would close an unused `FileHandle`; a descriptor is closed with its
 * thread.
 */
type Descriptor = number;
const openFile = promisify(open);
const closeFile = promisify(close);
const readFrom = promisify(read);
const writeTo = promisify(write);
const truncateFile = promisify(ftruncate);

declare global {
  /**
   * Directories that are open in this thread, by device and inode. All copies of this package in the thread share it.
   */
  var __holdfastOpenDirectories: Set<string> | undefined;
}

/**
 * Locks the directory for this process. The lock is an empty LevelDB database, whose file lock the kernel releases when
 * the process ends. The log's own file lock is not sufficient: the log must be verified before LevelDB opens it, and no
 * other process may write to it in the meantime.
 *
 * A process loses such a file lock when it closes *any* descriptor of the file, and LevelDB does that when it refuses a
 * second open. So another store in the same process must be detected before LevelDB opens the database, even if it uses
 * a different path to the directory.
 *
 * Code that knows nothing of this lock can also open and close the file, such as a backup in the node's process. So the
 * claim file names the owner, and other processes check whether it still uses the directory before they ask LevelDB.
 */
export async function lockDirectory(layout: Layout, files: LockFiles = ownFiles(layout)): Promise<DirectoryLock> {
  const { dev, ino } = await stat(layout.root, { bigint: true });
  const key = `${dev}:${ino}`;
  globalThis.__holdfastOpenDirectories ??= new Set();
  const opened = globalThis.__holdfastOpenDirectories;
  if (opened.has(key)) throw usedHere(layout);
  opened.add(key);
  let claim: Descriptor | undefined;
  try {
    claim = await claimInProcess(layout, files);
    await refuseIfInUse(layout, await textOf(claim));
    const held = { fileLock: await files.takeLock(claim), claim };
    return { close: () => release(held).finally(() => opened.delete(key)) };
  } catch (error) {
    if (claim !== undefined) await closeFile(claim);
    opened.delete(key);
    throw toStorageError(error, layout.root);
  }
}

const ownFiles = (layout: Layout): LockFiles => ({
  // Windows cannot truncate a file that was opened for appending.
  openClaim: () => openFile(layout.claim, constants.O_RDWR | constants.O_CREAT, 0o600),
  async takeLock(claim) {
    const database = await openLock(layout.lock);
    await recordOwner({ database, claim });
    return database;
  },
});

/** The file lock is released first: another thread that finds no claim may then open the lock file safely. */
async function release({ fileLock, claim }: { fileLock: DirectoryLock; claim: Descriptor }): Promise<void> {
  try {
    await fileLock.close();
  } finally {
    await closeFile(claim);
  }
}

const claimsMax = 8;
const claimPauseMs = 50;
const ownerBytesMax = 16;

/**
 * Ensures that no other thread of this process uses or opens the directory. The sign is an open descriptor of the claim
 * file, which the kernel closes when its thread or process ends, so no stale claim remains. Each thread opens the file
 * before it looks for others. So of two that start at the same time, at least one detects the other.
 */
async function claimInProcess(layout: Layout, files: LockFiles): Promise<Descriptor> {
  for (let round = 1; ; round += 1) {
    const claim = await files.openClaim();
    try {
      const other = await otherUseInProcess(layout, claim);
      if (other === undefined) return claim;
      if (other === 'lock' || round === claimsMax) throw usedHere(layout);
    } catch (error) {
      await closeFile(claim);
      throw error;
    }
    // If two threads detect each other, both retry after a random time.
    await closeFile(claim);
    await sleep(Math.random() * claimPauseMs * round);
  }
}

/** Which file other code of this process has open. The lock file counts too, because code that makes no claim can have it open. */
async function otherUseInProcess(layout: Layout, own: Descriptor): Promise<'lock' | 'claim' | undefined> {
  const lockFile = join(layout.lock, 'LOCK');
  const opened = await openInThisProcess([lockFile, layout.claim]);
  for (const { path, descriptor } of opened) {
    if (path === lockFile && !(await isInheritedLock(descriptor, layout.lock))) return 'lock';
  }
  return opened.some(({ path, descriptor }) => path === layout.claim && descriptor !== own) ? 'claim' : undefined;
}

/**
 * Throws if the process that the claim file names has that file open. Its id alone proves nothing: in a container, the
 * next process usually has the same one, and another container has its own numbers. If nothing is proven, the file lock
 * decides.
 */
export async function refuseIfInUse(layout: Layout, claimText: string): Promise<void> {
  const [, text] = /^(\d+)\n$/.exec(claimText) ?? [];
  const owner = Number(text);
  // This process has been examined already.
  if (text === undefined || owner === process.pid || !(await isOpenIn(owner, layout.claim))) return;
  // On Linux, threads take their ids from the same numbers, and show the files of their process.
  if (existsSync(`/proc/self/task/${owner}`)) return;
  const message = `${layout.root} is in use by another process (process ${owner})`;
  throw new StorageError('DATA_DIR_IN_USE', `${message}: stop that one, or ${ownDirectories}`);
}

async function textOf(claim: Descriptor): Promise<string> {
  const { bytesRead, buffer } = await readFrom(claim, Buffer.alloc(ownerBytesMax), 0, ownerBytesMax, 0);
  return buffer.toString('latin1', 0, bytesRead);
}

/** Names this process in the claim file. This needs no sync, because the name is useless after a crash of the system. */
async function recordOwner({ database, claim }: { database: Database; claim: Descriptor }): Promise<void> {
  try {
    await truncateFile(claim, 0);
    await writeTo(claim, `${process.pid}\n`, 0);
  } catch (error) {
    await database.close();
    throw error;
  }
}

/** Takes a file lock of the operating system, by opening an empty database at `path`. */
export async function openLock(path: string): Promise<Database> {
  const options = { ...defaultDatabaseOptions, create: true };
  try {
    return await openDatabase(path, options);
  } catch (error) {
    if (!(error instanceof StorageError) || error.code !== 'CORRUPT_STORAGE') throw error;
    await emptyLock(path);
    return openDatabase(path, options);
  }
}

/**
 * Nothing is ever stored in this database, so it can be replaced without loss if it is damaged. The locked file itself
 * stays: another process may have it since, and a new file of that name would be a second lock.
 */
async function emptyLock(lock: string): Promise<void> {
  const names = (await readdir(lock)).filter((name) => name !== 'LOCK');
  await Promise.all(names.map((name) => removePath(join(lock, name))));
}

/** Nodes that are alone, each in a directory of its own, would share no locks. */
const ownDirectories = 'give each member of the cluster a directory of its own';

const usedHere = ({ root }: Layout): StorageError =>
  new StorageError(
    'DATA_DIR_IN_USE',
    `${root} is in use by this process already: stop that node, or ${ownDirectories}`,
  );
