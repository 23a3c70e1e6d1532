import { copyFile, readdir, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { removePath, renamePath } from '../busy-files.ts';
import { syncDirectory } from '../descriptor-sync.ts';
import type { Callback, SoundDataVerdict } from '../store.ts';
import { toStorageError } from '../translate-error.ts';
import {
  checkDirectory,
  exists,
  type Layout,
  layoutOf,
  makeDirectory,
  noNodeData,
  prepareDirectory,
  readText,
  replaceFile,
  tableNumbers,
} from './layout.ts';
import { inStoppedDirectory, type StoppedDirectory } from './stopped-directory.ts';

/** Total size of the copied files. Files beyond this limit are not copied and stay only in their original place. */
const evidenceBytesMax = 64 * 1024 * 1024;

/** Why a node is quarantined. */
export type Verdict = SoundDataVerdict | { readonly kind: 'damaged'; readonly reason: string };

/** Undefined unless this node was quarantined earlier. The quarantine lasts until the directory is reset. */
export async function readVerdict(layout: Layout): Promise<Verdict | undefined> {
  const text = await readText(layout.verdict);
  return text === undefined ? undefined : (verdictIn(text) ?? unreadable);
}

/** Whether the directory was quarantined as the copy of a running node. */
export const isRefusedCopy = async (dataDir: string): Promise<boolean> =>
  (await readVerdict(layoutOf(dataDir)))?.kind === 'copy';

/** An unreadable verdict still means that the node is quarantined. */
const unreadable: Verdict = {
  kind: 'damaged',
  reason: 'this node was quarantined earlier, for a reason that can no longer be read',
};

/** A verdict without a kind may be one of damage. */
function verdictIn(text: string): Verdict | undefined {
  try {
    const found: unknown = JSON.parse(text);
    if (typeof found !== 'object' || found === null || !('reason' in found)) return undefined;
    return {
      kind: 'kind' in found && (found.kind === 'outlived' || found.kind === 'copy') ? found.kind : 'damaged',
      reason: String(found.reason),
    };
  } catch {
    return undefined;
  }
}

/** Durably records that this node must not vote or answer any more. The data itself is not changed. */
export async function writeVerdict(layout: Layout, verdict: Verdict): Promise<void> {
  await makeDirectory(layout.quarantine);
  await replaceFile(layout.verdict, `${JSON.stringify(verdict, null, 2)}\n`);
}

/**
 * Copies the files that LevelDB would rewrite when it opens the database, up to the size limit. Table files are not
 * copied. Returns the path of the copy.
 */
export async function copyEvidence(layout: Layout, database: string): Promise<string> {
  const copy = await makeDirectory(await unusedPath(layout.quarantine, `evidence-${basename(database)}`));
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

/**
 * Moves `paths` into a new directory under `quarantine/`, durably. Missing paths are skipped. `enter` creates that
 * directory.
 */
export async function moveAside(
  layout: Layout,
  name: string,
  paths: readonly string[],
  enter: StoppedDirectory['enter'] = makeDirectory,
): Promise<void> {
  const aside = await enter(await unusedPath(layout.quarantine, name));
  for (const path of paths) {
    if (await exists(path)) await renamePath(path, join(aside, basename(path)));
  }
  await syncDirectory(aside);
  await syncDirectory(layout.quarantine);
  await syncDirectory(layout.root);
}

async function unusedPath(directory: string, name: string): Promise<string> {
  for (let number = 1; ; number += 1) {
    const path = join(directory, `${name}-${number}`);
    if (!(await exists(path))) return path;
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

function reset(layout: Layout): Promise<void> {
  return inStoppedDirectory(layout, async (directory) => {
    await assertNodeDirectory(directory.layout);
    // Root must not close the directory to others: it may be a volume of root that the node uses through its group.
    await (process.geteuid?.() === 0 ? checkDirectory(layout) : prepareDirectory(layout));
    const lock = await directory.lock();
    try {
      await moveDataAside(directory);
    } finally {
      await lock.close();
    }
  });
}

/**
 * Like `resetDataDir`, but deletes the data of a member that has left its cluster. The caller has the lock of the directory, and
 * its store is closed. Changes nothing if the node is quarantined, and never deletes anything in `quarantine/`.
 */
export async function discardMemberData(dataDir: string): Promise<void> {
  const layout = layoutOf(dataDir);
  if (await exists(layout.verdict)) return;
  // Moving is much quicker than deleting, so a crash hardly ever leaves a part of the data in place.
  await moveAside({ ...layout, quarantine: layout.discarded }, 'left', [
    ...(await dataToMove(layout)),
    layout.identity,
  ]);
  await removePath(layout.discarded);
}

async function moveDataAside({ layout, enter }: StoppedDirectory): Promise<void> {
  const data = await dataToMove(layout);
  if (!(await Promise.all([...data, layout.verdict, layout.identity].map(exists))).includes(true)) return;
  const quarantine = await enter(layout.quarantine);
  // The identity is moved last: until then it shows that the directory is not blank.
  const parts = [...data, join(quarantine, basename(layout.verdict)), layout.identity];
  await moveAside({ ...layout, quarantine }, 'reset', parts, enter);
}

async function dataToMove(layout: Layout): Promise<readonly string[]> {
  const tables = (await tableNumbers(layout)).map((number) => layout.table(number));
  return [layout.log, layout.segments, ...tables, ...layout.watermarks];
}

/**
 * Throws unless a node has used this directory, so that a mistyped path neither looks like a reset node nor moves other
 * files. Every directory that a node has opened contains the lock database. A name such as `log` or `lock` alone proves
 * nothing, because both exist in /var.
 */
async function assertNodeDirectory(layout: Layout): Promise<void> {
  const traces = [
    layout.identity,
    ...layout.watermarks,
    layout.verdict,
    ...['CURRENT', 'LOCK'].map((name) => join(layout.lock, name)),
  ];
  if ((await Promise.all(traces.map(exists))).includes(true)) return;
  throw noNodeData(layout.root);
}
