import { once } from 'node:events';
import { type BigIntStats, lstatSync, unlinkSync } from 'node:fs';
import { connect, type Server } from 'node:net';
import { dirname } from 'node:path';
import { wrongType } from '../errors.ts';
import { codeOf, messageOf } from '../platform/index.ts';
import { connectionsMax } from './connections.ts';

/** Who may connect: only the user of this process, or also the group of the socket. */
export type SocketAccess = 'user' | 'group';

const umasks: Readonly<Record<SocketAccess, number>> = { user: 0o177, group: 0o117 };

/**
 * Lets the server listen at a path from `socketPath`. It replaces a socket that no process listens at, and rejects with a TypeError
 * for any other file. Resolves to a function that removes the socket.
 */
export async function listenAt(server: Server, path: string, access: SocketAccess): Promise<() => void> {
  try {
    const dead = await deadSocketAt(path);
    // Another sidecar may have replaced it during the check. Then the next step fails.
    if (dead !== undefined && isAt(path, dead)) removeDead(path, dead);
    await listenPrivately(server, path, access);
  } catch (error) {
    throw explained(error, path);
  }
  const own = statOf(path);
  // Closing removes whatever has this path by now, which could be the socket of a successor.
  return () => void (own !== undefined && isAt(path, own) ? server.close() : server.unref());
}

/** The socket gets its mode as it is created. A later `chmod` would leave a moment in which anybody can connect. */
async function listenPrivately(server: Server, path: string, access: SocketAccess): Promise<void> {
  const before = process.umask(umasks[access]);
  try {
    server.listen({ path, backlog: connectionsMax, exclusive: true });
  } finally {
    process.umask(before);
  }
  await once(server, 'listening');
}

/** Undefined if nothing has this path. */
async function deadSocketAt(path: string): Promise<BigIntStats | undefined> {
  const found = statOf(path);
  if (found === undefined) return undefined;
  if (!found.isSocket()) throw wrongType(`${path} exists and is not a socket. Choose another path, or remove it`);
  const probe = connect({ path });
  const failure = await once(probe, 'connect').then(
    () => undefined,
    (error: unknown) => error,
  );
  probe.destroy();
  if (codeOf(failure) === 'ECONNREFUSED' || codeOf(failure) === 'ENOENT') return found;
  if (codeOf(failure) === 'EACCES') {
    const remedy = 'If no sidecar listens there, remove it. Otherwise choose another path';
    throw wrongType(
      `the socket ${path} belongs to user ${found.uid}, and this process may not connect to it. ${remedy}`,
    );
  }
  // The second case is a process that is paused, or has not accepted its connections yet.
  throw failure === undefined || codeOf(failure) === 'EAGAIN' ? inUse(path) : failure;
}

function removeDead(path: string, { uid }: BigIntStats): void {
  try {
    unlinkSync(path);
  } catch (error) {
    // In a directory with the sticky bit, such as /tmp, only the owner may remove a file.
    if (codeOf(error) !== 'EPERM') throw error;
    throw wrongType(`the dead socket ${path} belongs to user ${uid}. Remove it as that user, or choose another path`);
  }
}

const inUse = (path: string): Error =>
  wrongType(`another process listens at ${path}. Wait until it has ended, or choose another path`);

function explained(error: unknown, path: string): unknown {
  const code = codeOf(error);
  if (code === 'INVALID_ARGUMENT') return error;
  if (code === 'EADDRINUSE') return inUse(path);
  // Node.js reports a missing directory as a lack of permission.
  const advice = `Check that the directory ${dirname(path)} exists, and that this user may write to it`;
  return wrongType(`the socket ${path} cannot be created (${code ?? messageOf(error)}). ${advice}`);
}

const statOf = (path: string): BigIntStats | undefined => lstatSync(path, { bigint: true, throwIfNoEntry: false });

/** A new file can get the inode of a removed one, so the time counts too. Unlike `ctime`, it survives a `chgrp`. */
function isAt(path: string, { ino, mtimeNs }: BigIntStats): boolean {
  const found = statOf(path);
  return found?.ino === ino && found.mtimeNs === mtimeNs;
}
