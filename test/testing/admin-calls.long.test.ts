import { describe, expect, it } from 'vitest';
import type { HoldfastClient } from '../../src/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { start } from './start.ts';

async function deadAfterOf(client: HoldfastClient): Promise<number | undefined> {
  for await (const line of client.backup()) if (JSON.parse(line).kind === 'policy') return JSON.parse(line).deadAfterMs;
  return undefined;
}

async function makeManyChanges(cluster: TestCluster, client: HoldfastClient): Promise<void> {
  for (let at = 0; at < 300; at += 1) await cluster.settle(client.setMemberPolicy({ deadAfter: 500_000 + at }));
}

describe('a change of the policy', () => {
  it('succeeds after more changes than the cluster remembers, even if no time has passed', async () => {
    const cluster = await start({ networkDelay: 0 });
    const [idle, busy] = [cluster.client('idle'), cluster.client('busy')];
    await cluster.advance(1_000);
    await makeManyChanges(cluster, busy);

    await cluster.settle(idle.setMemberPolicy({ deadAfter: 100_000 }));

    expect(await cluster.settle(deadAfterOf(busy))).toBe(100_000);
  });

  it('succeeds after that many changes, if it is called while no node serves its client', async () => {
    const cluster = await start({ networkDelay: 1 });
    const busy = cluster.client('busy');
    await makeManyChanges(cluster, busy);

    await cluster.settle(cluster.client('new').setMemberPolicy({ deadAfter: 100_000 }));

    expect(await cluster.settle(deadAfterOf(busy))).toBe(100_000);
  });

  it('whose answer is lost resolves, and leaves a later one alone, also in a cluster with many former ones', async () => {
    const cluster = await start({ networkDelay: 10 });
    const [first, second] = [cluster.client('first'), cluster.client('second')];
    await makeManyChanges(cluster, second);
    await cluster.advance(1_000);

    const call = first.setMemberPolicy({ deadAfter: 100_000 });
    await cluster.advance(15);
    cluster.isolate('first');
    await cluster.advance(300);
    const between = await cluster.settle(deadAfterOf(second));
    await cluster.settle(second.setMemberPolicy({ deadAfter: 200_000 }));
    await cluster.advance(3_000);
    cluster.heal();
    await cluster.settle(call);

    expect([between, await cluster.settle(deadAfterOf(second))]).toEqual([100_000, 200_000]);
  });
});
