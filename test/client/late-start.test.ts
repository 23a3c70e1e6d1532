import { expect, it, onTestFinished } from 'vitest';
import { createTestCluster } from '../../src/testing/public.ts';

// A heartbeat that happens to be due would reveal the pause too.
it.each([2_200, 2_900, 3_600])(
  'a call behind the start of a reader leaves a node that pauses after %i ms without waiting for a heartbeat',
  async (ms) => {
    const cluster = await createTestCluster({ seed: 1, networkDelay: 1 });
    onTestFinished(() => cluster.close());
    const clients = Array.from({ length: 6 }, () => cluster.client());
    const places = await cluster.settle(Promise.all(clients.map((each) => each.status())));
    const at = places.findIndex(({ nodeId }) => nodeId !== cluster.leader);
    const client = clients[at] ?? cluster.client();
    await cluster.settle(client.acquireLock('first'));
    await cluster.advance(ms);
    cluster.pause((await cluster.settle(client.status())).nodeId);

    const first = client.events()[Symbol.asyncIterator]().next();
    await cluster.settle(client.acquireLock('second'), 300);

    expect((await cluster.settle(first)).value).toMatchObject({ name: 'second' });
  },
);
