import { describe, expect, it, onTestFinished } from 'vitest';
import type { ExplainedLoss, LossList } from '../../src/api/queries/index.ts';
import { EventContext } from '../../src/cli/inspect/event-context.ts';
import { lossesOfLock, lossesText, mergeLosses } from '../../src/cli/inspect/lock-losses.ts';
import { eventLine } from '../../src/cli/inspect/watch.ts';
import { createTestCluster } from '../../src/testing/public.ts';
import { InProcessCluster } from '../support/in-process-cluster.ts';

const loss = (token: number, texts = 'plain'): ExplainedLoss => {
  const holder = { session: 2, label: texts, node: null, ttlMs: 10_000 };
  return { name: 'x', token, ...holder, index: token, time: token, cause: 'stolen', by: null, why: texts };
};

const list = (since: number, ...losses: readonly ExplainedLoss[]): LossList => {
  return { losses, count: losses.length, countsByCause: {}, since };
};

describe('the losses in holdfast locks NAME', () => {
  it('are those of all nodes that answer, each once, back to the longest memory', () => {
    expect(mergeLosses([list(7, loss(9)), null, list(1, loss(9), loss(3))])).toEqual({
      losses: [loss(9), loss(3)],
      lossCount: 2,
      lossesSince: 1,
    });
  });

  it('say since when a lock was not lost', () => {
    expect(lossesText(mergeLosses([list(1)]))).toMatch(/^no loss of this lock since 1970-/);
  });

  it('come from the members that answer if the connected node has just started, unless --local is given', async () => {
    const cluster = await InProcessCluster.start();
    onTestFinished(() => cluster.stop());
    await (await cluster.connect({ label: 'worker' })).acquireLock('x');
    await cluster.leader.forceRelease('x', { actor: 'ann', reason: 'stuck' });
    await cluster.close(cluster.follower);
    const connected = await cluster.connect({ endpoints: [cluster.addressOf(cluster.leader.status().nodeId)] });
    const client = { status: () => connected.status(), recentLosses: async () => list(Date.now()) };
    const flags = { connectTimeout: 5_000 };

    expect(await lossesOfLock(client, 'x', { ...flags, local: true })).toMatchObject({ losses: [] });
    // On a busy machine, a member can miss its time limit.
    await expect
      .poll(() => lossesOfLock(client, 'x', flags))
      .toMatchObject({ losses: [{ label: 'worker', why: '"ann" released it by force: "stuck"' }], lossCount: 1 });
  });

  it('have no characters that could control the terminal', () => {
    const text = lossesText(mergeLosses([list(1, loss(2, 'a\u202e\u009b31m'))]));

    expect(text.match(/a\\u\{202e\}\\u\{9b\}31m/g)).toHaveLength(2);
  });
});

it('holdfast watch with a prefix names holder and cause of a loss, and decodes what workers proclaim', async () => {
  const cluster = await createTestCluster({ nodes: 1 });
  onTestFinished(() => cluster.close());
  const reader = cluster.client();
  const context = new EventContext(reader);
  const lines: string[] = [];
  const follow = async (): Promise<void> => {
    for await (const event of reader.events({ prefix: 'orders', after: 0 })) {
      lines.push(eventLine(event, undefined, await context.explain(event)));
    }
  };
  follow().catch(() => undefined);
  const own = (_: unknown, stop: AbortSignal) => new Promise((resolve) => stop.addEventListener('abort', resolve));
  const partitions = cluster.client('worker').createPartitions('orders', 3);
  partitions.run({ own }).catch(() => undefined);
  await cluster.until(() => lines.some((line) => line.endsWith('a worker owns partitions 0-2')));

  cluster.pause('worker');
  await cluster.advance(12_000);

  const lost = lines.filter((line) => line.includes('  lost  '));
  expect(lost).toHaveLength(4);
  for (const line of lost) expect(line).toMatch(/session \d+ {2}holder "worker" {2}its session expired: .* 10 s$/);
  expect(lines.filter((line) => line.includes('proclaimed') && !line.includes('a worker'))).toEqual([]);
});
