import { type DirectoryLock, lockDataDir, networkFileSystem } from '../../../storage/index.ts';
import { errorFor } from '../../gateway/index.ts';
import { asError, failureOf } from '../../node/index.ts';
import { optionAdvice } from '../../platform/index.ts';
import type { NodeSettings } from '../../settings.ts';
import { removeHostRecord } from './host-record.ts';

type DirectorySettings = Pick<
  NodeSettings,
  'dataDir' | 'dataDirTimeout' | 'allowNetworkFileSystem' | 'logger' | 'application' | 'founders'
>;

/** Locks the data directory of a node, and waits for it while it is in use, until `signal` aborts. Rejects with a `LockError`. */
export async function lockFor(settings: DirectorySettings, signal?: AbortSignal): Promise<DirectoryLock> {
  const { dataDir, dataDirTimeout, allowNetworkFileSystem, logger } = settings;
  const network = allowNetworkFileSystem ? undefined : await networkFileSystem(dataDir);
  if (network !== undefined) {
    const remedy = 'use a local disk, or set allowNetworkFileSystem if its locks are reliable';
    logger.warn({ dataDir }, `the data directory is on ${network}, where two nodes may open it at once: ${remedy}`);
  }
  try {
    const waits = (reason: string): void => logger.info({ reason }, `waits up to ${dataDirTimeout} ms for ${dataDir}`);
    const attempt = settings.application?.lockDirectory;
    const lock = await lockDataDir(dataDir, { waitMs: dataDirTimeout, waits, signal, attempt });
    // Processes that share a node must see that this one does not.
    await removeHostRecord(dataDir).catch(() => undefined);
    return lock;
  } catch (error) {
    const failure = failureOf(asError(error));
    // The processes of a fleet cannot share a node.
    const remedy = settings.founders === undefined ? optionAdvice.share : 'Give each process a directory of its own';
    throw errorFor(failure.code === 'DATA_DIR_IN_USE' ? { ...failure, text: `${failure.text}. ${remedy}` } : failure);
  }
}
