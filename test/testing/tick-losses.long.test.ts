import { describe, expect, it, vi } from 'vitest';
import { runCoordinator } from '../../src/adapters/node-cron.ts';
import type { LockHandle } from '../../src/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import { codeOf, start } from './start.ts';

const slot = new Date('2026-11-14T00:00:00Z');

const leaderOf = (cluster: TestCluster) => cluster.node(cluster.leader ?? '');

/** Returns when the leader has the record of the slot, and its confirmation is on the way to the client. */
async function untilRecorded(cluster: TestCluster, job: string): Promise<void> {
  const record = () => leaderOf(cluster).createRegister(job).get({ consistency: 'local' });
  while ((await cluster.settle(record())) == null) await cluster.advance(0.25);
}

async function loseWithConfirmation(cluster: TestCluster, job: string): Promise<void> {
  await untilRecorded(cluster, job);
  cluster.pause('app');
  await cluster.settle(leaderOf(cluster).forceRelease(job, { actor: 'ops', reason: '' }));
  await cluster.advance(100);
  cluster.resume('app');
}

describe('if the lock is lost while the slot is being recorded', () => {
  it('a scheduled job does not begin', async () => {
    const cluster = await start({ networkDelay: 1 });
    const work = vi.fn();
    const end = codeOf(cluster.client('app').oncePerTick('report', slot, work, { at: 'start' }));

    await loseWithConfirmation(cluster, 'report');

    expect(await cluster.settle(end)).toBe('LOCK_LOST');
    expect(work).not.toHaveBeenCalled();
  });

  it('the coordinator of node-cron still elects its process, and no other', async () => {
    const cluster = await start({ networkDelay: 1 });
    const key = `mail:${slot.toISOString()}`;
    const election = runCoordinator(cluster.client('app')).shouldRun(key, 30_000);

    await loseWithConfirmation(cluster, 'node-cron/mail');

    expect(await cluster.settle(election)).toBe(true);
    expect(await cluster.settle(runCoordinator(leaderOf(cluster)).shouldRun(key, 30_000))).toBe(false);
  });
});

describe('a scheduled job whose machine is suspended while the slot is being recorded', () => {
  async function suspended() {
    const cluster = await start({ networkDelay: 1 });
    const work = vi.fn((handle: LockHandle) => handle.isHeld);
    const call = cluster.client('app').oncePerTick('report', slot, work, { at: 'start' });
    const end = codeOf(call);
    await untilRecorded(cluster, 'report');
    cluster.suspend('app');
    return { cluster, work, call, end };
  }

  it('does not begin if another process has got the lock', async () => {
    const { cluster, work, end } = await suspended();
    await cluster.advance(100);
    cluster.isolate('app');
    await cluster.settle(leaderOf(cluster).acquireLock('report'));

    cluster.resume('app');

    expect(await cluster.settle(end)).toBe('LOCK_LOST');
    expect(work).not.toHaveBeenCalled();
  });

  it('begins when the cluster has confirmed that it still has the lock', async () => {
    const { cluster, call } = await suspended();
    await cluster.advance(2_000);

    cluster.resume('app');

    expect(await cluster.settle(call)).toEqual({ ran: true, value: true });
  });
});

it("a job with at: 'end' whose machine is suspended at any moment before its work runs under a lock that is held", async () => {
  for (let ms = 0; ms < 16; ms += 1) {
    const cluster = await start({ networkDelay: 1 });
    const app = cluster.client('app');
    await cluster.settle(app.createLock('opens the session').use(() => undefined));
    const call = app.oncePerTick('report', slot, (handle) => handle.isHeld, { at: 'end' });
    await cluster.advance(ms);
    cluster.suspend('app');
    await cluster.advance(2_000);

    cluster.resume('app');

    expect(await cluster.settle(call), `after ${ms} ms`).toEqual({ ran: true, value: true });
  }
});
