import { randomBytes } from 'node:crypto';
import { mkdtemp, readdir, rm, rmdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { BackendError } from '../../errors.ts';

/** The longest path of a socket that all systems accept, in bytes. macOS has the lowest limit. */
const pathBytesMax = 103;

const prefix = '.socket-';
const elsewhere = 'holdfast-';

/**
 * A new path for the socket of a node: in its data directory, or in a new folder for this user alone if that path would
 * be too long. Each host has its own, so one that ends late cannot remove the socket of its successor.
 */
export async function newSocketPath(dataDir: string): Promise<string> {
  const name = randomBytes(4).toString('hex');
  if (process.platform === 'win32') return `\\\\.\\pipe\\holdfast-${name}${randomBytes(12).toString('hex')}`;
  const near = join(resolve(dataDir), `${prefix}${name}`);
  if (fits(near)) return near;
  const folder = join(tmpdir(), elsewhere);
  if (fits(join(`${folder}XXXXXX`, 'node'))) return join(await mkdtemp(folder), 'node');
  const text = `the path of a socket has at most ${pathBytesMax} bytes, and neither ${resolve(dataDir)} nor ${tmpdir()} allows that`;
  throw new BackendError(`${text}: use a shorter dataDir, or set TMPDIR to a shorter path`);
}

const fits = (path: string): boolean => Buffer.byteLength(path) <= pathBytesMax;

/**
 * Removes the sockets that killed hosts of this directory have left. `last` is that of the latest host. Only the process
 * that has locked the directory may call this.
 */
export async function removeOldSockets(dataDir: string, last: string | undefined): Promise<void> {
  const root = resolve(dataDir);
  const left = (await readdir(root)).filter((name) => name.startsWith(prefix));
  await Promise.all(left.map((name) => rm(join(root, name), { force: true })));
  if (last !== undefined && isElsewhere(last)) await removeSocket(last);
}

/** Removes the socket at a path from `newSocketPath`, with the folder that was made for it. */
export async function removeSocket(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  await rm(path, { force: true });
  // Not recursive: the folder has nothing but the socket.
  if (isElsewhere(path)) await rmdir(dirname(path)).catch(() => undefined);
}

const isElsewhere = (path: string): boolean =>
  basename(path) === 'node' && basename(dirname(path)).startsWith(elsewhere);
