import { expect, it, onTestFinished } from 'vitest';
import { ResultWatch } from '../../src/client/result-watch.ts';
import { NodeClock, VirtualTime } from '../../src/testing/index.ts';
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

it('a start that is answered does not hide an earlier read that is late', () => {
  const time = new VirtualTime();
  const watch = new ResultWatch({ clock: new NodeClock(time), lateMs: () => 200, late: () => undefined });
  watch.sent({ kind: 'query', id: 1, query: { kind: 'inspect', name: 'x', consistency: 'linearizable' } });
  watch.sent({ kind: 'query', id: 2, query: { kind: 'events', prefix: '', after: undefined } });

  watch.received({ kind: 'result', id: 2, json: '{}', appliedIndex: 1 });
  time.advance(300);

  expect(watch.late).toEqual({ awaited: 'query', waitedMs: 300 });
});
