import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { runs } from '../linearizability/runs.ts';
import { Scene, type SimulatedSidecar } from './scene.ts';
import { runJob } from './worker.ts';

const lock = fc.constantFrom<object>(
  { lock: 'one' },
  { lock: 'other' },
  { lock: 'rates', mode: 'read' },
  { lock: 'rates', mode: 'write' },
  { semaphore: 'pool', maxCount: 3 },
);

const time = fc.oneof(fc.nat(20), fc.nat(12_000));
const host = fc.constantFrom('s0', 's1');

const caller = fc.record({
  host,
  atMs: time,
  diesAfterMs: fc.option(time, { freq: 2, nil: undefined }),
  request: fc.record(
    {
      locks: fc.array(lock, { minLength: 1, maxLength: 3 }),
      timeout: fc.constantFrom(0, 10, 3_000),
      ttl: fc.constantFrom(1_000, 4_000, 20_000, 20_000),
    },
    { requiredKeys: ['locks'] },
  ),
  pausesMs: fc.array(fc.constantFrom(0, 5, 850, 990, 2_500, 3_900, 9_500), { maxLength: 8, size: 'max' }),
});

/** Each has a lock of its own and one that it shares with the other, for longer than any fault lasts. */
const keepers = (['s0', 's1'] as const).map((host) => ({
  host,
  atMs: 0,
  diesAfterMs: undefined,
  request: { locks: [{ lock: host }, { semaphore: 'pool', maxCount: 3 }] },
  pausesMs: Array.from({ length: 14 }, () => 2_000),
}));

const kinds = [
  'outage',
  'pause',
  'suspend',
  'clock jump',
  'doubt',
  'leader',
  'forced release',
  'closed session',
  'stop',
] as const;
const fault = fc.record({
  kind: fc.constantFrom(...kinds),
  host,
  atMs: time,
  ms: fc.oneof(fc.nat(14_000), fc.constantFrom(2_000, 11_001, 14_000)),
});

async function cause(
  scene: Scene,
  sidecar: SimulatedSidecar,
  { kind, host, ms }: { kind: string; host: string; ms: number },
) {
  const { cluster, witness } = scene;
  const operator = { actor: 'ops', reason: '' };
  const forAWhile = async (begin: () => void, end: () => unknown) => {
    begin();
    await cluster.advance(ms);
    await end();
  };
  const { leader = 'a' } = cluster;
  if (kind === 'doubt') cluster.jumpClock(host, 5_000);
  if (kind === 'outage' || kind === 'doubt')
    await forAWhile(
      () => cluster.isolate(host),
      () => cluster.heal(),
    );
  if (kind === 'pause')
    await forAWhile(
      () => cluster.pause(host),
      () => cluster.resume(host),
    );
  if (kind === 'suspend')
    await forAWhile(
      () => cluster.suspend(host),
      () => cluster.resume(host),
    );
  if (kind === 'leader')
    await forAWhile(
      () => cluster.pause(leader),
      () => cluster.resume(leader),
    );
  if (kind === 'clock jump') cluster.jumpClock(host, ms);
  if (kind === 'stop') await sidecar.stop(ms / 4);
  // The operator's own call may fail in an outage.
  if (kind === 'forced release')
    await witness.forceRelease(ms % 2 === 0 ? 'one' : 'rates', operator).catch(() => undefined);
  if (kind === 'closed session') {
    const { sessions } = await witness.sessions().catch(() => ({ sessions: [] }));
    const { session } = sessions.find(({ label }) => label === host) ?? {};
    if (session !== undefined && (await witness.closeSession(session, operator).catch(() => false))) scene.count(kind);
  }
}

it('two sidecars keep each promise, answer each request and leave nothing held, whatever happens to them and their callers', async () => {
  const counts = new Map<string, number>();
  const plans = fc.record({
    seed: fc.nat(),
    callers: fc.array(caller, { minLength: 4, maxLength: 12, size: 'max' }),
    faults: fc.array(fault, { minLength: 1, maxLength: 5, size: 'max' }),
  });

  await fc.assert(
    fc.property(plans, async ({ seed, callers, faults }) => {
      await using scene = await Scene.start({ seed }, counts);
      const { cluster } = scene;
      const sidecars = { s0: await scene.sidecar('s0'), s1: await scene.sidecar('s1') };
      const jobs = [...callers, ...keepers].map(async (each) => {
        const connection = new AbortController();
        await cluster.advance(each.atMs);
        if (each.diesAfterMs !== undefined) void cluster.advance(each.diesAfterMs).then(() => connection.abort());
        await runJob(scene, sidecars[each.host], each, connection);
      });
      const caused = faults.map((each) =>
        cluster.advance(each.atMs).then(() => cause(scene, sidecars[each.host], each)),
      );
      // None of these faults is a reason for a restart.
      const probes = faults.map(async (each) => {
        await cluster.advance(each.atMs + each.ms);
        expect(await sidecars[each.host].call('GET', '/livez')).toMatchObject({ status: 200 });
      });

      await cluster.settle(Promise.all([...jobs, ...caused, ...probes]), 600_000);

      expect(await scene.brokenPromises()).toEqual([]);
    }),
    { numRuns: runs(160) },
  );

  if (process.env['HOLDFAST_TEST_COUNTS']) console.log(counts);
  const ends = ['expired', 'deadline', 'forced'].map((reason) => `renew 410 ${reason}`);
  const expected = [
    'acquire 201',
    'acquire 409 TIMEOUT',
    'acquire 503 SHUTTING_DOWN',
    'renew 200',
    'renew 503 NOT_READY',
    'release 204',
    'closed session',
    ...ends,
  ];
  expect(expected.filter((answer) => !counts.has(answer))).toEqual([]);
});
