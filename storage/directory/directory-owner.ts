import { constants } from 'node:fs';
import { lchown, lstat, open, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Layout, layoutOf } from './layout.ts';

/**
 * Runs work that locks the data directory of a stopped node, and may add to its quarantine. If root does that in the
 * directory of another user, the new files are given to that user afterwards, because its node could not open them.
 */
export async function onBehalfOfOwner<T>(layout: Layout, work: () => Promise<T>): Promise<T> {
  if (process.geteuid?.() !== 0) return await work();
  return await inDirectory(layout.root, constants.O_RDONLY, async (root) => {
    const opened = layoutOf(root);
    const owner = await ownerOf(opened);
    try {
      return await work();
    } finally {
      if (owner.uid !== 0) {
        for (const path of [opened.claim, opened.lock, opened.quarantine]) await handOver(path, owner);
      }
    }
  });
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** The node's files tell best. The directory itself may belong to root, as a mounted volume does. */
async function ownerOf({ identity, lock, root }: Layout): Promise<Owner> {
  const found = await Promise.all([identity, lock].map((path) => lstat(path).catch(() => undefined)));
  return found.find((each) => each !== undefined) ?? (await stat(root));
}

/**
 * Links are left alone, because they may lead to other files of root. Failures are ignored: on a read-only disk nothing
 * was created, and otherwise the node names the file that it cannot open.
 */
async function handOver(path: string, owner: Owner): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (found?.isDirectory() === true) {
    await inDirectory(path, constants.O_NOFOLLOW, async (directory) => {
      for (const name of await readdir(directory)) await handOver(join(directory, name), owner);
    }).catch(() => undefined);
  }
  const isPlain = found !== undefined && (found.isDirectory() || (found.isFile() && found.nlink === 1));
  if (isPlain && found.uid === 0) await lchown(path, owner.uid, owner.gid).catch(() => undefined);
}

/**
 * Opens a directory, and gives `work` a path that leads to it even if its owner replaces it by a link meanwhile. Only
 * Linux has such paths; elsewhere `work` gets the original one.
 */
async function inDirectory<T>(path: string, flags: number, work: (directory: string) => Promise<T>): Promise<T> {
  const handle = await open(path, flags | constants.O_DIRECTORY);
  try {
    const byDescriptor = `/proc/self/fd/${handle.fd}`;
    const found = await stat(byDescriptor).catch(() => undefined);
    return await work(found === undefined ? path : byDescriptor);
  } finally {
    await handle.close();
  }
}
