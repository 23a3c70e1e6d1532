import { expect, it } from 'vitest';
import { createTestCluster } from '../../src/testing/public.ts';

const collected = async (lines: AsyncIterable<string>): Promise<readonly string[]> => {
  const all: string[] = [];
  for await (const line of lines) all.push(line);
  return all;
};

it.each([
  ['as long as the longest session of the lost cluster can last', 60_000, 60_000],
  ['at least 10 seconds, because sessions may have been opened since the backup', 1_000, 10_000],
])('a restored cluster stays sealed %s', async (_how, sessionTtl, waitMs) => {
  await using lost = await createTestCluster({ sessionTtl });
  await lost.settle(lost.node('a').acquireLock('money'));
  const lines = await lost.settle(collected(lost.client().backup()));
  await using cluster = await createTestCluster();
  const reported: number[] = [];

  const restoring = cluster.node('b').restore(lines, { onWait: (ms) => reported.push(ms) });
  await cluster.until(() => reported.length > 0);
  const waiting = cluster.client().acquireLock('money');
  const left = reported[0] ?? 0;
  await cluster.advance(left - 10);

  expect(left).toBeGreaterThan(waitMs - 1_000);
  expect(cluster.node('a').status().isSealed).toBe(true);
  await cluster.settle(restoring);
  expect(cluster.node('a').status().isSealed).toBe(false);
  expect((await cluster.settle(waiting)).isHeld).toBe(true);
});

it.each(['a node', 'a client'])('%s whose requests wait for a sealed cluster reports it once', async (who) => {
  await using lost = await createTestCluster({ sessionTtl: 60_000 });
  await lost.settle(lost.node('a').acquireLock('money'));
  const lines = await lost.settle(collected(lost.client().backup()));
  const reported: string[] = [];
  const tell = (_context: object, text: string): void => void reported.push(text);
  const quiet = (): void => undefined;
  await using cluster = await createTestCluster({ logger: { debug: quiet, info: tell, warn: tell, error: tell } });
  const provider = who === 'a node' ? cluster.node('a') : cluster.client('shop');
  let isSealed = false;
  const restoring = cluster.node('b').restore(lines, { onWait: () => (isSealed = true) });
  await cluster.until(() => isSealed);

  const waiting = provider.acquireLock('money');
  await cluster.advance(40_000);
  const early = reported.filter((text) => text.includes('sealed'));
  await cluster.settle(restoring);
  await cluster.settle(waiting);
  await cluster.advance(20_000);

  const all = reported.filter((text) => text.includes('sealed'));
  expect(early).toEqual([expect.stringMatching(/^requests wait for a sealed cluster.*"holdfast unseal"$/)]);
  expect(all.slice(1)).toEqual(['the cluster is not sealed any more']);
});
