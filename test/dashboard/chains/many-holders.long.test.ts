import { expect, it } from 'vitest';
import { LongWaitSearch } from '../../../src/dashboard/long-waits.ts';
import { OpenWaits } from '../../../src/dashboard/open-waits.ts';
import { createTestCluster } from '../../../src/testing/public.ts';

it.each(['permit', 'upgrade'])('a chain ends at more holders than a read lists: a wait for one %s', async (kind) => {
  await using cluster = await createTestCluster({ nodes: 1 });
  const [node, many, one] = [cluster.node(cluster.leader ?? ''), cluster.client('many'), cluster.client('one')];
  const first = kind === 'upgrade' ? await cluster.settle(one.acquireUpgradeableReadLock('full')) : undefined;
  const hold = () => (first ? many.acquireReadLock('full') : many.acquireSemaphore('full', 1_200));
  await cluster.settle(Promise.all(Array.from({ length: 1_200 }, hold)));
  (first?.upgrade() ?? one.acquireSemaphore('full', 1_200)).catch(() => undefined);
  await cluster.advance(500);

  const search = new LongWaitSearch(node, { waits: new OpenWaits(), isPartial: false, now: cluster.now });
  const explained = await search.explain(await node.inspect('full', { consistency: 'local' }), undefined);

  expect(explained?.chain).toMatchObject({
    steps: [{ waiter: { label: 'one' }, blocker: { kind: 'holder', holder: { label: 'many' }, holding: 1_000 } }],
    end: { kind: 'blocker' },
  });
});
