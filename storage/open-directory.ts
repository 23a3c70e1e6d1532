import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Restored } from '../raft/index.ts';
import { type DirectoryLock, lockDirectory } from './directory/directory-lock.ts';
import { readIdentity, writeIdentity } from './directory/identity.ts';
import { type Layout, prepareDirectory, syncAncestors } from './directory/layout.ts';
import { readVerdict, writeVerdict } from './directory/quarantine.ts';
import { isDamage } from './leveldb/preflight.ts';
import type { WatermarkRecord } from './log/watermark-file.ts';
import type { OwnFiles } from './own-files.ts';
import { type OpenedFiles, type RecoveryOptions, recover, removePartialBootstrap } from './recovery.ts';
import type { Identity, RowConsumer } from './store.ts';
import { toStorageError } from './translate-error.ts';

/**
 * A data directory that is locked for this process, and its state. The receiver must close `lock` after everything
 * else.
 */
export type OpenedDirectory =
  | { readonly kind: 'blank'; readonly identity: Identity; readonly lock: DirectoryLock }
  | { readonly kind: 'quarantined'; readonly identity: Identity; readonly lock: DirectoryLock; readonly reason: string }
  | {
      readonly kind: 'member';
      readonly identity: Identity;
      readonly lock: DirectoryLock;
      readonly parts: OpenedFiles;
      readonly restored: Restored;
    };

interface StartOptions {
  readonly nodeId: string;
  readonly levelMax: number;
  readonly random: () => string;
  readonly recovery: RecoveryOptions;
  readonly rows: RowConsumer;
  /** The lock of the directory, if the caller has it already. */
  readonly lock?: DirectoryLock | undefined;
  /** See `Reopening`. */
  readonly previous?: OwnFiles | undefined;
}

/** Locks the directory, increments its run number and verifies the data. If it throws, nothing stays open. */
export async function openDataDirectory(layout: Layout, options: StartOptions): Promise<OpenedDirectory> {
  if (options.lock === undefined) await prepareDirectory(layout);
  const lock = options.lock ?? (await lockDirectory(layout));
  try {
    await removeHalfWritten(layout);
    const found = await readIdentity(layout, options);
    const acknowledged = await options.previous?.admit(found);
    const identity = await raiseRun(layout, found, options);
    const { recovery, rows } = options;
    return await recoverOrQuarantine(layout, { identity, lock, recovery, rows, acknowledged });
  } catch (error) {
    await lock.close();
    throw toStorageError(error, layout.root);
  }
}

async function raiseRun(
  layout: Layout,
  found: Identity | undefined,
  { nodeId, random }: StartOptions,
): Promise<Identity> {
  if (found === undefined) await syncAncestors(layout.root);
  const before = found ?? { clusterId: undefined, nodeId, incarnation: random(), run: 0 };
  const identity = { ...before, run: before.run + 1 };
  await writeIdentity(layout, identity);
  return identity;
}

/** Removes the temporary file that a crash during `writeIdentity` leaves behind. */
async function removeHalfWritten(layout: Layout): Promise<void> {
  for (const name of await readdir(layout.root)) {
    if (/^identity\.json\.[0-9a-f]+\.new$/.test(name)) await rm(join(layout.root, name), { force: true });
  }
}

async function recoverOrQuarantine(
  layout: Layout,
  given: Pick<StartOptions, 'recovery' | 'rows'> & {
    readonly identity: Identity;
    readonly lock: DirectoryLock;
    readonly acknowledged: WatermarkRecord | undefined;
  },
): Promise<OpenedDirectory> {
  const { identity, lock, recovery, rows, acknowledged } = given;
  const { clusterId } = identity;
  const verdict = await readVerdict(layout);
  if (verdict !== undefined) return { kind: 'quarantined', identity, lock, reason: verdict.reason };
  try {
    if (clusterId === undefined) {
      await removePartialBootstrap(layout);
      return { kind: 'blank', identity, lock };
    }
    const found = await recover(layout, { ...identity, clusterId }, { ...recovery, rows, acknowledged });
    return { kind: 'member', lock, ...found };
  } catch (error) {
    if (!isDamage(error)) throw error;
    await writeVerdict(layout, { kind: 'damaged', reason: error.message });
    return { kind: 'quarantined', identity, lock, reason: error.message };
  }
}
