import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Administration } from '../../../src/api/provider/administration.ts';
import { defaultTableLimits, resultsLevel } from '../../../src/commands/index.ts';
import type { Logger } from '../../../src/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { checkTestClusterOptions, type TestClusterOptions } from '../../../src/testing/test-cluster-options.ts';
import { codeOf } from '../../testing/start.ts';

/** See test/README.md. */
const keys = process.env['HOLDFAST_TEST_SIZE'] === 'full' ? 200_000 : 1_000;

async function start(prepare: (simulation: SimulatedCluster) => void, options: TestClusterOptions = {}) {
  const cluster = await TestCluster.start({ ...checkTestClusterOptions(options), prepare, level: 1 });
  onTestFinished(() => cluster.close());
  return cluster;
}

const never = (): never => expect.fail('the work runs');

describe('the first singleFlight', () => {
  it('raises the feature level, also for many keys of a client at once', async () => {
    const cluster = await start(() => undefined);
    const client = cluster.client();
    expect(cluster.node('a').status().level).toBe(1);

    await cluster.settle(Promise.all(['x', 'y', 'z'].map((key) => client.singleFlight(key, () => key))), 100);
    expect(cluster.node('a').status().level).toBe(resultsLevel);
  });

  it('stops asking for the feature level when its last caller has gone', async () => {
    const cluster = await start(() => undefined, { networkDelay: 1 });
    const needLevel = vi.spyOn(Administration.prototype, 'needLevel');
    onTestFinished(() => needLevel.mockRestore());
    const abort = new AbortController();
    const call = codeOf(cluster.client('app').singleFlight('k', never, { signal: abort.signal }));
    await cluster.until(() => needLevel.mock.calls.length > 0);
    cluster.isolate('app');

    abort.abort();

    expect(await cluster.settle(call)).toBe('CANCELLED');
    await cluster.advance(1_000);
    expect(() => (needLevel.mock.contexts[0] as Administration).assertWanted()).toThrow('aborted');
  });

  it.each(['the level is held', 'a member is away', 'a member is old', 'all members are old'])(
    'is refused before its work if %s, and the client keeps its locks',
    async (why) => {
      const old = why === 'a member is old' ? ['c'] : why === 'all members are old' ? ['a', 'b', 'c'] : [];
      const cluster = await start(({ levelsOf }) => old.forEach((id) => void levelsOf.set(id, { min: 1, max: 3 })));
      if (why === 'the level is held') await cluster.settle(cluster.node('a').holdLevel());
      if (why === 'a member is away') cluster.kill('c');
      const client = cluster.client();
      const handle = await cluster.settle(client.acquireLock('other'));

      const calls = [client, client, cluster.node('a')].map((caller) => codeOf(caller.singleFlight('k', never)));
      expect(await cluster.settle(Promise.all(calls))).toEqual(calls.map(() => 'UPGRADE_PENDING'));
      expect([cluster.node('a').status().level, handle.isHeld]).toEqual([1, true]);
    },
  );
});

describe('results', () => {
  it('beyond their quota reach concurrent callers, are not kept, and cause one warning', async () => {
    const warnings: string[] = [];
    const ignore = (): void => undefined;
    const logger: Logger = { debug: ignore, info: ignore, error: ignore, warn: (_, text) => void warnings.push(text) };
    const table = { ...defaultTableLimits, resultsMax: 1 };
    const cluster = await start(({ limitsOf }) => void limitsOf.set('a', { table }), {
      nodes: 1,
      networkDelay: 1,
      logger,
    });
    const call = (key: string, value: number, caller = cluster.client()) =>
      caller.singleFlight(key, () => value, { keepFor: 60_000 });
    const first = cluster.client();
    await cluster.settle(call('fills', 0, first));
    const second = cluster.client();
    await cluster.settle(second.acquireLock('session'));

    const concurrent = await cluster.settle(Promise.all([call('k', 1, first), call('k', 1, second)]));
    expect(concurrent.map(({ ran }) => ran)).toEqual([true, false]);
    expect(await cluster.settle(call('k', 2, first))).toEqual({ ran: true, value: 2 });
    expect(warnings.filter((text) => text.includes('shorten keepFor'))).toHaveLength(1);
  });

  it(`of ${keys} keys leave the table as small as before`, async () => {
    const cluster = await start(() => undefined, { nodes: 1 });
    const node = cluster.node('a');
    const stored = (): number => Number(/^holdfast_cluster_results\S* (\d+)$/m.exec(node.metrics())?.[1]);
    let most = 0;
    for (let from = 0; from < keys; from += 500) {
      const calls = Array.from({ length: 500 }, (_, at) =>
        node.singleFlight(`k${from + at}`, () => at, { keepFor: 1_000 }),
      );
      await cluster.settle(Promise.all(calls));
      await cluster.advance(20);
      most = Math.max(most, stored());
    }
    const lastAt = cluster.now;
    while (stored() > 0 && cluster.now < lastAt + 2_000) await cluster.advance(10);

    if (keys > 1_000) console.log({ keys, most, emptyAfterMs: cluster.now - lastAt });
    expect(most).toBeGreaterThanOrEqual(1_000);
    expect([stored(), (await cluster.settle(node.list())).locks]).toEqual([0, []]);
  }, 600_000);
});
