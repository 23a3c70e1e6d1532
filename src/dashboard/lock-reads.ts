import type { LockInspection } from '../api/queries/index.ts';
import type { OpenWaits } from './open-waits.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** The reads of locks for one answer. It reads each lock once, and corrects what is remembered of its waits. */
export class LockReads {
  readonly #provider: Pick<WatchedProvider, 'inspect'>;
  readonly #waits: OpenWaits;
  readonly #read = new Map<string, Promise<LockInspection>>();

  constructor(provider: Pick<WatchedProvider, 'inspect'>, waits: OpenWaits) {
    this.#provider = provider;
    this.#waits = waits;
  }

  /** Takes a lock that was read elsewhere. */
  add(lock: LockInspection): void {
    this.#waits.correct(lock);
    this.#read.set(lock.name, Promise.resolve(lock));
  }

  of(name: string): Promise<LockInspection> {
    return this.#read.getOrInsertComputed(name, () => this.anew(name));
  }

  /** Reads the lock as it is now. `of` keeps its answer. */
  async anew(name: string): Promise<LockInspection> {
    const lock = await this.#provider.inspect(name, { consistency: 'local' });
    this.#waits.correct(lock);
    return lock;
  }
}
