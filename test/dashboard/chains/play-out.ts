import type { LockInspection } from '../../../src/api/queries/index.ts';
import type { TestCluster } from '../../../src/testing/public.ts';
import { keyOf } from './plain-chains.ts';

interface World {
  readonly node: ReturnType<TestCluster['node']>;
  /** The tokens of the holds that have asked for an upgrade. */
  readonly upgrading: ReadonlySet<number>;
  table(): Promise<readonly LockInspection[]>;
}

/**
 * Releases every holder that does not wait itself, again and again, and returns the requests that still wait then. Whoever is
 * granted a lock meanwhile is done at once. It knows no rule of modes, permits or queues: the cluster applies those.
 */
export async function playOut(cluster: TestCluster, world: World): Promise<ReadonlySet<string>> {
  const former = new Set((await world.table()).flatMap(({ holders }) => holders.map(({ token }) => token)));
  for (let round = 0; round < 200; round += 1) {
    const locks = await world.table();
    const waiters = locks.flatMap(({ queue }) => queue);
    const free = locks.flatMap(({ name, holders, queue: [first] }) =>
      holders.flatMap(({ session, owner, token }) => {
        const ownerWaits = session !== 0 && owner !== null && waiters.some((waiter) => waiter.owner === owner);
        const upgrades = world.upgrading.has(token) && first?.mode === 'W' && first.session === session;
        return former.has(token) && (ownerWaits || upgrades) ? [] : [{ name, token }];
      }),
    );
    const delayMs = Math.max(0, ...locks.map(({ lockDelay, waiting }) => (waiting > 0 ? (lockDelay ?? 0) : 0)));
    if (waiters.length === 0 || (free.length === 0 && delayMs === 0)) return new Set(waiters.map(keyOf));
    for (const { name, token } of free) {
      await cluster.settle(world.node.forceRelease(name, { token, actor: 'ops', reason: 'it is done' }));
    }
    await cluster.advance(free.length === 0 ? delayMs + 1_000 : 100);
  }
  throw new Error('the table does not come to rest');
}
