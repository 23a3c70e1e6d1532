import { copyFile, mkdir, readdir, rename, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { syncDirectory } from '../descriptor-sync.ts';
import { StorageError } from '../errors.ts';
import type { Callback } from '../store.ts';
import { toStorageError } from '../translate-error.ts';
import { lockDirectory } from './directory-lock.ts';
import { onBehalfOfOwner } from './directory-owner.ts';
import {
  checkDirectory,
  exists,
  type Layout,
  layoutOf,
  prepareDirectory,
  readText,
  replaceFile,
  tableNumbers,
} from './layout.ts';

/** Total size of the copied files. Files beyond this limit are not copied and stay only in their original place. */
const evidenceBytesMax = 64 * 1024 * 1024;

/**
 * Why this node was quarantined earlier; undefined if it was not. The quarantine lasts until the directory is reset.
 */
export async function readQuarantineReason(layout: Layout): Promise<string | undefined> {
  const text = await readText(layout.verdict);
  return text === undefined ? undefined : (reasonIn(text) ?? unreadableReason);
}

/** An unreadable reason still means that the node is quarantined. */
const unreadableReason = 'this node was quarantined earlier, for a reason that can no longer be read';

function reasonIn(text: string): string | undefined {
  try {
    const verdict: unknown = JSON.parse(text);
    return typeof verdict === 'object' && verdict !== null && 'reason' in verdict ? String(verdict.reason) : undefined;
  } catch {
    return undefined;
  }
}

/** Durably records that this node must not vote or answer any more. The data itself is not changed. */
export async function writeQuarantineReason(layout: Layout, reason: string): Promise<void> {
  await mkdir(layout.quarantine, { recursive: true, mode: 0o700 });
  await replaceFile(layout.verdict, `${JSON.stringify({ reason }, null, 2)}\n`);
}

/**
 * Copies the files that LevelDB would rewrite when it opens the database, up to the size limit. Table files are not
 * copied. Returns the path of the copy.
 */
export async function copyEvidence(layout: Layout, database: string): Promise<string> {
  await mkdir(layout.quarantine, { recursive: true, mode: 0o700 });
  const copy = await freshDirectory(layout, `evidence-${basename(database)}`);
  let bytes = 0;
  for (const name of await readdir(database)) {
    // `LOCK` must not be copied: closing a descriptor of it in this process would release LevelDB's file lock.
    if (!/^(CURRENT|MANIFEST-\d+|\d+\.log|LOG|LOG\.old)$/.test(name)) continue;
    const found = await stat(join(database, name));
    bytes += found.size;
    if (found.isFile() && bytes <= evidenceBytesMax) await copyFile(join(database, name), join(copy, name));
  }
  return copy;
}

/** Moves `paths` into a new directory under `quarantine/`, durably. Missing paths are skipped. */
export async function moveAside(layout: Layout, name: string, paths: readonly string[]): Promise<void> {
  await mkdir(layout.quarantine, { recursive: true, mode: 0o700 });
  const aside = await freshDirectory(layout, name);
  for (const path of paths) {
    if (await exists(path)) await rename(path, join(aside, basename(path)));
  }
  await syncDirectory(aside);
  await syncDirectory(layout.quarantine);
  await syncDirectory(layout.root);
}

async function freshDirectory(layout: Layout, name: string): Promise<string> {
  for (let number = 1; ; number += 1) {
    const path = join(layout.quarantine, `${name}-${number}`);
    if (await exists(path)) continue;
    await mkdir(path, { mode: 0o700 });
    return path;
  }
}

/**
 * Makes a data directory blank again, so that the member can be replaced; the next open creates a new incarnation. The
 * old content is moved to `quarantine/reset-N`, not deleted. Fails with `DATA_DIR_IN_USE` while a node uses the
 * directory, and with `DATA_DIR_UNSAFE`, without any change, if no node has ever used it. If a crash interrupts the
 * call, the node refuses to serve, and the call can be repeated.
 */
export function resetDataDir(dataDir: string, done: Callback): void {
  reset(layoutOf(dataDir)).then(
    () => done({ ok: true, value: undefined }),
    (error: unknown) => done({ ok: false, error: toStorageError(error, dataDir) }),
  );
}

async function reset(layout: Layout): Promise<void> {
  await assertNodeDirectory(layout);
  // Root must not close the directory to others: it may be a volume of root that the node uses through its group.
  await (process.geteuid?.() === 0 ? checkDirectory(layout) : prepareDirectory(layout));
  await onBehalfOfOwner(layout, () => moveDataAside(layout));
}

async function moveDataAside(layout: Layout): Promise<void> {
  const lock = await lockDirectory(layout);
  try {
    const tables = (await tableNumbers(layout)).map((number) => layout.table(number));
    // The identity is moved last: until then it shows that the directory is not blank.
    const parts = [layout.log, layout.segments, ...tables, ...layout.watermarks, layout.verdict, layout.identity];
    if ((await Promise.all(parts.map(exists))).includes(true)) await moveAside(layout, 'reset', parts);
  } finally {
    await lock.close();
  }
}

/**
 * Throws unless a node has used this directory, so that a mistyped path neither looks like a reset node nor moves other
 * files. Every directory that a node has opened contains the lock database. A name such as `log` or `lock` alone proves
 * nothing, because both exist in /var.
 */
async function assertNodeDirectory(layout: Layout): Promise<void> {
  const traces = [layout.identity, ...layout.watermarks, layout.verdict, join(layout.lock, 'CURRENT')];
  if ((await Promise.all(traces.map(exists))).includes(true)) return;
  throw new StorageError('DATA_DIR_UNSAFE', `${layout.root} holds no data of a node: look at the path`);
}
