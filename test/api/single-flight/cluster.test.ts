import { describe, expect, it, onTestFinished } from 'vitest';
import { defaultTableLimits } from '../../../src/commands/index.ts';
import type { Logger } from '../../../src/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { checkTestClusterOptions, type TestClusterOptions } from '../../../src/testing/test-cluster-options.ts';

/** See test/README.md. */
const keys = process.env['HOLDFAST_TEST_SIZE'] === 'full' ? 200_000 : 1_000;

async function start(prepare: (simulation: SimulatedCluster) => void, options: TestClusterOptions = {}) {
  const cluster = await TestCluster.start({ ...checkTestClusterOptions(options), prepare });
  onTestFinished(() => cluster.close());
  return cluster;
}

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
