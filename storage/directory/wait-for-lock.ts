import { setTimeout as sleep } from 'node:timers/promises';
import { afterByTimer } from '../after.ts';
import { StorageError } from '../errors.ts';
import { type DirectoryLock, lockDirectory } from './directory-lock.ts';
import { layoutOf, prepareDirectory } from './layout.ts';
import { StallWatch } from './stall-watch.ts';

/** Between two attempts, in milliseconds. A random time, so that processes that wait do not always meet. */
const pauseMs = { min: 20, max: 100 };

/** After this time, a single attempt counts as stuck in the file system. Milliseconds. */
const stalledMs = 30_000;

export interface LockOptions {
  /** How long to wait while the directory is in use, in milliseconds. */
  readonly waitMs: number;
  /** Called once if it has to wait, with the reason. */
  readonly waits?: ((reason: string) => void) | undefined;
  /** Ends the wait early. */
  readonly signal?: { readonly aborted: boolean } | undefined;
  /** Makes one attempt, for a lock that another thread is to own. Default: this thread locks the directory. */
  readonly attempt?: ((dataDir: string) => Promise<DirectoryLock>) | undefined;
}

/**
 * Locks a data directory for this process, and creates it if necessary. Pass the lock to the store, which closes it.
 * Rejects with `DATA_DIR_IN_USE`, and who uses it, if that does not end in time.
 */
export async function lockDataDir(dataDir: string, options: LockOptions): Promise<DirectoryLock> {
  const { waitMs, waits, signal, attempt = lockHere } = options;
  const startedAt = performance.now();
  for (let attempts = 1; ; attempts += 1) {
    try {
      return onceClosed(await attempt(dataDir));
    } catch (error) {
      if (!(error instanceof StorageError) || error.code !== 'DATA_DIR_IN_USE') throw error;
      const leftMs = startedAt + waitMs - performance.now();
      if (leftMs <= 0 || signal?.aborted === true) throw waitMs === 0 ? error : afterWait(error, waitMs);
      if (attempts === 1) waits?.(error.message);
      const { min, max } = pauseMs;
      await sleep(Math.min(leftMs, min + Math.random() * (max - min)));
    }
  }
}

const afterWait = ({ message, cause }: StorageError, waitMs: number): StorageError =>
  new StorageError('DATA_DIR_IN_USE', `${message} (waited ${waitMs} ms for it)`, cause);

async function lockHere(dataDir: string): Promise<DirectoryLock> {
  const layout = layoutOf(dataDir);
  let isLate = false;
  const locked = prepareDirectory(layout).then(() => lockDirectory(layout));
  return new Promise((resolve, reject) => {
    const watch = new StallWatch(afterByTimer, stalledMs, () => {
      isLate = true;
      const message = `${layout.root} could not be locked for ${stalledMs} ms: check the disk or file system`;
      reject(new StorageError('OPEN_TIMEOUT', message));
    });
    locked.then(
      (lock) => {
        watch.stop();
        if (isLate) void lock.close();
        else resolve(lock);
      },
      (error: unknown) => {
        watch.stop();
        reject(error);
      },
    );
  });
}

/** A store that fails to open closes the lock, and so does its owner afterwards. */
function onceClosed(lock: DirectoryLock): DirectoryLock {
  let closing: Promise<void> | undefined;
  return {
    close: () => {
      closing ??= lock.close();
      return closing;
    },
  };
}
