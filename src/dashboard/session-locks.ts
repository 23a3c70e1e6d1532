import { continuing } from '../api/queries/index.ts';
import type { Clock } from '../platform/index.ts';
import type { SessionLock, SessionLocks } from './answers.ts';
import type { WatchedProvider } from './watched-provider.ts';

const pageLocks = 1_000;

/** How many locks are searched, how many are named, and for how long the search may take in milliseconds. */
const searchedMax = 200_000;
const namedMax = 20;
const searchMsMax = 3_000;

/**
 * Finds the locks that a session holds, so that an operator sees who is affected when it ends. It reads the lock table
 * by name until it has found them all, so it is only for requests of an operator.
 */
export async function locksOf(provider: WatchedProvider, clock: Clock, session: number): Promise<SessionLocks> {
  const local = { consistency: 'local' } as const;
  const first = await provider.sessions(local);
  const total = first.sessions.find((each) => each.session === session)?.holds ?? 0;
  const until = clock.now() + searchMsMax;
  const locks: SessionLock[] = [];
  let after: string | undefined;
  for (let searched = 0; searched < searchedMax && clock.now() < until; searched += pageLocks) {
    const isDone = locks.length >= Math.min(total, namedMax);
    if (isDone) break;
    const page = continuing(first, await provider.list({ ...local, limit: pageLocks, after }));
    for (const { name, holders, waiting } of page.locks) {
      for (const { sticky, lockDelay } of holders.filter((holder) => holder.session === session)) {
        locks.push({ name, waiting, sticky, ...(lockDelay !== undefined && { lockDelay }) });
      }
    }
    after = page.locks.at(-1)?.name;
    if (page.locks.length < pageLocks) break;
    // Other requests of this process come first.
    await new Promise<void>((resolve) => clock.soon(resolve));
  }
  return { total, locks: locks.slice(0, namedMax) };
}
