import { describe, expect, it, onTestFinished } from 'vitest';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { checkTestClusterOptions } from '../../../src/testing/test-cluster-options.ts';
import { start } from '../../testing/start.ts';
import { Crew, failing, logger, type Stint, stopped } from './crew.ts';

const ttlMs = 4_000;
const healthy = ['h1', 'h2', 'h3'];

/** Three healthy workers that have all partitions. */
async function setUp(count: number, work?: (stint: Stint) => unknown) {
  const cluster = await start({ nodes: 1, sessionTtl: ttlMs, networkDelay: 1, logger });
  const crew = new Crew('p', count);
  for (const name of healthy) void crew.join(name, cluster.client(name), work);
  await cluster.advance(100);
  return { cluster, crew };
}

describe('a worker in a crash loop', () => {
  it.each([
    [400, 64],
    [2_000, 64],
    [6_000, 48],
  ])('that lives %i ms harms one share at most, and leaves %i of 64 partitions to the others', async (lifeMs, last) => {
    const { cluster, crew } = await setUp(64);
    const served: number[] = [];
    for (let run = 0; run < Math.max(3, (2 * ttlMs) / lifeMs); run += 1) {
      void crew.join(`bad-${run}`, cluster.client(`bad-${run}`));
      for (let ms = 0; ms < lifeMs; ms += 200)
        await cluster.advance(200).then(() => served.push(crew.servedBy(...healthy)));
      cluster.pause(`bad-${run}`);
    }

    expect([Math.min(...served), served.at(-1), crew.violations]).toEqual([48, last, []]);
  });

  it('keeps a healthy newcomer from its share for one session TTL at most', async () => {
    const { cluster, crew } = await setUp(64);
    for (let run = 0; run < 12; run += 1) {
      if (run === 7) void crew.join('new', cluster.client('new'));
      void crew.join(`bad-${run}`, cluster.client(`bad-${run}`));
      await cluster.advance(900);
      cluster.pause(`bad-${run}`);
    }

    expect(crew.isBalanced(...healthy, 'new')).toBe(true);
  });

  it.each([
    ['new', 'bad'],
    ['bad', 'new'],
  ])(
    'gets one share, not all, if it sees first that the former workers have left: %s joins, then %s',
    async (...names) => {
      const { cluster, crew } = await setUp(12);
      const join = async (name: string, ms: number): Promise<void> => {
        void crew.join(name, cluster.client(name));
        await cluster.advance(ms);
      };
      for (let run = 0; run < 6; run += 1) {
        await join(`bad-${run}`, 1_000);
        cluster.pause(`bad-${run}`);
      }
      for (const name of names) await join(name, 100);

      cluster.pause('new');
      void crew.leave(...healthy);
      await cluster.advance(20);
      cluster.resume('new');
      await cluster.advance(200);

      expect([crew.sharesOf('new', 'bad'), crew.violations]).toEqual([[6, 6], []]);
    },
  );
});

describe('a worker that is paused', () => {
  it('does not hold up the partitions of one that leaves, and gets its share when it goes on', async () => {
    const { cluster, crew } = await setUp(12);
    cluster.pause('h3');
    void crew.leave('h1');
    await cluster.until(() => crew.servedBy('h2') === 8, 1_100);

    cluster.resume('h3');
    await cluster.until(() => crew.isBalanced('h2', 'h3'), 100);
    expect(crew.violations).toEqual([]);
  });

  it('leaves free partitions to a newcomer that still waits for its answer', async () => {
    const { cluster, crew } = await setUp(12);
    cluster.pause('h3');
    void crew.join('new', cluster.client('new'));
    void crew.leave('h1', 'h2');

    await cluster.until(() => crew.servedBy('new') === 8, 1_200);
  });

  it('at any moment of its start has only the partitions for which it has asked', async () => {
    for (let ms = 6; ms <= 40; ms += 4) {
      const { cluster, crew } = await setUp(8);
      void crew.join('paused', cluster.client('paused'));
      await cluster.advance(ms);
      cluster.pause('paused');
      await cluster.advance(100);

      const { locks } = await cluster.settle(cluster.node('a').list({ prefix: 'p/' }));
      expect([ms, locks.length, crew.servedBy(...healthy) >= 6]).toEqual([ms, 8, true]);
    }
  });
});

it('a worker that keeps its session and does nothing holds up no free partition, and a newcomer for two TTLs', async () => {
  const { cluster, crew } = await setUp(12);
  const place = 1_000_012;
  await cluster.settle(cluster.client().acquireSemaphore('p', place * 1_000, { permits: place - 1, metadata: '.' }));
  void crew.leave('h1');
  await cluster.advance(100);
  await cluster.until(() => crew.servedBy('h2', 'h3') === 12, 1_100);

  void crew.join('new', cluster.client('new'));
  await cluster.until(() => crew.servedBy('new') === 3, 2 * ttlMs + 100);
});

it('a worker that takes long to leave does not delay the other reads of a distant client', async () => {
  const cluster = await start({ nodes: 1, networkDelay: 150, logger });
  const crew = new Crew('p', 384);
  const [leaver, client] = [cluster.client('leaver'), cluster.client('stays')];
  void crew.join('leaver', leaver, () => new Promise(() => undefined));
  for (const name of ['h1', 'h2']) void crew.join(name, client);
  await cluster.until(() => crew.isBalanced('leaver', 'h1', 'h2'));

  void leaver.close({ gracePeriod: 60_000 });
  for (let read = 0; read < 8; read += 1) {
    await cluster.advance(300);
    await cluster.settle(client.inspect('other'), 350);
  }
});

describe('a partition whose own keeps failing', () => {
  it('at one worker is served by others, and returns when that has recovered', async () => {
    const { cluster, crew } = await setUp(12);
    let isBroken = true;
    void crew.join('bad', cluster.client('bad'), ({ stop }) => (isBroken ? failing() : stopped(stop)));
    await cluster.advance(2_500);
    expect(crew.sharesOf(...healthy)).toEqual([4, 4, 4]);

    let idleSeconds = 0;
    for (let second = 0; second < 60; second += 1) {
      await cluster.advance(1_000);
      if (crew.servedBy(...healthy) < 12) idleSeconds += 1;
    }
    expect(idleSeconds).toBeLessThanOrEqual(4);
    isBroken = false;
    await cluster.until(() => crew.isBalanced(...healthy, 'bad'), 65_000);
    expect(crew.violations).toEqual([]);
  });

  it('only after long work reaches a healthy worker, also if its first stand-in fails too', async () => {
    const { cluster, crew } = await setUp(20);
    const failures: (() => void)[] = [];
    const work = ({ stop }: Stint) =>
      Promise.race([stopped(stop), new Promise<void>((resolve) => failures.push(resolve)).then(failing)]);
    for (const name of ['bad-1', 'bad-2']) void crew.join(name, cluster.client(name), work);
    await cluster.advance(200);
    const waiting = new Set([...crew.latest].flatMap(([index, { worker }]) => (healthy.includes(worker) ? [] : index)));
    expect(waiting.size).toBe(8);

    for (let round = 0; round < 10 && waiting.size > 0; round += 1) {
      await cluster.advance(12_100);
      for (const [index, { worker }] of crew.latest) if (healthy.includes(worker)) waiting.delete(index);
      for (const fail of failures.splice(0)) fail();
    }
    expect([[...waiting], crew.violations]).toEqual([[], []]);
  });

  it('everywhere is tried by all with a back-off, and no other partition stops', async () => {
    const isPoisoned = ({ partition }: Stint): boolean => partition.index % 4 === 1;
    const { cluster, crew } = await setUp(12, (stint) => (isPoisoned(stint) ? failing() : stopped(stint.stop)));
    const sound = crew.stints.filter((stint) => !isPoisoned(stint) && !stint.stop.aborted);
    await cluster.advance(60_000);

    const attempts = crew.stints.filter(({ partition }) => partition.index === 1);
    expect(new Set(attempts.map(({ worker }) => worker)).size).toBe(3);
    expect(attempts.length).toBeLessThanOrEqual(16);
    expect(sound.filter(({ stop }) => !stop.aborted)).toHaveLength(9);
  });
});

it('a worker goes on after its claims have changed twice while nothing was committed for over a TTL', async () => {
  let writeMs = (_nodeId: string): number => 0;
  const cluster = await TestCluster.start({
    ...checkTestClusterOptions({ sessionTtl: ttlMs, networkDelay: 1, logger }),
    prepare: (simulation) => {
      simulation.writeMs = (nodeId) => writeMs(nodeId);
    },
  });
  onTestFinished(() => cluster.close());
  const [client, crew] = [cluster.client(), new Crew('p', 2)];
  const sameSession = await cluster.settle(client.acquireLock('x'));
  const failures: (() => void)[] = [];
  void crew.join('w', client, () => new Promise<void>((resolve) => failures.push(resolve)).then(failing));
  const failBoth = async (): Promise<void> => {
    for (const fail of failures.splice(0)) await cluster.advance(50).then(fail);
  };
  await cluster.advance(500);
  await failBoth();
  await cluster.advance(2_000);

  const [leader, stallEndsAt] = [cluster.leader, cluster.now + 1.5 * ttlMs];
  writeMs = (nodeId) => (nodeId === leader ? 0 : stallEndsAt - cluster.now);
  await failBoth();
  await cluster.advance(2 * ttlMs);

  expect([sameSession.isHeld, crew.stints.length, crew.servedBy('w')]).toEqual([true, 6, 2]);
});

it('runs of partitions and elections outlast a full disk', async () => {
  let simulation: SimulatedCluster | undefined;
  const prepare = (given: SimulatedCluster): void => {
    simulation = given;
  };
  const cluster = await TestCluster.start({
    ...checkTestClusterOptions({ nodes: 1, networkDelay: 1, logger }),
    prepare,
  });
  onTestFinished(() => cluster.close());
  const setFreeBytes = (bytesFree: number | undefined) =>
    Object.assign(simulation?.disks.get('a') ?? {}, { bytesFree });
  const [node, crew] = [cluster.node('a'), new Crew('p', 4)];
  for (const name of ['stays', 'leaves']) void crew.join(name, node);
  await cluster.until(() => crew.isBalanced('stays', 'leaves'));
  setFreeBytes(1);
  await cluster.advance(6_000);
  await expect(cluster.settle(node.acquireLock('x'))).rejects.toMatchObject({ code: 'LIMIT_EXCEEDED' });

  let hasLed = false;
  const lead = (): void => {
    hasLed = true;
  };
  node
    .createElection('e')
    .run({ lead })
    .catch(() => undefined);
  void crew.join('joins', node);
  void crew.join('connects', cluster.client());
  void crew.leave('leaves');
  await cluster.advance(2_000);
  setFreeBytes(undefined);

  await cluster.until(() => crew.isBalanced('stays', 'joins', 'connects') && hasLed);
});
