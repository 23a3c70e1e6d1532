import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { RemoteGateway } from '../../../src/client/index.ts';
import type { Gateway } from '../../../src/gateway/index.ts';
import { Runtime } from '../../../src/node/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import { TestCluster } from '../../../src/testing/test-cluster.ts';
import { checkTestClusterOptions } from '../../../src/testing/test-cluster-options.ts';
import { startSimulated } from '../../testing/start-simulated.ts';

const endOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    (error) => error.code,
  );

/** Two clients. */
async function setUp(when = 'at once') {
  const { cluster, simulation } = await startSimulated({ networkDelay: 1 });
  if (when === 'late') delayReports(simulation);
  const [app, other] = [cluster.client('app'), cluster.client('other')];
  return { cluster, app, other };
}

/** The report of a lost hold or session takes 1.5 s. */
function delayReports({ time }: SimulatedCluster): void {
  for (const gateway of [RemoteGateway.prototype, Runtime.prototype] as Pick<Gateway, 'submit' | 'end'>[]) {
    const { submit, end } = gateway;
    const spies = [
      vi.spyOn(gateway, 'submit').mockImplementation(function delayed(this: Gateway, ...given) {
        if (given[0].kind !== 'abandon' || this instanceof Runtime) submit.apply(this, given);
        else time.at(1_500, () => submit.apply(this, given));
      }),
      vi.spyOn(gateway, 'end').mockImplementation(function delayed(this: Gateway, session, isLost) {
        if (isLost) time.at(1_500, () => end.call(this, session, isLost));
        else end.call(this, session, isLost);
      }),
    ];
    onTestFinished(() => spies.forEach((spy) => void spy.mockRestore()));
  }
}

describe.each(['at once', 'late'])('after a loss that the cluster learns of %s', (when) => {
  const bounded = { owner: 'order', maxHold: 20_000, lockDelay: 3_000 };

  it('an owner whose hold is overdue waits for the lock delay, and is not refused as a deadlock', async () => {
    const { cluster, app } = await setUp(when);
    const handle = await cluster.settle(app.acquireLock('job', bounded));
    await cluster.until(() => handle.signal.aborted);
    let end = 'open';
    void endOf(app.acquireLock('job', bounded)).then((ended) => (end = ended));

    await cluster.advance(2_900);
    const early = end;
    await cluster.advance(when === 'late' ? 5_000 : 700);

    expect([early, end]).toEqual(['open', 'done']);
  });

  it('an owner that has lost its session gets its lock again, after the lock delay', async () => {
    const { cluster, app } = await setUp(when);
    const options = { owner: 'order', lockDelay: 3_000 };
    const handle = await cluster.settle(app.acquireLock('job', options));
    cluster.isolate('app');
    await cluster.until(() => handle.signal.aborted);
    cluster.heal();
    let end = 'open';
    void endOf(app.acquireLock('job', options)).then((ended) => (end = ended));

    await cluster.advance(2_900);
    const early = end;
    await cluster.advance(15_000);

    expect([early, end]).toEqual(['open', 'done']);
  });

  it('a sticky acquire of a lost session is not granted after attachLock has said NOT_HELD', async () => {
    const { cluster, other } = await setUp(when);
    const host = cluster.nodeIds.find((id) => id !== cluster.leader) ?? '';
    const app = cluster.node(host);
    const held = await cluster.settle(other.acquireLock('job'));
    await cluster.settle(app.acquireLock('unrelated', { lockDelay: 1_000 }));
    const ticket = { name: 'job', secret: 'ab'.repeat(16) };
    const acquiring = endOf(app.acquireLock('job', { sticky: true, secret: ticket.secret }));
    await cluster.advance(100);
    cluster.isolate(host);
    const acquired = await cluster.settle(acquiring);
    cluster.heal();

    const attached = await cluster.settle(endOf(app.attachLock(ticket)));
    await cluster.settle(held.release());

    expect([acquired, attached]).toEqual(['SESSION_EXPIRED', 'NOT_HELD']);
    expect((await cluster.settle(other.inspect('job'))).holders).toEqual([]);
  });

  it('close() does not skip the delay of a hold that was just lost', async () => {
    const { cluster, app, other } = await setUp(when);
    const handle = await cluster.settle(app.acquireLock('job', { ...bounded, lockDelay: 60_000 }));
    handle.on('lost', () => void app.close());
    await cluster.until(() => handle.signal.aborted);

    await cluster.advance(15_000);

    expect(await cluster.settle(other.inspect('job'))).toMatchObject({ holders: [], lockDelay: 60_000 });
  });

  it('a true deadlock is still refused after a loss of the same lock', async () => {
    const { cluster, app } = await setUp(when);
    const handle = await cluster.settle(app.acquireLock('job', bounded));
    await cluster.until(() => handle.signal.aborted);
    await cluster.settle(app.acquireLock('job', { owner: 'order' }));

    expect(await cluster.settle(endOf(app.acquireLock('job', { owner: 'order' })), 100)).toBe('DEADLOCK');
  });
});

it('a lock delay that was used earlier does not keep a lost session in the cluster', async () => {
  const { cluster, app, other } = await setUp();
  await cluster.settle(app.createLock('unrelated').use({ lockDelay: 1_000 }, () => {}));
  const handle = await cluster.settle(app.acquireLock('job', { maxHold: 20_000 }));

  await cluster.until(() => handle.signal.aborted);
  await cluster.advance(50);

  expect(await cluster.settle(other.tryAcquireLock('job'))).not.toBeNull();
});

it('use rejects if its function was paused beyond the deadline, and the cluster cannot be reached', async () => {
  const { cluster, app, other } = await setUp();
  let finish = (): void => {};
  let isRunning = false;
  const using = app.createLock('job').use(
    () =>
      new Promise<void>((resolve) => {
        isRunning = true;
        finish = resolve;
      }),
  );
  const end = endOf(using);
  await cluster.until(() => isRunning);
  cluster.isolate('app');
  cluster.pause('app');
  await cluster.settle(other.acquireLock('job'));

  finish();
  await cluster.advance(1);
  cluster.resume('app');

  expect(await cluster.settle(end)).toBe('LOCK_LOST');
});

it('maxHold ends a hold in the cluster although its upgrade has overtaken the report of its start', async () => {
  const { cluster, other } = await setUp();
  const host = cluster.nodeIds.find((id) => id !== cluster.leader) ?? '';
  const acquiring = cluster.node(host).acquireUpgradeableReadLock('rates', { maxHold: 5_000, sticky: true });
  const handle = await cluster.settle(acquiring.finally(() => cluster.isolate(host)));
  await cluster.advance(5);
  cluster.heal();
  await cluster.settle(handle.upgrade());
  await cluster.advance(2_000);

  cluster.pause(host);

  // Its session lasts for longer than this wait.
  expect(await cluster.settle(endOf(other.acquireWriteLock('rates', { timeout: 5_000 })))).toBe('done');
});

describe('upgrades that wait', () => {
  async function upgrading(options = {}) {
    const { cluster, app, other } = await setUp();
    await cluster.settle(other.acquireReadLock('rates'));
    const handle = await cluster.settle(app.acquireUpgradeableReadLock('rates', options));
    const ends = Promise.all([endOf(handle.upgrade()), endOf(handle.upgrade())]);
    await cluster.advance(100);
    return { cluster, app, other, handle, ends };
  }

  it('are all withdrawn by a release, which frees the lock', async () => {
    const { cluster, other, handle, ends } = await upgrading();

    await cluster.settle(handle.release(), 100);

    expect(await cluster.settle(ends)).toEqual(['CANCELLED', 'CANCELLED']);
    expect(await cluster.settle(other.tryAcquireReadLock('rates'))).not.toBeNull();
  });

  it('fail with the loss at the end of maxHold, also without a cluster', async () => {
    const { cluster, handle, ends } = await upgrading({ maxHold: 4_000 });
    cluster.isolate('app');

    await cluster.until(() => handle.signal.aborted);

    expect(await cluster.settle(ends, 1)).toEqual(['LOCK_LOST', 'LOCK_LOST']);
  });

  it('fail with the loss if their grant is handled after the deadline of the session', async () => {
    const { cluster, other, ends } = await upgrading();
    const [reader] = (await cluster.settle(other.inspect('rates'))).holders;
    cluster.pause('app');
    await cluster.settle(other.forceRelease('rates', { actor: 'ops', reason: '', token: reader?.token }));
    await cluster.advance(9_500);

    cluster.resume('app');

    expect(await cluster.settle(ends)).toEqual(['LOCK_LOST', 'LOCK_LOST']);
  });
});

it('localHandOff grants nothing during the grace period of close', async () => {
  const { cluster, app } = await setUp();
  const ask = () => app.acquireLock('stock', { localHandOff: true });
  const handle = await cluster.settle(ask());
  const waiting = endOf(ask());

  const closing = app.close({ gracePeriod: 20_000 });

  expect(await cluster.settle(Promise.all([waiting, endOf(ask())]), 100)).toEqual(['SHUTTING_DOWN', 'SHUTTING_DOWN']);
  await cluster.settle(Promise.all([handle.release(), closing]), 1_000);
});

describe('when the leader has long ended an overdue hold with a lock delay', () => {
  async function ended() {
    const { cluster, app, other } = await setUp();
    const handle = await cluster.settle(app.acquireLock('job', { owner: 'order', maxHold: 200_000, lockDelay: 100 }));
    await cluster.advance(205_000);
    expect(handle.signal.aborted).toBe(true);
    expect((await cluster.settle(other.inspect('job'))).holders).toEqual([]);
    return { cluster, app, other };
  }

  it('close() frees the other locks at once', async () => {
    const { cluster, app, other } = await ended();
    await cluster.settle(app.acquireLock('unrelated'));

    void app.close();
    await cluster.advance(1_000);

    expect((await cluster.settle(other.inspect('unrelated'))).holders.length).toBe(0);
  });

  it('a true deadlock is refused at once', async () => {
    const { cluster, app } = await ended();
    await cluster.settle(app.acquireLock('job', { owner: 'order' }));

    const end = endOf(app.acquireLock('job', { owner: 'order', timeout: 5_000 }));

    expect(await cluster.settle(end)).toBe('DEADLOCK');
  });
});

it('a queued acquire that is aborted far from the cluster says that only its withdrawal is unconfirmed', async () => {
  await using cluster = await TestCluster.start(checkTestClusterOptions({ networkDelay: 20 }));
  await cluster.settle(cluster.client().acquireLock('job'));

  const stop = new AbortController();
  const waiting = cluster.client().acquireLock('job', { signal: stop.signal, onQueued: () => stop.abort() });

  await expect(cluster.settle(waiting)).rejects.toThrow('the withdrawal is not confirmed yet');
});
