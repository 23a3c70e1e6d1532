import { describe, expect, it } from 'vitest';
import { startSimulated } from '../testing/start-simulated.ts';

const slot = Date.UTC(2030, 0);

it('scheduled jobs run even if a client cannot send all their reads within the time limit of a read', async () => {
  const { cluster } = await startSimulated({ nodes: 1, networkDelay: 200 });
  const client = cluster.client();

  const calls = Array.from({ length: 1_500 }, (_, job) =>
    client.oncePerTick(`j${job}`, slot, () => job, { at: 'start' }),
  );

  expect((await cluster.settle(Promise.all(calls), 120_000)).filter(({ ran }) => ran)).toHaveLength(1_500);
});

it('single flights send more reads at a time while those are answered quickly', async () => {
  const { cluster, simulation } = await startSimulated({ nodes: 1, networkDelay: 10 });
  const client = cluster.client();
  const moments = new Set<number>();
  await cluster.settle(client.inspect('connected'));
  const runtime = simulation.runtime('a');
  runtime.query = (_query, done) => {
    moments.add(cluster.now);
    const value = { value: '1', token: 1, isKept: true };
    simulation.clock('a').soon(() => done({ ok: true, value, appliedIndex: 1 }));
  };

  await cluster.settle(Promise.all(Array.from({ length: 1_500 }, (_, key) => client.singleFlight(`k${key}`, () => 1))));

  // They double from 32 in each round. If no more than 256 could be open, they would need eight rounds.
  expect(moments.size).toBe(6);
});

describe('a scheduled job does not trust the local record', () => {
  it.each([
    ['of a node that lacks its hold', ['register', 'verify']],
    ['that is older than its hold', ['register']],
  ])('%s', async (_, staleKinds) => {
    const { cluster, simulation } = await startSimulated({ nodes: 1 });
    const client = cluster.client();
    const run = () => cluster.settle(client.oncePerTick('job', slot, () => 1, { at: 'start' }));
    await run();
    const runtime = simulation.runtime('a');
    const query = runtime.query.bind(runtime);
    runtime.query = (asked, done) => {
      const isStale = staleKinds.includes(asked.kind) && 'consistency' in asked && asked.consistency === 'local';
      const stale = { ok: true, value: asked.kind === 'verify' ? false : null, appliedIndex: 1 } as const;
      query(asked, (outcome) => done(isStale ? stale : outcome));
    };

    expect(await run()).toEqual({ ran: false });
  });
});
