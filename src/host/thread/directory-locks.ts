import type { DirectoryLock } from '../../../storage/index.ts';
import { notLoaded } from '../modes/index.ts';

/**
 * The locks of data directories that the application holds for its thread. If the thread held them, this could happen:
 *
 *   1. The thread runs out of memory while the application computes under a lock, and sees no event.
 *   2. Another process gets the directory and starts the node again, which ends the sessions of the former run at once.
 *   3. The lock is granted to someone else, while the first holder still trusts its deadline.
 */
export class DirectoryLocks {
  readonly #locks = new Map<number, Promise<DirectoryLock>>();
  #lastId = 0;

  /** Loads LevelDB ahead of `lock`, while the thread loads its own program. `lock` reports a failure. */
  prepare(): void {
    loadLock().catch(() => undefined);
  }

  /** Makes one attempt. Resolves to a number for `unlock`. */
  async lock(dataDir: string): Promise<number> {
    this.#lastId += 1;
    const id = this.#lastId;
    const locking = loadLock().then(({ lockDataDir }) => lockDataDir(dataDir, { waitMs: 0 }));
    this.#locks.set(id, locking);
    await locking.catch((error: unknown) => {
      this.#locks.delete(id);
      throw error;
    });
    return id;
  }

  async unlock(id: number): Promise<void> {
    try {
      await (await this.#locks.get(id))?.close();
    } finally {
      this.#locks.delete(id);
    }
  }

  /** Call it when the thread can write no more, and all handles are lost. Never rejects. */
  async unlockAll(): Promise<void> {
    await Promise.allSettled([...this.#locks.keys()].map((id) => this.unlock(id)));
  }
}

/** The lock needs the native module of LevelDB, which a client does not load. */
const loadLock = (): Promise<typeof import('./store-lock.ts')> => import('./store-lock.ts').catch(notLoaded);
