import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm, rmdir, stat, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { BackendError } from '../../errors.ts';
import { messageOf } from '../../platform/index.ts';

/** Two full paths of one data directory. They are equal unless there is a link above it. */
export interface Spellings {
  /** Without links. */
  readonly real: string;
  /** As the program has named it. A link in it may have moved since. */
  readonly given: string;
}

/** The longest path of a socket that all systems accept, in bytes. macOS has the lowest limit. */
const pathBytesMax = 103;

const prefix = '.socket-';
const elsewhere = 'holdfast-';

/**
 * The place of the socket of a host. Each host has its own, so one that ends late cannot remove the socket of its successor.
 *
 * The path of a socket is short, so the host takes the first of these that fits: the real path of the data directory, its
 * given path, and a new temporary folder for this user alone. That comes last, because it may be read-only, or private to
 * one service or container. Processes of all releases read the path from the record of the host.
 */
export class HostSocket {
  #path: string;
  /** The path without links, which may be too long for a socket. */
  readonly #file: string;

  private constructor(path: string, file: string = path) {
    this.#path = path;
    this.#file = file;
  }

  /** The data directory must exist. Rejects with a `BackendError` if there is no place. */
  static async choose({ real, given }: Spellings): Promise<HostSocket> {
    const id = randomBytes(4).toString('hex');
    if (process.platform === 'win32') {
      return new HostSocket(`\\\\.\\pipe\\holdfast-${id}${randomBytes(12).toString('hex')}`);
    }
    const [file, linked] = [join(real, `${prefix}${id}`), join(given, `${prefix}${id}`)];
    if (fits(file)) return new HostSocket(file);
    if (fits(linked) && (await isSameFile(given, real))) return new HostSocket(linked, file);
    return new HostSocket(await temporaryPath(real));
  }

  /** Where the host listens at first, and where other processes connect. */
  get path(): string {
    return this.#path;
  }

  /** Whether the path has a link of the program, such as `current`, which may move while the host runs. */
  get isBelowLink(): boolean {
    return this.#path !== this.#file && !isElsewhere(this.#path);
  }

  /** Rejects with a `BackendError` if that link moved before the host listened, so that the socket is in another directory. */
  async verifyPlace(): Promise<void> {
    if (!this.isBelowLink || (await fileAt(this.#file)) !== undefined) return;
    throw new BackendError(`a link in ${dirname(this.#path)} has moved while its node started: open the node again`);
  }

  /** If that link has moved, makes another one in a temporary folder. Returns whether `path` has changed. */
  async replaceMovedLink(): Promise<boolean> {
    if (!this.isBelowLink || (await isSameFile(this.#path, this.#file))) return false;
    // If the socket itself is gone, the directory may be that of another host by now.
    if ((await fileAt(this.#file)) === undefined) return false;
    const path = await temporaryPath(dirname(this.#file));
    await symlink(this.#file, path).catch(async (error: unknown) => {
      await removeSocket(path);
      throw error;
    });
    this.#path = path;
    return true;
  }

  /** Removes the socket, with the folder that was made for it. */
  async remove(): Promise<void> {
    await removeSocket(this.#file);
    if (isElsewhere(this.#path)) await removeSocket(this.#path);
  }
}

/**
 * The paths at which a process tries the socket that a host has named. That path may lead nowhere here: its link has moved,
 * or another container has mounted the directory elsewhere. So a socket in the directory is also tried by an own path.
 */
export function pathsTo(socket: string, { real, given }: Spellings): readonly string[] {
  const name = basename(socket);
  const own = name.startsWith(prefix) ? [join(real, name), join(given, name)].find(fits) : undefined;
  return own === undefined || own === socket ? [socket] : [socket, own];
}

/**
 * Removes the sockets that killed hosts of this directory have left. `last` is that of the latest host. Only the process
 * that has locked the directory may call this.
 */
export async function removeOldSockets(dataDir: string, last: string | undefined): Promise<void> {
  const left = (await readdir(dataDir)).filter((name) => name.startsWith(prefix));
  await Promise.all(left.map((name) => rm(join(dataDir, name), { force: true })));
  if (last !== undefined && isElsewhere(last)) await removeSocket(last);
}

async function temporaryPath(dataDir: string): Promise<string> {
  const folder = join(tmpdir(), elsewhere);
  const limit = `a socket path can have at most ${pathBytesMax} bytes`;
  if (!fits(join(`${folder}XXXXXX`, 'node'))) {
    const text = `${limit}, and both ${dataDir} and ${tmpdir()} are too long`;
    throw new BackendError(`${text}: use a shorter dataDir, or set TMPDIR to a shorter path`);
  }
  try {
    return join(await mkdtemp(folder), 'node');
  } catch (cause) {
    const text = `${limit}, so ${dataDir} is too long, and ${tmpdir()} cannot be used (${messageOf(cause)})`;
    throw new BackendError(`${text}: use a shorter dataDir, or set TMPDIR to a writable folder`, { cause });
  }
}

async function removeSocket(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  await rm(path, { force: true });
  // Not recursive: the folder has nothing but the socket.
  if (isElsewhere(path)) await rmdir(dirname(path)).catch(() => undefined);
}

const fits = (path: string): boolean => Buffer.byteLength(path) <= pathBytesMax;

const isElsewhere = (path: string): boolean =>
  basename(path) === 'node' && basename(dirname(path)).startsWith(elsewhere);

async function isSameFile(one: string, other: string): Promise<boolean> {
  const file = await fileAt(one);
  return file !== undefined && file === (await fileAt(other));
}

const fileAt = (path: string): Promise<string | undefined> =>
  stat(path, { bigint: true }).then(
    ({ dev, ino }) => `${dev}:${ino}`,
    () => undefined,
  );
