import { afterAll, describe, expect, it } from 'vitest';
import { withRepetitions } from '../repetitions.ts';
import { Scene, type SimulatedSidecar } from './scene.ts';
import { type Job, runJob } from './worker.ts';

// A caller acquires two locks, renews them and releases them. Each message takes a millisecond, and each run has one interruption,
// half a millisecond later than the run before.

const locks = [{ lock: 'one' }, { lock: 'other' }];

const jobs: Record<string, Job & { readonly blockedMs?: number }> = {
  'gets free locks': { request: { locks }, pausesMs: [1] },
  'gets a single lock': { request: { locks: [{ lock: 'one' }] }, pausesMs: [1] },
  'tries once': { request: { locks, timeout: 0 }, pausesMs: [1] },
  'waits for a holder': { request: { locks }, pausesMs: [1], blockedMs: 8 },
  'waits until its timeout': { request: { locks, timeout: 14 }, pausesMs: [1], blockedMs: 8 },
  'works for long': { request: { locks, ttl: 4_000 }, pausesMs: [1, 3_000, 3_000, 3_000, 3_000] },
};

type Interruption = (scene: Scene, sidecar: SimulatedSidecar, connection: AbortController) => unknown;

const outage =
  (ms: number): Interruption =>
  async ({ cluster }) => {
    cluster.isolate('sidecar');
    await cluster.advance(ms);
    cluster.heal();
  };

const interruptions: Record<string, Interruption> = {
  'a disconnect': (_scene, _sidecar, connection) => connection.abort(),
  'a short outage': outage(1_500),
  'a long outage': outage(12_000),
  'a forced release': ({ witness }) => witness.forceRelease('one', { actor: 'ops', reason: '' }),
  'a stop': (_scene, sidecar) => sidecar.stop(2_000),
  'a stop without grace': (_scene, sidecar) => sidecar.stop(0),
};

const counts = new Map<string, number>();

/** Returns how long the job took, up to its first long pause. */
async function play(job: (typeof jobs)[string], interrupt: Interruption | undefined, atMs: number): Promise<number> {
  await using scene = await Scene.start({ nodes: 1 }, counts);
  const { cluster, witness } = scene;
  const sidecar = await scene.sidecar();
  // The witness has a session from here on, so that a forced release takes no longer than other requests.
  const blocker = await cluster.settle(witness.acquireLock(job.blockedMs === undefined ? 'unrelated' : 'other'));
  const connection = new AbortController();
  const beganAt = cluster.now;
  const others = [
    cluster.advance(job.blockedMs ?? 0).then(() => blocker.release()),
    cluster.advance(atMs).then(() => interrupt?.(scene, sidecar, connection)),
  ];

  await cluster.settle(runJob(scene, sidecar, job, connection));
  const tookMs = cluster.now - beganAt;
  await cluster.settle(Promise.all(others));

  expect(await scene.brokenPromises(), `interrupted after ${atMs} ms`).toEqual([]);
  return tookMs % 3_000;
}

describe.each(Object.entries(jobs))('a caller of the sidecar that %s', (name, job) => {
  // In CI, only the first job gets each interruption at each moment. For the others, the interruptions take turns.
  const turns = withRepetitions || name === Object.keys(jobs)[0] ? 1 : Object.keys(interruptions).length;

  it.each(Object.entries(interruptions).map(([title, interrupt], turn) => [title, interrupt, turn % turns] as const))(
    `gets an answer, keeps what was promised, and leaves nothing held, after %s at ${turns === 1 ? 'any moment' : `one moment in ${turns}`}`,
    async (_name, interrupt, turn) => {
      const lastMs = await play(job, undefined, 0);
      for (let atMs = turn / 2; atMs <= lastMs; atMs += turns / 2) await play(job, interrupt, atMs);
    },
  );
});

describe('these moments', () => {
  const expected = [
    'acquire 201',
    'acquire 409 TIMEOUT',
    'acquire 503 CANCELLED',
    'acquire 503 SHUTTING_DOWN',
    'acquire 503 TIMEOUT',
    'renew 200',
    'renew 410 closed',
    'renew 410 deadline',
    'renew 410 forced',
    'renew 503 SHUTTING_DOWN',
    'release 204',
    'release 410 closed',
    'release 410 deadline',
    'release 410 forced',
  ];
  afterAll(() => void (process.env['HOLDFAST_TEST_COUNTS'] && console.log(counts)));

  it('reach each answer that an interruption can cause', () => {
    expect(expected.filter((answer) => !counts.has(answer))).toEqual([]);
  });
});
