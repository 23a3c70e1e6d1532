import cron, { type RunCoordinator } from 'node-cron';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { oncePerTick, runCoordinator } from '../../src/adapters/node-cron.ts';
import { start } from '../testing/start.ts';

it('a wrong option throws when the job is made', async () => {
  const node = (await start()).node('a');
  const options = { at: 'end', timeout: '5000' };

  expect(() => Reflect.apply(oncePerTick, undefined, [node, 'report', () => 0, options])).toThrow('timeout must be');
});

it('the coordinator elects one process for each time of a distributed task', async () => {
  const cluster = await start();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now: Date.UTC(2030, 0, 1, 0, 0, 30) });
  onTestFinished(() => void vi.useRealTimers());
  const outcomes: string[] = [];
  for (const id of cluster.nodeIds) {
    const coordinator: RunCoordinator = runCoordinator(cluster.node(id));
    const options = { name: 'mail:daily', distributed: true, runCoordinator: coordinator };
    const task = cron.schedule('* * * * *', () => outcomes.push('ran'), options);
    task.on('execution:skipped', ({ reason }) => void outcomes.push(String(reason)));
    onTestFinished(() => task.destroy());
  }

  for (let minute = 0; minute < 2; minute += 1) {
    await vi.advanceTimersByTimeAsync(60_000);
    await cluster.advance(2_000);
    expect(outcomes.splice(0).sort()).toEqual(['not-elected', 'not-elected', 'ran']);
  }
});

it('the coordinator rejects after the lease if there is no leader', async () => {
  const cluster = await start();
  cluster.kill('b');
  cluster.kill('c');

  const election = runCoordinator(cluster.node('a')).shouldRun('mail:2030-01-01T00:00:00.000Z', 1_000);

  await expect(cluster.settle(election)).rejects.toMatchObject({ code: 'TIMEOUT' });
});

it('an inline task waits for its turn as long as its lease allows', async () => {
  const cluster = await start();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'], now: Date.UTC(2030, 0, 1, 0, 0, 30) });
  onTestFinished(() => void vi.useRealTimers());
  const obstacle = await cluster.node('b').acquireLock('node-cron/mail');
  const work = vi.fn();
  const options = { name: 'mail', distributed: true, runCoordinator: runCoordinator(cluster.node('a')) };
  const task = cron.schedule('* * * * *', work, options);
  onTestFinished(() => task.destroy());

  await vi.advanceTimersByTimeAsync(30_000);
  await cluster.advance(25_000);
  expect(work).not.toHaveBeenCalled();
  await cluster.settle(obstacle.release());
  await cluster.advance(100);

  expect(work).toHaveBeenCalledOnce();
});

describe('the coordinator, for which a background task waits only 5 s,', () => {
  const key = 'mail:2030-01-01T00:00:00.000Z';

  /** Resolves when the leader has the record of the slot, and its confirmation is on the way to the client. */
  async function recording() {
    const cluster = await start({ networkDelay: 1 });
    const leader = cluster.node(cluster.leader ?? '');
    const election = runCoordinator(cluster.client('app')).shouldRun(key, 30_000);
    const record = () => leader.createRegister('node-cron/mail').get({ consistency: 'local' });
    while ((await cluster.settle(record())) === null) await cluster.advance(0.25);
    return { cluster, election, record };
  }

  it('gives up its turn before that', async () => {
    const cluster = await start();
    await cluster.node('b').acquireLock('node-cron/mail');

    const election = runCoordinator(cluster.node('a')).shouldRun(key, 30_000);

    await expect(cluster.settle(election, 4_500)).rejects.toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied' });
  });

  it('takes back a record that is confirmed too late', async () => {
    const { cluster, election, record } = await recording();
    cluster.pause('app');
    await cluster.advance(5_000);
    cluster.resume('app');

    await expect(cluster.settle(election)).rejects.toMatchObject({ code: 'TIMEOUT' });
    expect(await cluster.settle(record())).toBeNull();
  });

  it('answers although the release of its lock is not confirmed', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const { cluster, election } = await recording();
    await cluster.until(() => vi.getTimerCount() > 0);
    cluster.isolate('app');

    await vi.advanceTimersByTimeAsync(250);

    expect(await election).toBe(true);
  });
});
