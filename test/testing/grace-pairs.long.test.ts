import { assert, describe, expect, it } from 'vitest';
import { Mutex } from '../../src/facades/mutex.ts';
import { WebLocks } from '../../src/facades/web-locks.ts';
import type { HoldfastProvider, LockHandle } from '../../src/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { latch } from '../adapters/latch.ts';
import { codeOf, start } from './start.ts';

const gracePeriod = 20_000;
const secret = 'f'.repeat(32);
const operator = { actor: 'ann', reason: 'repair' };

type Work = () => Promise<unknown>;

/** Runs `work` under a lock of this name. */
type Feature = (locks: HoldfastProvider, name: string, work: Work) => Promise<unknown>;

async function under(acquired: Promise<Pick<LockHandle, 'release'>>, work: Work): Promise<void> {
  const handle = await acquired;
  await work().finally(() => handle.release());
}

const nextLocks: Readonly<Record<string, Feature>> = {
  'a plain lock': (locks, name, work) => locks.createLock(name).use(work),
  'a semaphore': (locks, name, work) => locks.createSemaphore(name, 2, { followLimit: true }).use(work),
  'a read lock': (locks, name, work) => under(locks.acquireReadLock(name), work),
  'several locks': (locks, name, work) => locks.useAll([{ lock: name }, { lock: `${name}/2` }], work),
  'a steal': (locks, name, work) => under(locks.stealLock(name, operator), work),
  'a steal for writing': (locks, name, work) => under(locks.stealWriteLock(name, operator), work),
  'an attached hold': (locks, name, work) => under(locks.attachLock({ name: `${name}/given`, secret }), work),
  'a single flight': (locks, name, work) => locks.singleFlight(name, async () => void (await work())),
  'a tick': (locks, name, work) => locks.oncePerTick(name, Date.UTC(2030, 0), work, { at: 'end' }),
  'a campaign': (locks, name, work) => under(locks.createElection(name).campaign(''), work),
  'a mutex': (locks, name, work) => new Mutex(locks, name).runExclusive(work),
  'a Web Lock': (locks, name, work) => new WebLocks(locks).request(name, work),
  'a stolen Web Lock': (locks, name, work) => new WebLocks(locks).request(name, { steal: true }, work),
  'a local hand-off': (locks, name, work) => locks.createLock(name).use({ localHandOff: true }, work),
};

const heldLocks: Readonly<Record<string, Feature>> = {
  ...nextLocks,
  'a partition': (locks, name, own) => locks.createPartitions(name, 1).run({ own }),
  'a term of an election': (locks, name, lead) => locks.createElection(name).run({ lead }),
};

/** Another process has the holds that can be attached. */
async function clusterWithTickets(names: readonly string[]): Promise<TestCluster> {
  const cluster = await start({ nodes: 1 });
  await cluster.settle(Promise.all(names.map((name) => cluster.node('a').acquireLock(`${name}/given`, { secret }))));
  return cluster;
}

/** Resolves when the work holds its lock. It goes on with `rest` when it is told to. */
async function begun(cluster: TestCluster, hold: (work: Work) => Promise<unknown>, rest: Work) {
  const proceed = latch();
  let hasBegun = false;
  const done = hold(async () => {
    hasBegun = true;
    await proceed.opened;
    await rest();
  });
  await cluster.until(() => hasBegun);
  return { proceed: proceed.open, done };
}

describe.each(Object.entries(heldLocks))('in a grace period, work under %s', (_, hold) => {
  it.each([
    ['with an owner gets', 'job', 'none'],
    ['without an owner is refused', undefined, 'SHUTTING_DOWN'],
  ])('%s each kind of further lock, and the period ends with it', async (_how, owner, code) => {
    const kinds = Object.keys(nextLocks);
    const cluster = await clusterWithTickets(['held', ...kinds]);
    const locks = cluster.client();
    const codes: Record<string, unknown> = {};
    const holding = (work: Work) => hold(locks, 'held', work);
    const { proceed, done } = await begun(
      cluster,
      (work) => (owner === undefined ? holding(work) : locks.withOwner(owner, () => holding(work))),
      async () => {
        for (const [kind, next] of Object.entries(nextLocks))
          codes[kind] = await codeOf(next(locks, kind, async () => 1));
      },
    );

    const closed = locks.close({ gracePeriod });
    await cluster.advance(100);
    proceed();
    await cluster.settle(Promise.all([done, closed]), gracePeriod / 4);

    expect(codes).toEqual(Object.fromEntries(kinds.map((kind) => [kind, code])));
  });

  it('does not let its owner go on after it has ended, nor another owner meanwhile', async () => {
    const cluster = await clusterWithTickets(['held']);
    const locks = cluster.client();
    await cluster.settle(locks.acquireLock('keeps the period open'));
    const holding = (work: Work) => locks.withOwner('job', () => hold(locks, 'held', work));
    const { proceed, done } = await begun(cluster, holding, async () => undefined);
    const codeFor = (owner: string) => cluster.settle(codeOf(locks.acquireLock('free', { owner })));

    void locks.close({ gracePeriod });
    const other = await codeFor('other');
    proceed();
    await cluster.settle(done);

    expect([other, await codeFor('job')]).toEqual(['SHUTTING_DOWN', 'SHUTTING_DOWN']);
  });
});

it.each(Object.entries(nextLocks))('%s that is asked for just before a grace period is granted', async (_, next) => {
  const cluster = await clusterWithTickets(['next']);
  const locks = cluster.client();
  await cluster.settle(locks.acquireLock('held', { owner: 'job' }));

  const asked = codeOf(locks.withOwner('job', () => next(locks, 'next', async () => 1)));
  void locks.close({ gracePeriod });

  expect(await cluster.settle(asked)).toBe('none');
});

it.each(['before', 'during'])(
  'of the callers that join a single flight %s a grace period, only those whose owner holds a lock wait for its key',
  async (when) => {
    const cluster = await start({ nodes: 1 });
    const locks = cluster.client();
    const rival = await cluster.node('a').acquireLock('token');
    await cluster.settle(locks.acquireLock('held', { owner: 'job' }));
    const join = (owner: string) => locks.withOwner(owner, () => locks.singleFlight('token', () => owner));
    if (when === 'during') void locks.close({ gracePeriod });
    const [first, holder, last] = [codeOf(join('idle')), join('job'), codeOf(join('late'))];
    await cluster.advance(100);

    void locks.close({ gracePeriod });

    expect(await cluster.settle(Promise.all([first, last]), 100)).toEqual(['SHUTTING_DOWN', 'SHUTTING_DOWN']);
    await rival.release();
    expect(await cluster.settle(holder)).toEqual({ ran: true, value: 'job' });
  },
);

it('a caller without an owner still shares the result of work that runs in its process during a grace period', async () => {
  const cluster = await start({ nodes: 1 });
  const locks = cluster.client();
  await cluster.settle(locks.acquireLock('keeps the period open'));
  const flight = (work: Work) => locks.singleFlight('token', () => work().then(() => 'shared'));
  const { proceed } = await begun(cluster, flight, async () => undefined);
  void locks.close({ gracePeriod });

  const joined = locks.singleFlight('token', () => 'own');
  await cluster.advance(100);
  proceed();

  expect(await cluster.settle(joined)).toEqual({ ran: false, value: 'shared' });
});

it.each(['a steal', 'an attached hold', 'a single flight', 'a partition'])(
  '%s has no owner in the cluster, so it cannot be part of a deadlock',
  async (kind) => {
    const cluster = await clusterWithTickets(['held']);
    const locks = cluster.client();
    const hold = heldLocks[kind];
    assert(hold !== undefined);
    const holding = (work: Work) => locks.withOwner('job', () => hold(locks, 'held', work));
    await begun(
      cluster,
      (work) => codeOf(holding(work)),
      async () => undefined,
    );

    const holders = (await cluster.node('a').list()).locks.flatMap((lock) => lock.holders);

    expect(new Set(holders.map(({ owner }) => owner))).toEqual(new Set([null]));
  },
);

it('an acquire whose grant is on its way when a grace period begins says applied, and leaves the lock free', async () => {
  const cluster = await start({ networkDelay: 1 });
  const locks = cluster.client();
  await cluster.settle(locks.createLock('opens the session').use(() => undefined));
  const acquired = locks.acquireLock('report').catch((error: unknown) => error);
  await cluster.advance(1);

  await cluster.settle(locks.close({ gracePeriod }));

  expect(await acquired).toMatchObject({ code: 'SHUTTING_DOWN', outcome: 'applied' });
  expect(await cluster.settle(cluster.node('a').tryAcquireLock('report'))).not.toBeNull();
});
