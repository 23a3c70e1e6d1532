import { describe, expect, it } from 'vitest';
import type { Logger } from '../../../src/index.ts';
import { closeTimeoutMs } from '../../../src/testing/test-hosts.ts';
import { codeOf, start } from '../../testing/start.ts';
import { outcomeOf } from '../pair.ts';
import { Crew, type Stint, stopped } from './crew.ts';

const never = (): Promise<void> => new Promise(() => undefined);

/** A cluster with a TTL of 2 s, the texts of its errors and warnings, and a crew without workers. */
async function setUp(count: number) {
  const logged: string[] = [];
  const log = (_: object, text: string): void => void logged.push(text);
  const logger: Logger = { debug: () => undefined, info: () => undefined, warn: log, error: log };
  const cluster = await start({ sessionTtl: 2_000, networkDelay: 1, logger });
  return { cluster, logged, crew: new Crew('p', count) };
}

/** Work that goes on after `stop` until `end` is called. */
function lingering() {
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { end, work: ({ stop }: Pick<Stint, 'stop'>) => stopped(stop).then(() => ended) };
}

describe('a planned move', () => {
  it('aborts stop, and starts the next owner only when own has ended', async () => {
    const { cluster, crew } = await setUp(2);
    const { end, work } = lingering();
    const [old, next] = [cluster.client('old'), cluster.client('next')];
    void crew.join('old', old, work);
    await cluster.until(() => crew.isBalanced('old'));
    void crew.join('next', next);
    await cluster.advance(1_500);

    const moving = crew.stints.filter(({ stop }) => stop.aborted);
    expect(moving.map(({ stop, partition }) => [stop.reason.code, partition.isHeld])).toEqual([['CANCELLED', true]]);
    expect(crew.stints).toHaveLength(2);
    expect(old.metrics()).toMatch(/^holdfast_partitions_owned\{.*\} 2$/m);
    expect(next.metrics()).toMatch(/^holdfast_partitions_unowned\{.*\} 1$/m);
    end();
    await cluster.until(() => crew.isBalanced('old', 'next'), 50);

    expect(moving[0]?.partition.signal.aborted).toBe(false);
    expect(next.metrics()).toMatch(/^holdfast_partitions_unowned\{.*\} 0$/m);
    const owners = await cluster.settle(cluster.node('a').createPartitions('p', 2).assignment());
    expect(owners.map(({ index, owner }) => [index, owner])).toEqual([
      [0, 'old'],
      [1, 'next'],
    ]);
    expect(crew.violations).toEqual([]);
  });

  it.each(['a newcomer', 'the end of the run'])(
    'waits for own after %s, and logs the worker after a TTL',
    async (cause) => {
      const { cluster, crew, logged } = await setUp(2);
      const { end, work } = lingering();
      void crew.join('slow', cluster.client('slow'), work);
      await cluster.until(() => crew.isBalanced('slow'));
      void crew.join('next', cluster.node('b'));
      if (cause === 'the end of the run') void crew.leave('slow');
      await cluster.advance(1_990);
      expect(logged).toEqual([]);

      await cluster.advance(60_000);
      expect(crew.stints.map(({ partition }) => partition.isHeld)).toEqual([true, true]);
      expect(logged).toContainEqual(
        expect.stringMatching(/worker "slow" is holding up a partition: own has not ended 2000 ms/),
      );
      end();
      await cluster.until(() => crew.servedBy('next') > 0, 100);

      expect(crew.violations).toEqual([]);
    },
  );

  it('does not begin while the worker that should take over is paused', async () => {
    const { cluster, crew } = await setUp(4);
    void crew.join('old', cluster.client('old'));
    await cluster.until(() => crew.isBalanced('old'));
    const paused = cluster.client('paused');
    await cluster.settle(paused.acquireLock('session'));
    void crew.join('paused', paused);
    await cluster.advance(2);
    cluster.pause('paused');
    await cluster.advance(100);
    expect((await cluster.settle(cluster.node('a').inspect('p'))).holders).toHaveLength(2);
    await cluster.advance(5_000);

    expect(crew.stints.map(({ stop }) => stop.aborted)).toEqual([false, false, false, false]);
  });

  it('of one slow partition does not hold up the others of a worker that leaves, nor admit another count', async () => {
    const { cluster, crew } = await setUp(4);
    const slow = (stint: Stint) => (stint.partition.index === 0 ? never() : stopped(stint.stop));
    void crew.join('old', cluster.node('a'), slow);
    await cluster.until(() => crew.isBalanced('old'));
    void crew.leave('old');
    await cluster.advance(100);

    expect(await cluster.settle(codeOf(new Crew('p', 3).join('other', cluster.node('c'))))).toBe('SEMAPHORE_LIMIT');
    void crew.join('next', cluster.node('b'));
    await cluster.until(() => crew.sharesOf('next')[0] === 3, 100);
  });
});

describe('own', () => {
  it('is called again with a growing back-off and a higher token after it has thrown', async () => {
    const { cluster, crew, logged } = await setUp(1);
    const times: number[] = [];
    void crew.join('w', cluster.node('a'), () => {
      times.push(cluster.now);
      throw new Error('no database');
    });
    await cluster.until(() => times.length === 4);

    expect(times.slice(1).map((time, at) => Math.floor((time - (times[at] ?? 0)) / 1_000))).toEqual([1, 2, 4]);
    expect(logged).toContain('the work on a partition has failed');
    expect(crew.stints.slice(0, 3).every(({ stop }) => stop.aborted)).toBe(true);
    expect(crew.violations).toEqual([]);
  });

  it('pauses for two seconds at most if it works for long between its errors', async () => {
    const { cluster, crew } = await setUp(1);
    let fail = (): void => undefined;
    const work = () =>
      new Promise((_, reject) => {
        fail = () => reject(new Error('a bad message'));
      });
    void crew.join('w', cluster.node('a'), work);

    for (let stints = 1; stints <= 5; stints += 1) {
      await cluster.until(() => crew.stints.length === stints, 2_100);
      await cluster.advance(10_000);
      fail();
    }
  });

  it('does not begin while its partition is in doubt', async () => {
    const { cluster, crew } = await setUp(1);
    const { end, work } = lingering();
    const client = cluster.client('w');
    const wasHeld: boolean[] = [];
    void crew.join('w', client, (stint) => {
      wasHeld.push(stint.partition.isHeld);
      return work(stint);
    });
    await cluster.until(() => crew.isBalanced('w'));
    await cluster.settle(cluster.node('a').forceRelease('p/partition/0', { actor: 'test', reason: '' }));
    void crew.join('second', client, ({ partition, stop }) => {
      wasHeld.push(partition.isHeld);
      return stopped(stop);
    });
    void crew.leave('w');
    await cluster.advance(500);

    cluster.jumpClock('w', 60_000);
    end();
    await cluster.until(() => wasHeld.length === 2, 2_000);
    expect(wasHeld).toEqual([true, true]);
  });

  it('is called again once a second if it returns at once, and such partitions are balanced too', async () => {
    const { cluster, crew } = await setUp(4);
    void crew.join('a', cluster.node('a'), () => undefined);
    await cluster.advance(500);
    void crew.join('b', cluster.node('b'), () => undefined);
    await cluster.advance(3_000);
    crew.stints.length = 0;
    await cluster.advance(3_000);

    expect(
      crew.stints
        .map(({ worker }) => worker)
        .sort()
        .join(''),
    ).toBe('aaaaaabbbbbb');
  });

  it('is told of a loss as for a lock, and its worker joins again', async () => {
    const { cluster, crew } = await setUp(4);
    void crew.join('cut', cluster.client('cut'));
    void crew.join('other', cluster.node('a'));
    await cluster.until(() => crew.isBalanced('cut', 'other'));
    const cutOff = [...crew.latest.values()].filter(({ worker }) => worker === 'cut');
    cluster.isolate('cut');
    await cluster.until(() => crew.isBalanced('other'), 2_300);

    for (const { stop, partition } of cutOff) {
      expect(stop.reason).toMatchObject({ code: 'LOCK_LOST', message: expect.stringContaining(partition.name) });
      expect(partition.signal.reason).toBe(stop.reason);
    }
    cluster.heal();
    await cluster.until(() => crew.isBalanced('cut', 'other'));
    expect(crew.violations).toEqual([]);
  });

  it.each(['p', 'p/partition/0', 'p and p/partition/0'])(
    'waits for the former own of its process after a forced release of %s',
    async (names) => {
      const { cluster, crew } = await setUp(1);
      const { end, work } = lingering();
      void crew.join('first', cluster.node('a'), work);
      await cluster.until(() => crew.isBalanced('first'));
      void crew.join('second', cluster.node('a'), work);
      for (const name of names.split(' and ')) {
        await cluster.settle(cluster.node('b').forceRelease(name, { actor: 'test', reason: '' }));
      }
      await cluster.advance(1_900);
      expect(crew.stints.map(({ stop }) => stop.aborted)).toEqual([true]);

      end();
      await cluster.until(() => crew.isBalanced('first', 'second'), 100);
    },
  );

  it('runs with the owner of its run, and can use its partition as a guard', async () => {
    const { cluster, crew } = await setUp(1);
    const node = cluster.node('a');
    const work = async ({ partition, stop }: Stint): Promise<void> => {
      await node.acquireLock('inner', { guard: partition });
      await stopped(stop);
    };
    void node.withOwner('ann', () => crew.join('w', node, work));
    await cluster.advance(200);

    expect((await cluster.settle(node.inspect('inner'))).holders).toMatchObject([{ owner: 'ann' }]);
  });
});

describe('a run', () => {
  it('is one worker, also beside another one in its process, and beyond the count it waits', async () => {
    const { cluster, crew } = await setUp(2);
    for (const worker of ['1', '2', '3']) void crew.join(worker, cluster.node('a'));
    await cluster.advance(200);
    const [idle = '', stays = '', leaves = ''] = ['1', '2', '3'].sort((a, b) => crew.servedBy(a) - crew.servedBy(b));
    expect(crew.sharesOf(idle, stays, leaves)).toEqual([0, 1, 1]);

    await cluster.settle(crew.leave(leaves));
    await cluster.until(() => crew.isBalanced(idle, stays), 100);
    expect(crew.moves).toEqual([[leaves, idle]]);
  });

  it.each(['a move', 'its abort'])('has the whole grace period, although %s began earlier', async (earlier) => {
    const { cluster, crew } = await setUp(2);
    const client = cluster.client('closing');
    void crew.join('closing', client, never);
    await cluster.until(() => crew.isBalanced('closing'));
    void crew.join('next', cluster.node('a'));
    if (earlier === 'its abort') crew.leave('closing').catch(() => undefined);
    await cluster.advance(1_000);
    expect(crew.stints.some(({ stop }) => stop.aborted)).toBe(true);

    void client.close({ gracePeriod: 10_000 });
    await cluster.advance(9_900);
    expect(crew.stints.map(({ partition }) => partition.isHeld)).toEqual([true, true]);
    await cluster.until(() => crew.isBalanced('next'), closeTimeoutMs + 200);
  });

  it('hands over in a grace period when own has ended', async () => {
    const { cluster, crew } = await setUp(2);
    const { end, work } = lingering();
    const client = cluster.client('closing');
    const run = crew.join('closing', client, work);
    await cluster.until(() => crew.isBalanced('closing'));
    const closed = client.close({ gracePeriod: 30_000 });
    void crew.join('next', cluster.node('a'));
    await cluster.advance(10_000);
    expect(crew.stints.map(({ stop, partition }) => stop.aborted && partition.isHeld)).toEqual([true, true]);

    end();
    await cluster.settle(Promise.all([run, closed]), 100);
    await cluster.until(() => crew.isBalanced('next'), 100);
    expect(client.metrics()).toMatch(/^holdfast_partitions_owned\S* 0$/m);
  });

  it('ends one session TTL after a grace period that own has not kept', async () => {
    const { cluster, crew, logged } = await setUp(1);
    const client = cluster.client();
    const run = outcomeOf(crew.join('w', client, never));
    await cluster.until(() => crew.isBalanced('w'));

    await cluster.settle(client.close({ gracePeriod: 1_000 }));
    await cluster.settle(run, 2_100);

    expect(logged).toContainEqual(expect.stringContaining('own has not ended'));
  });

  it('rejects when its provider closes without one', async () => {
    const { cluster, crew } = await setUp(2);
    const client = cluster.client();
    const run = crew.join('w', client);
    await cluster.until(() => crew.isBalanced('w'));
    void client.close();

    expect(await cluster.settle(codeOf(run), 100)).toBe('SHUTTING_DOWN');
    expect(crew.stints.map(({ stop }) => stop.reason.reason)).toEqual(['closed', 'closed']);
  });

  it('works again on a lost partition one session TTL later, although the former own never ends', async () => {
    const { cluster } = await setUp(1);
    const tokens: number[] = [];
    const own = ({ fencingToken }: { readonly fencingToken: number }): Promise<void> => {
      tokens.push(fencingToken);
      return never();
    };
    void outcomeOf(cluster.node('a').createPartitions('p', 1).run({ own }));
    await cluster.until(() => tokens.length === 1);
    const { locks } = await cluster.settle(cluster.node('b').list());
    const name = locks.find(({ kind }) => kind === 'exclusive')?.name ?? '';

    await cluster.settle(cluster.node('b').forceRelease(name, { actor: 'test', reason: '' }));
    await cluster.advance(1_900);
    const early = tokens.length;
    await cluster.advance(300);

    expect([early, tokens.length]).toEqual([1, 2]);
  });

  it('keeps its partitions through a change of the leader', async () => {
    const cluster = await start({ networkDelay: 1 });
    const crew = new Crew('p', 4);
    void crew.join('1', cluster.client());
    await cluster.until(() => crew.isBalanced('1'));
    cluster.kill(cluster.leader ?? 'a');
    void crew.join('2', cluster.client());
    await cluster.until(() => crew.isBalanced('1', '2'));

    expect(crew.stints).toHaveLength(6);
  });

  it('owns the highest count alone', async () => {
    const { cluster, crew } = await setUp(4_096);
    const client = cluster.client('w');
    void crew.join('w', client);
    await cluster.advance(100);

    const owners = await cluster.settle(client.createPartitions('p', 4_096).assignment());
    expect(owners.filter(({ owner }) => owner === 'w')).toHaveLength(4_096);
  });

  it.each([
    ['an exclusive lock', 'p', 0, /choose another name/],
    ['a semaphore', 'p', 2, /choose another name/],
    ['a semaphore', 'p/partition/1', 2, /"p\/partition\/1" is in use as a semaphore/],
  ])('rejects if %s is called %s, and leaves nothing behind', async (_, name, limit, message) => {
    const { cluster, crew } = await setUp(2);
    const node = cluster.node('a');
    await cluster.settle(limit === 0 ? node.acquireLock(name) : node.acquireSemaphore(name, limit));

    const refusal = await cluster.settle(outcomeOf(crew.join('w', node)));
    expect(refusal).toMatchObject({ code: 'KIND_MISMATCH', message: expect.stringMatching(message) });
    await cluster.advance(100);
    expect((await cluster.settle(node.list())).locks.map((lock) => lock.name)).toEqual([name]);
  });
});

describe('an election', () => {
  it.each(['before', 'after'])(
    'keeps its leader in a grace period, if its run is aborted %s that begins',
    async (when) => {
      const { cluster } = await setUp(1);
      const [client, shutdown, { end, work }] = [cluster.client(), new AbortController(), lingering()];
      const lead = (_: unknown, stop: AbortSignal) => work({ stop });
      const run = client.createElection('e').run({ lead, signal: shutdown.signal });
      await cluster.advance(100);
      if (when === 'before') shutdown.abort();
      const closed = client.close({ gracePeriod: 30_000 });
      shutdown.abort();
      await cluster.advance(10_000);

      expect((await cluster.settle(cluster.node('a').inspect('e'))).holders).toHaveLength(1);
      end();
      await cluster.settle(Promise.all([run, closed]), 100);
    },
  );
});

describe('partitions', () => {
  it('of many small sets are spread over all workers, also if these start one after the other', async () => {
    const { cluster } = await setUp(2);
    const crews = Array.from({ length: 24 }, (_, set) => new Crew(`set-${set}`, 2));
    const workers = ['1', '2', '3', '4', '5', '6'];
    for (const worker of workers) {
      const client = cluster.client(worker);
      for (const crew of crews) void crew.join(worker, client);
      await cluster.advance(200);
    }

    const loads = workers.map((worker) => crews.reduce((sum, crew) => sum + crew.servedBy(worker), 0));
    expect(crews.every((crew) => crew.isBalanced(...workers))).toBe(true);
    expect(Math.min(...loads)).toBeGreaterThanOrEqual(2);
    expect(Math.max(...loads)).toBeLessThanOrEqual(16);
  });

  it('map keys to the same indexes in every release', async () => {
    const node = (await start({ nodes: 1 })).node('a');
    const keys = ['', 'abc', 'ann@example.com', 'Zoë'];

    expect(keys.map((key) => node.createPartitions('p', 1_000).indexOf(key))).toEqual([610, 319, 855, 944]);
  });

  it('refuse wrong arguments at once', async () => {
    const node = (await start({ nodes: 1 })).node('a');
    const partitions = node.createPartitions('p', 4_096);
    const own = (): void => undefined;

    expect(() => node.createPartitions('p', 4_097)).toThrow(/at most 4096 partitions .* indexOf/);
    for (const count of [0, 1.5, Number.NaN]) expect(() => node.createPartitions('p', count)).toThrow(RangeError);
    expect(() => node.createPartitions('p', '4' as never)).toThrow(TypeError);
    for (const name of ['', 'x'.repeat(500)]) expect(() => node.createPartitions(name, 100)).toThrow(/invalid name/);
    for (const options of [undefined, {}, { own, signal: 1 }, { own, lead: own }])
      expect(() => partitions.run(options as never)).toThrow(TypeError);
    expect(() => partitions.indexOf(7 as never)).toThrow(TypeError);
    await partitions.run({ own, signal: AbortSignal.abort() });
  });
});
