import { expect, it } from 'vitest';
import type { ClusterEvent, ClusterEvents } from '../../src/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { codeOf, start } from './start.ts';

/** The next this many events, however much time that takes. */
const take = async (cluster: TestCluster, events: ClusterEvents, count: number): Promise<readonly ClusterEvent[]> => {
  const taken: ClusterEvent[] = [];
  while (taken.length < count) {
    const step = await cluster.settle(events.next());
    if (step.done === true) throw new Error(`the events ended after ${taken.length}`);
    taken.push(step.value);
  }
  return taken;
};

const namesOf = (events: readonly ClusterEvent[]): readonly string[] =>
  events.flatMap((event) => ('name' in event ? [`${event.kind} ${event.name}`] : []));

it('a client whose node dies continues at another, and misses and repeats no event', async () => {
  const cluster = await start();
  const client = cluster.client();
  const events = client.events({ prefix: 'job/' });
  const { nodeId } = await cluster.settle(client.status());
  const [survivor = ''] = cluster.nodeIds.filter((id) => id !== nodeId);
  await (await cluster.settle(cluster.node(survivor).acquireLock('job/1'))).release();
  const before = await take(cluster, events, 1);

  cluster.kill(nodeId);
  await (await cluster.settle(cluster.node(survivor).acquireLock('job/2'))).release();
  const after = await take(cluster, events, 3);

  expect(namesOf([...before, ...after])).toEqual([
    'granted job/1',
    'released job/1',
    'granted job/2',
    'released job/2',
  ]);
});

it('a client that is cut off for longer than the query timeout resumes at its position', async () => {
  const cluster = await start();
  const client = cluster.client('shop');
  const events = client.events({ prefix: 'job/' });
  const step = events.next();
  await cluster.advance(100);

  cluster.isolate('shop');
  await cluster.settle(cluster.node('a').acquireLock('job/1'));
  await cluster.advance(30_000);
  cluster.heal();

  expect(await cluster.settle(step)).toMatchObject({ done: false, value: { kind: 'granted', name: 'job/1' } });
});

it('all readers get their events, even if there are more than a node serves at a time', async () => {
  const cluster = await start();
  const client = cluster.client();
  const steps = Array.from({ length: 70 }, () => client.events({ prefix: 'x' }).next());
  await cluster.advance(10_000);

  await cluster.settle(cluster.node('a').acquireLock('x'));

  const seen = await Promise.all(steps.map((step) => cluster.settle(step)));
  expect(seen.filter(({ done }) => done === false)).toHaveLength(70);
});

it('a pending next() rejects when its node is killed, even right after the call', async () => {
  const cluster = await start();
  const events = cluster.node('a').events();
  const step = codeOf(events.next());

  cluster.kill('a');

  expect(await cluster.settle(step)).toBe('SHUTTING_DOWN');
  expect(await events.next()).toEqual({ done: true, value: undefined });
});

it.each(['a node', 'a client'])('a pending next() rejects when %s is closed', async (who) => {
  const cluster = await start();
  const provider = who === 'a node' ? cluster.node('a') : cluster.client();
  const step = codeOf(provider.events().next());
  await cluster.advance(100);

  await cluster.settle(provider.close());

  expect(await cluster.settle(step)).toBe('SHUTTING_DOWN');
  expect(await codeOf(provider.events().next())).toBe('SHUTTING_DOWN');
});

it.each(['events', 'observe'])('readers of %s that have ended do not delay a later one', async (call) => {
  const cluster = await start({ nodes: 1 });
  const client = cluster.client();
  const ended = Array.from({ length: 100 }, (_, at) =>
    call === 'events' ? client.events({ prefix: `job/${at}` }) : client.createElection(`job/${at}`).observe(),
  );
  for (const reader of ended) void reader.next().then((): unknown => reader.next());
  await cluster.advance(10);
  for (const reader of ended) await reader.return();
  // A poll that the node has received ends within 2 s.
  await cluster.advance(2_000);

  const step = client.events({ prefix: 'report' }).next();
  await cluster.advance(10);
  await cluster.settle(cluster.node('a').acquireLock('report'));

  expect(await cluster.settle(step, 10)).toMatchObject({ value: { kind: 'granted' } });
});

it.each([0, 24])('a reader that starts behind many reads and %i other readers sees the next grant', async (readers) => {
  const cluster = await start({ nodes: 1, networkDelay: 1 });
  const client = cluster.client();
  void Promise.allSettled(Array.from({ length: readers }, () => client.events({ prefix: 'other' }).next()));
  await cluster.settle(client.acquireLock('opens the session'));
  const reads = Array.from({ length: 200 }, () => client.inspect('other'));

  const step = client.events({ prefix: 'report' }).next();
  await cluster.settle(Promise.all([client.acquireLock('report'), ...reads]));

  expect(await cluster.settle(step, readers === 0 ? 100 : 2_100)).toMatchObject({ value: { kind: 'granted' } });
});

it('200 readers that start together at one client all see the next grant', async () => {
  const cluster = await start({ nodes: 1, networkDelay: 1 });
  const client = cluster.client();
  await cluster.settle(client.acquireLock('opens the session'));

  const steps = Array.from({ length: 200 }, () => client.events({ prefix: 'report' }).next());
  await cluster.settle(client.acquireLock('report'));

  expect(await cluster.settle(Promise.all(steps), 100)).toMatchObject(
    steps.map(() => ({ value: { kind: 'granted' } })),
  );
});
