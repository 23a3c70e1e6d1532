import { continuing } from '../api/queries/index.ts';
import { type Clock, sleep } from '../platform/index.ts';
import type { OpenWaits } from './open-waits.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** How many locks are read at once, and altogether. */
const pageLocks = 1_000;
const locksMax = 200_000;

/** After each page the scan pauses for this many times as long as the page took. */
const pauseFactor = 4;

/** What a scan has found: all waits, or those of the first locks by name. */
export type ScanResult = 'complete' | 'too many locks';

/**
 * Reads the waiting requests from the lock table. That is needed once, for requests that began to wait before the oldest
 * event that the nodes still store. It reads nothing if no session waits. Rejects if the cluster is replaced meanwhile.
 */
export async function scanWaits(provider: WatchedProvider, clock: Clock, waits: OpenWaits): Promise<ScanResult> {
  const local = { consistency: 'local' } as const;
  const first = await provider.sessions(local);
  if (first.sessions.every(({ waiters }) => waiters === 0)) return 'complete';
  let after: string | undefined;
  for (let count = 0; count < locksMax; count += pageLocks) {
    const startedAt = clock.now();
    const { locks } = continuing(first, await provider.list({ ...local, limit: pageLocks, after }));
    for (const { name, waiting } of locks) {
      if (waiting > 0) waits.correct(await provider.inspect(name, local));
    }
    after = locks.at(-1)?.name;
    if (locks.length < pageLocks) return 'complete';
    const pauseMs = pauseFactor * (clock.now() - startedAt);
    await sleep(clock, pauseMs);
  }
  return 'too many locks';
}
