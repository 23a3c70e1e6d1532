/**
 * Access to the data directory of a stopped node, for a reset or a copy. Root may do that in the directory of another
 * user, who can put links into it at any time. Root then writes only through descriptors that it has opened without
 * following a link, and gives what it creates to that user, whose node could not open it otherwise.
 */

import { type BigIntStats, close, constants, fchown, fstat, open, type Stats } from 'node:fs';
import { lstat, mkdir, mkdtemp, readdir, rm, rmdir, stat, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { StorageError } from '../errors.ts';
import { codeOf, toStorageError } from '../translate-error.ts';
import { type DirectoryLock, lockDirectory, openLock } from './directory-lock.ts';
import { isMissing, type Layout, layoutOf, makeDirectory, noNodeData } from './layout.ts';

export interface StoppedDirectory {
  /** The paths to use. They are valid until the work ends. */
  readonly layout: Layout;
  lock(): Promise<DirectoryLock>;
  /** Creates a directory unless it exists, and returns the path to use for it. */
  enter(path: string): Promise<string>;
  /** The attributes of a file or directory that is about to be read. */
  inspect(path: string): Promise<BigIntStats>;
}

/** Runs `work` in the directory. Rejects with a `StorageError`. */
export async function inStoppedDirectory<T>(
  layout: Layout,
  work: (directory: StoppedDirectory) => Promise<T>,
): Promise<T> {
  const foreign = process.geteuid?.() === 0 && (await othersCanChange(layout)) ? new ForeignDirectory() : undefined;
  try {
    return await work(foreign === undefined ? ownDirectory(layout) : await foreign.open(layout.root));
  } catch (error) {
    const failure = toStorageError(error, layout.root);
    throw foreign?.withRealPaths(failure) ?? failure;
  } finally {
    await foreign?.close();
  }
}

const ownDirectory = (layout: Layout): StoppedDirectory => ({
  layout,
  lock: () => lockDirectory(layout),
  enter: makeDirectory,
  inspect: (path) => stat(path, { bigint: true }),
});

const groupOrOthersWrite = 0o022;
const sticky = 0o1000;

/** Whether a user other than root can change what the paths in the directory lead to. */
async function othersCanChange({ root, identity, lock }: Layout): Promise<boolean> {
  const above: string[] = [];
  for (let path = root; dirname(path) !== path; path = dirname(path)) above.unshift(dirname(path));
  // From the top, so that each path is examined only after those that could redirect it.
  for (const path of [...above, root, identity, lock]) {
    const found = await lstat(path).catch(() => undefined);
    // In a directory such as /tmp, everybody can take a free name, but not that of another user's file.
    if (found === undefined && path !== identity && path !== lock) return true;
    if (found === undefined) continue;
    const isOpen = (found.mode & groupOrOthersWrite) !== 0 && !(above.includes(path) && (found.mode & sticky) !== 0);
    if (found.uid !== 0 || isOpen) return true;
  }
  return false;
}

/** The directory of another user, as root uses it. */
class ForeignDirectory {
  readonly #descriptors: number[] = [];
  /** The paths that were used in place of real ones. */
  readonly #realPaths = new Map<string, string>();
  #owner: Pick<Stats, 'uid' | 'gid'> = { uid: 0, gid: 0 };

  async open(root: string): Promise<StoppedDirectory> {
    const descriptor = await promisify(open)(root, constants.O_DIRECTORY).catch((error: unknown) => {
      throw isMissing(error) ? noNodeData(root) : error;
    });
    const layout = layoutOf(await this.#pin(descriptor, root));
    this.#owner = await ownerOf(layout);
    return {
      layout,
      lock: () =>
        lockDirectory(layout, {
          openClaim: () => this.#openFile(layout.claim, constants.O_RDONLY),
          // The claim may be a hard link to any file, so root does not write its process id there.
          takeLock: () => this.#takeLock(layout),
        }),
      enter: (path) => this.#enter(path),
      inspect: inspectWithoutLink,
    };
  }

  withRealPaths({ code, message, cause }: StorageError): StorageError {
    return new StorageError(code, this.#realText(message), cause);
  }

  async close(): Promise<void> {
    for (const descriptor of this.#descriptors.splice(0)) await promisify(close)(descriptor);
  }

  /**
   * LevelDB follows links, and writes several files when it opens a database. So it gets a temporary directory of root,
   * whose `LOCK` leads to the node's. The descriptor of that file stays open, because closing it would end the lock.
   */
  async #takeLock({ root, lock }: Layout): Promise<DirectoryLock> {
    const path = join(await this.#enter(lock), 'LOCK');
    const lockFile = await this.#pin(await this.#openFile(path, constants.O_RDWR), path);
    // A container with a read-only root has no temporary directory.
    const outside = await mkdtemp(join(tmpdir(), 'holdfast-lock-')).catch(() => undefined);
    const folder = outside ?? (await mkdtemp(join(root, '.lock-')));
    const database = outside ?? (await this.#pinOwnFolder(folder));
    this.#realPaths.set(database, this.#realText(lock));
    try {
      await symlink(lockFile, join(database, 'LOCK'));
      return await openLock(database);
    } finally {
      // A failure here must not leave the lock taken.
      await removeFolder(folder, database).catch(() => undefined);
    }
  }

  /** The owner of the data can put another folder in place of root's new one, but cannot write into one of root. */
  async #pinOwnFolder(path: string): Promise<string> {
    const descriptor = await openWithoutLink(path, constants.O_DIRECTORY);
    const pinned = await this.#pin(descriptor, path);
    const { uid, mode } = await promisify(fstat)(descriptor);
    if (uid === 0 && (mode & groupOrOthersWrite) === 0 && (await readdir(pinned)).length === 0) return pinned;
    const remedy = 'set TMPDIR to a writable directory, or run this as the owner of the data';
    throw new StorageError('DATA_DIR_UNSAFE', `${path} is not a new folder that only root can change: ${remedy}`);
  }

  async #enter(path: string): Promise<string> {
    const isNew = await mkdir(path, { mode: 0o700 }).then(() => true, unlessExists);
    const descriptor = await openWithoutLink(path, constants.O_DIRECTORY);
    if (isNew) await this.#giveToOwner(descriptor);
    return await this.#pin(descriptor, path);
  }

  /** Creates the file unless it exists. The caller closes it. */
  async #openFile(path: string, flags: number): Promise<number> {
    const created = await openWithoutLink(path, flags | constants.O_CREAT | constants.O_EXCL).catch(unlessExists);
    if (created === false) return await openWithoutLink(path, flags);
    await this.#giveToOwner(created);
    return created;
  }

  /** If that fails, the node later names the file that it cannot open. */
  async #giveToOwner(descriptor: number): Promise<void> {
    await promisify(fchown)(descriptor, this.#owner.uid, this.#owner.gid).catch(() => undefined);
  }

  /**
   * Keeps the descriptor open, and returns a path that leads to its file even if a link takes its place. Only Linux has
   * such paths; elsewhere the result is `path`.
   */
  async #pin(descriptor: number, path: string): Promise<string> {
    this.#descriptors.push(descriptor);
    const pinned = `/proc/self/fd/${descriptor}`;
    if ((await stat(pinned).catch(() => undefined)) === undefined) return path;
    this.#realPaths.set(pinned, this.#realText(path));
    return pinned;
  }

  #realText(text: string): string {
    // The longest first, because /proc/self/fd/2 is the beginning of /proc/self/fd/25.
    const paths = [...this.#realPaths].sort(([a], [b]) => b.length - a.length);
    return paths.reduce((result, [used, real]) => result.replaceAll(used, () => real), text);
  }
}

/** Removes the files through `pinned`, and then the folder. `rmdir` follows no link. */
async function removeFolder(path: string, pinned: string): Promise<void> {
  for (const name of await readdir(pinned)) await rm(join(pinned, name));
  await rmdir(path);
}

/** The node's files tell best. The directory itself may belong to root, as a mounted volume does. */
async function ownerOf({ identity, lock, root }: Layout): Promise<Stats> {
  const found = await Promise.all([identity, lock].map((path) => lstat(path).catch(() => undefined)));
  return found.find((each) => each !== undefined) ?? (await stat(root));
}

/** Opens a plain file, or with `O_DIRECTORY` a directory. Without `O_NONBLOCK`, a pipe would wait for a writer. */
async function openWithoutLink(path: string, flags: number): Promise<number> {
  const descriptor = await promisify(open)(path, flags | constants.O_NOFOLLOW | constants.O_NONBLOCK, 0o600).catch(
    async (error: unknown) => {
      if (codeOf(error) === 'ELOOP' || codeOf(error) === 'ENOTDIR') await inspectWithoutLink(path);
      throw error;
    },
  );
  if ((flags & constants.O_DIRECTORY) !== 0 || (await promisify(fstat)(descriptor)).isFile()) return descriptor;
  await promisify(close)(descriptor);
  throw notPlain(path);
}

async function inspectWithoutLink(path: string): Promise<BigIntStats> {
  const found = await lstat(path, { bigint: true });
  if (!found.isFile() && !found.isDirectory()) throw notPlain(path);
  return found;
}

function unlessExists(error: unknown): false {
  if (codeOf(error) !== 'EEXIST') throw error;
  return false;
}

const notPlain = (path: string): StorageError =>
  new StorageError(
    'DATA_DIR_UNSAFE',
    `${path} is a link or a special file, which root does not use in a directory that others can change: ` +
      'remove it, or run this as the owner of the data',
  );
