import { lchown, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Layout } from './data-directory.ts';

/**
 * Runs work that locks the data directory of a stopped node, and may add to its quarantine. If root does that in the
 * directory of another user, the new files are given to that user afterwards, because its node could not open them.
 */
export async function onBehalfOfOwner<T>(layout: Layout, work: () => Promise<T>): Promise<T> {
  const owner = process.geteuid?.() === 0 ? await ownerOf(layout) : undefined;
  try {
    return await work();
  } finally {
    if (owner !== undefined && owner.uid !== 0) {
      for (const path of [layout.claim, layout.lock, layout.quarantine]) await handOver(path, owner);
    }
  }
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** The node's files tell best. The directory itself may belong to root, as a mounted volume does. */
async function ownerOf({ identity, lock, root }: Layout): Promise<Owner | undefined> {
  const found = await Promise.all([identity, lock, root].map((path) => lstat(path).catch(() => undefined)));
  return found.find((each) => each !== undefined);
}

/**
 * Links are left alone, because they may lead to other files of root. Failures are ignored: on a read-only disk nothing
 * was created, and otherwise the node names the file that it cannot open.
 */
async function handOver(path: string, owner: Owner): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (found?.isDirectory() === true) {
    for (const name of await readdir(path).catch(() => [])) await handOver(join(path, name), owner);
  }
  const isPlain = found !== undefined && (found.isDirectory() || (found.isFile() && found.nlink === 1));
  if (isPlain && found.uid === 0) await lchown(path, owner.uid, owner.gid).catch(() => undefined);
}
