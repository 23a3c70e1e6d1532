import { copyFile, mkdir, readdir } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { exists, type Layout, layoutOf, readText } from './data-directory.ts';
import { lockDirectory } from './directory-lock.ts';
import { StorageError } from './errors.ts';
import type { Callback } from './store.ts';
import { toStorageError } from './translated.ts';

/**
 * Copies the data of a stopped node into the existing, empty directory `to`, and returns the id of the node. The data is
 * locked during that time and not changed. A copy must only be read: a node with it would be an old copy of itself.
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
  const lock = await lockDirectory(layout);
  try {
    for (const { name } of await readdir(layout.root, { withFileTypes: true })) {
      if (/^(identity\.json|watermark\.[ab]|log|segments|table-\d+)$/.test(name))
        await copyAll(join(layout.root, name), join(to, name));
    }
    // The node is quarantined while this file exists, so its copy must be, too.
    if (await exists(layout.verdict)) await copyAll(layout.verdict, join(to, relative(layout.root, layout.verdict)));
  } finally {
    await lock.close();
  }
  return nodeId;
}

async function copyAll(from: string, to: string): Promise<void> {
  const entries = await readdir(from, { withFileTypes: true }).catch(() => undefined);
  await mkdir(entries === undefined ? dirname(to) : to, { recursive: true, mode: 0o700 });
  if (entries === undefined) return copyFile(from, to);
  for (const { name } of entries) await copyAll(join(from, name), join(to, name));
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
