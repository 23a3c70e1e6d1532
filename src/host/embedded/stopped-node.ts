import { mkdtemp } from 'node:fs/promises';
import { dirname, resolve as resolvePath } from 'node:path';
import {
  type CopiedNode,
  copyDataDir,
  LevelDbStore,
  removePath,
  resetDataDir as reset,
} from '../../../storage/index.ts';
import { knownLevels } from '../../commands/index.ts';
import { BackendError, DataDirInUseError } from '../../errors.ts';
import { readStoredBackup, type StoredBackup } from '../../node/index.ts';
import { codeOf, messageOf } from '../../platform/index.ts';

/**
 * Reads a backup from the data directory of a stopped node, without changing its data. A copy of the data is read, which
 * is written beside `near` and removed again. Rejects with `DATA_DIR_IN_USE` while a process has the directory open, and
 * with `BACKEND` if its data is damaged.
 */
export async function backupOfStoppedNode(dataDir: string, near: string): Promise<StoredBackup & CopiedNode> {
  const copy = await mkdtemp(resolvePath(dirname(near), '.holdfast-copy-'));
  try {
    const copied = await new Promise<CopiedNode>((resolve, reject) =>
      copyDataDir(dataDir, copy, (outcome) => (outcome.ok ? resolve(outcome.value) : reject(outcome.error))),
    );
    const store = new LevelDbStore({ dataDir: copy, nodeId: copied.nodeId, levelMax: knownLevels.max });
    const backup = await new Promise<StoredBackup>((resolve, reject) =>
      readStoredBackup(store, (outcome) => (outcome.ok ? resolve(outcome.value) : reject(outcome.error))),
    );
    return { ...backup, ...copied };
  } catch (error) {
    const text = messageOf(error);
    // A message about the copy must name the directory that was given. The copy is removed, so the original message goes.
    throw publicErrorOf(error, text.replaceAll(copy, dataDir), text.includes(copy) ? {} : { cause: error });
  } finally {
    await removePath(copy);
  }
}

/** See `resetDataDir` of the package. */
export const resetDataDir = (dataDir: string): Promise<void> =>
  new Promise((resolve, reject) => {
    reset(dataDir, (outcome) => (outcome.ok ? resolve() : reject(publicErrorOf(outcome.error, outcome.error.message))));
  });

const publicErrorOf = (cause: unknown, text: string, options: ErrorOptions = { cause }): Error =>
  new (codeOf(cause) === 'DATA_DIR_IN_USE' ? DataDirInUseError : BackendError)(text, options);
