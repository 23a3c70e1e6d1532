import { expect, it, onTestFinished, vi } from 'vitest';
import { WaitingCallers } from '../../../src/api/single-flight/waiting-callers.ts';
import { createTestCluster } from '../../../src/testing/public.ts';

async function start() {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.close());
  return { cluster, node: cluster.node('a') };
}

it.each([
  ['no result', false],
  ['the result of earlier callers', true],
])('a new caller whose read finds %s takes no time for those who wait already', async (_, hasResult) => {
  const { cluster, node } = await start();
  const [earlier, work] = [Promise.withResolvers<string>(), Promise.withResolvers<string>()];
  // A result that is not kept stays for as long as its lock is in use.
  const first = hasResult ? node.singleFlight('report', () => earlier.promise) : undefined;
  await cluster.advance(10);
  const holding = cluster.client().acquireLock('report');
  await cluster.advance(10);
  earlier.resolve('old');
  const [held] = await cluster.settle(Promise.all([holding, first]));
  const call = (timeout?: number) => node.singleFlight('report', () => work.promise, { timeout });
  const calls = [call(), call()];
  await cluster.advance(10);
  const walks = [vi.spyOn(WaitingCallers.prototype, 'withRead'), vi.spyOn(WaitingCallers.prototype, Symbol.iterator)];
  onTestFinished(() => void vi.restoreAllMocks());

  calls.push(call());
  await cluster.advance(10);
  await expect(cluster.settle(call(0))).rejects.toMatchObject({ code: 'TIMEOUT' });

  expect(walks.map(({ mock }) => mock.calls.length)).toEqual([0, 0]);
  work.resolve('new');
  await cluster.settle(held.release());
  expect(await cluster.settle(Promise.all(calls))).toEqual([true, false, false].map((ran) => ({ ran, value: 'new' })));
});

it('a signal that many callers share ends their calls, and no others', async () => {
  const { cluster, node } = await start();
  const [work, stop] = [Promise.withResolvers<string>(), new AbortController()];
  const { signal } = stop;
  const calls = [undefined, signal, signal, undefined, signal].map((each) =>
    node
      .singleFlight('report', () => work.promise, { signal: each })
      .then(
        ({ value }) => value,
        ({ code }) => code,
      ),
  );
  await cluster.advance(10);

  stop.abort();
  work.resolve('done');

  expect(await cluster.settle(Promise.all(calls))).toEqual(['done', 'CANCELLED', 'CANCELLED', 'done', 'CANCELLED']);
});
