import { describe, expect, it } from 'vitest';
import type { HoldfastProvider } from '../../src/index.ts';
import type { TestCluster } from '../../src/testing/test-cluster.ts';
import { start } from '../testing/start.ts';
import { outcomeOf } from './pair.ts';

const slot = new Date('2026-11-14T03:00:00Z');
const operator = { actor: 'test', reason: '' };

const fail = (): never => {
  throw new Error('failed');
};

/** Freezes the client `app` as soon as one of its calls has settled. Resolves with that outcome, and what is left of `k`. */
async function leftBy(cluster: TestCluster, calls: readonly Promise<unknown>[]) {
  const frozen = Promise.race(calls.map(outcomeOf)).finally(() => cluster.pause('app'));
  const outcome = await cluster.settle(frozen);
  await cluster.advance(20);
  const { holders, waiting } = await cluster.settle(cluster.node('a').inspect('k'));
  cluster.resume('app');
  return { outcome, left: [...holders.map(({ label }) => label).filter((label) => label !== 'a'), waiting] };
}

async function prepare() {
  const cluster = await start({ nodes: 1, networkDelay: 1 });
  const app = cluster.client('app');
  await cluster.settle(app.singleFlight('opens the session', () => undefined));
  return { cluster, app, other: cluster.node('a') };
}

describe('a process that freezes when its call has settled leaves no lock or request', () => {
  it.each<[string, (app: HoldfastProvider) => Promise<unknown>[]]>([
    ['a flight that returns', (app) => [app.singleFlight('k', () => 1)]],
    ['a flight that throws', (app) => [app.singleFlight('k', fail)]],
    ['a flight with two callers', (app) => [1, 2].map((value) => app.singleFlight('k', () => value))],
    ['a shared error', (app) => [1, 2].map(() => app.singleFlight('k', fail, { shareErrors: true }))],
    ['a job that throws', (app) => [app.oncePerTick('k', slot, fail, { at: 'end' })]],
  ])('after %s', async (_, call) => {
    const { cluster, app } = await prepare();

    expect((await leftBy(cluster, call(app))).left).toEqual([0]);
  });

  it.each(['under the lock', 'by polling'])('after a flight that finds the result of another %s', async (how) => {
    const { cluster, app, other } = await prepare();
    void other.singleFlight('k', () => cluster.advance(100));
    await cluster.advance(20);
    if (how === 'by polling') void outcomeOf(other.acquireLock('k'));

    expect(await leftBy(cluster, [app.singleFlight('k', fail)])).toMatchObject({ outcome: { ran: false }, left: [0] });
  });

  it('after a caller with localHandOff that gives up while the lock is passed on to it', async () => {
    const { cluster, app } = await prepare();
    const abort = new AbortController();
    const first = await cluster.settle(app.acquireLock('k', { localHandOff: true }));
    const left = leftBy(cluster, [app.acquireLock('k', { localHandOff: true, signal: abort.signal })]);
    void first.release();
    abort.abort();

    expect(await left).toMatchObject({ outcome: { code: 'CANCELLED' }, left: [0] });
  });

  it.each<[string, (app: HoldfastProvider, signal: AbortSignal) => Promise<unknown>]>([
    ['use', (app, signal) => app.createLock('k').use({ signal }, () => 1)],
    ['useAll', (app, signal) => app.useAll([{ lock: 'other' }, { lock: 'k' }], { signal }, () => 1)],
    ['use of a semaphore', (app, signal) => app.createSemaphore('k', 1).use({ signal }, () => 1)],
    ['use with localHandOff', (app, signal) => app.createLock('k').use({ signal, localHandOff: true }, () => 1)],
    ['singleFlight', (app, signal) => app.singleFlight('k', fail, { signal })],
    [
      'two callers of a flight',
      (app, signal) => Promise.all([1, 2].map(() => app.singleFlight('k', fail, { signal }))),
    ],
    ['oncePerTick', (app, signal) => app.oncePerTick('k', slot, fail, { at: 'end', signal })],
  ])('after %s, whenever its signal aborts', async (_, call) => {
    const { cluster, app } = await prepare();
    for (let ms = 0; ms < 12; ms += 1) {
      const abort = new AbortController();
      const left = leftBy(cluster, [call(app, abort.signal)]);
      await cluster.advance(ms);
      abort.abort();

      expect((await left).left, `after ${ms} ms`).toEqual([0]);
    }
  });
});

describe('in an outage', () => {
  it('a flight whose work has thrown settles within a second, and its lock is released later', async () => {
    const { cluster, app, other } = await prepare();
    const call = app.singleFlight('k', () => {
      cluster.isolate('app');
      fail();
    });

    await expect(cluster.settle(call, 1_050)).rejects.toThrow('failed');
    cluster.heal();
    expect(
      await cluster.settle(
        other.singleFlight('k', () => 1),
        4_000,
      ),
    ).toEqual({ ran: true, value: 1 });
  });

  it('the timeout of a flight settles it in time, and its request is withdrawn later', async () => {
    const { cluster, app, other } = await prepare();
    await cluster.settle(other.acquireLock('k'));
    const call = app.singleFlight('k', fail, { timeout: 100 });
    await cluster.advance(50);
    cluster.isolate('app');

    await expect(cluster.settle(call, 60)).rejects.toMatchObject({ code: 'TIMEOUT' });
    cluster.heal();
    await cluster.until(async () => (await other.inspect('k')).waiting === 0, 4_000);
  });
});

it('a sticky hold with maxHold outlives close(), and ends at that limit', async () => {
  const { cluster, app, other } = await prepare();
  await cluster.settle(app.acquireLock('k', { sticky: true, maxHold: 2_000 }).then(() => app.close()));
  await cluster.advance(1_900);

  expect(await cluster.settle(other.tryAcquireLock('k'))).toBeNull();
  await cluster.settle(other.acquireLock('k'), 500);
});

describe('the outcome is unknown, and not not-applied,', () => {
  type Work = (handle: { readonly signal: AbortSignal }) => Promise<void>;

  describe.each<[string, (app: HoldfastProvider, work: Work) => Promise<unknown>]>([
    ['use', (app, work) => app.createLock('k').use(work)],
    ['useAll', (app, work) => app.useAll([{ lock: 'other' }, { lock: 'k' }], work)],
    ['singleFlight', (app, work) => app.singleFlight('k', work)],
    ['the only term of an election', (app, work) => app.createElection('k').run({ again: false, lead: work })],
    ["oncePerTick at 'start'", (app, work) => app.oncePerTick('k', slot, work, { at: 'start' })],
    ["oncePerTick at 'end'", (app, work) => app.oncePerTick('k', slot, work, { at: 'end' })],
  ])('if %s loses its lock, and its work', (_, call) => {
    it.each(['returns', 'throws the reason of its signal'])('%s', async (how) => {
      const { cluster, app, other } = await prepare();
      let loss: unknown;
      const work: Work = async ({ signal }) => {
        await other.forceRelease('k', operator);
        await cluster.until(() => signal.aborted);
        loss = signal.reason;
        if (how !== 'returns') throw loss;
      };
      const error = await cluster.settle(outcomeOf(call(app, work)));

      expect(error).toMatchObject({ code: 'LOCK_LOST', outcome: 'unknown' });
      expect(error).toBe(loss);
    });
  });

  it('if the cluster is gone while a finished job is recorded', async () => {
    const { cluster, app } = await prepare();
    const call = app.oncePerTick('k', slot, () => cluster.isolate('app'), { at: 'end' });

    await expect(cluster.settle(call)).rejects.toMatchObject({ code: 'LOCK_LOST', outcome: 'unknown' });
  });
});

it('a Date before the year 2000 is not taken for a slot in seconds', async () => {
  const { other } = await prepare();

  await expect(other.oncePerTick('k', new Date(0), fail, { at: 'end' })).rejects.toThrow(
    /1970-01-01T.* scheduled time/,
  );
});
