import type { LockList } from '../api/queries/index.ts';
import type { OpenWaits } from './open-waits.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** Which locks are asked for, as in `list`. */
export interface LockRange {
  readonly prefix: string;
  readonly after: string | undefined;
  readonly limit: number;
}

/** How many locks are read at once. */
const readsMax = 25;

/** Lists the locks that have waiters, by name. Events tell which they are, so the other locks are not read. */
export async function awaitedLocks(
  provider: WatchedProvider,
  waits: OpenWaits,
  { prefix, after = '', limit }: LockRange,
): Promise<LockList['locks']> {
  const names = waits.names.filter((name) => name.startsWith(prefix) && name > after).sort();
  const found: LockList['locks'][number][] = [];
  for (let at = 0; at < names.length && found.length < limit; at += readsMax) {
    const reads = names.slice(at, at + readsMax).map(async (name) => {
      // A lock is the first of those that begin with its name. Unlike `inspect`, this leaves out its queue.
      const { locks } = await provider.list({ consistency: 'local', prefix: name, limit: 1 });
      return locks.filter((lock) => lock.name === name && lock.waiting > 0);
    });
    found.push(...(await Promise.all(reads)).flat());
  }
  return found.slice(0, limit);
}
