import { EventEmitter, once } from 'node:events';
import { describe, expect, it } from 'vitest';
import { codeOf, start } from './start.ts';

const day = 86_400_000;
const midnight = Date.UTC(2026, 10, 14);

describe('a scheduled job', () => {
  it.each(['start', 'end'] as const)('runs although the leader freezes at its time, recorded at the %s', async (at) => {
    const cluster = await start();
    const others = cluster.nodeIds.filter((id) => id !== cluster.leader);
    const ran: number[] = [];
    const reportOf = async (slot: number): Promise<unknown> => {
      const calls = others.map((id) => cluster.node(id).oncePerTick('report', slot, () => ran.push(slot), { at }));
      return (await cluster.settle(Promise.all(calls))).filter((result) => result.ran);
    };
    await reportOf(midnight - day);

    cluster.pause(cluster.leader ?? '');

    expect(await reportOf(midnight)).toEqual([{ ran: true, value: 2 }]);
    expect(ran).toEqual([midnight - day, midnight]);
  });

  it('waits for a quorum, for as long as its caller allows', async () => {
    const cluster = await start();
    const [first = '', second = '', third = ''] = cluster.nodeIds;
    const node = cluster.node(first);
    cluster.kill(second);
    cluster.kill(third);

    const limited = node.oncePerTick('report', midnight, () => 'done', { at: 'end', timeout: 4_000 });
    await expect(cluster.settle(limited)).rejects.toMatchObject({ retryable: true });
    const retrying = node.oncePerTick('report', midnight, () => 'done', { at: 'end' });
    await cluster.advance(60_000);
    cluster.restart(second);

    expect(await cluster.settle(retrying)).toEqual({ ran: true, value: 'done' });
  });

  it('propagates a timeout of its own work, and is not repeated by the same call', async () => {
    const cluster = await start();
    const node = cluster.node('a');
    await node.acquireLock('printer');
    let runs = 0;
    const print = async (): Promise<void> => {
      runs += 1;
      await node.acquireLock('printer', { timeout: 100 });
    };

    const report = node.oncePerTick('report', midnight, print, { at: 'start' });

    await expect(cluster.settle(report)).rejects.toMatchObject({ message: expect.stringContaining('"printer"') });
    expect(runs).toBe(1);
  });

  it('stops waiting for a quorum when its signal aborts', async () => {
    const cluster = await start();
    const stop = new AbortController();
    cluster.kill('b');
    cluster.kill('c');
    const report = cluster.node('a').oncePerTick('report', midnight, () => 'done', { at: 'end', signal: stop.signal });
    const outcomes: unknown[] = [];
    report.catch((error: unknown) => outcomes.push(error));
    await cluster.advance(5_000);

    stop.abort(new Error('enough'));
    await cluster.advance(300);

    const cancelled = { code: 'CANCELLED', cause: new Error('enough') };
    expect(outcomes).toMatchObject([cancelled]);
    const late = cluster.node('a').oncePerTick('report', midnight, () => 'done', { at: 'end', signal: stop.signal });
    await expect(late).rejects.toMatchObject(cancelled);
  });

  it('does not overwrite a register of the same name that holds other data', async () => {
    const cluster = await start();
    const register = cluster.node('a').createRegister('report');
    await cluster
      .node('a')
      .createLock('pages')
      .use((guard) => register.set('page 17', { guard }));

    const report = cluster.node('a').oncePerTick('report', midnight, () => 'done', { at: 'end' });

    await expect(cluster.settle(report)).rejects.toThrow('give the job another name');
    expect(await register.get()).toMatchObject({ value: 'page 17' });
  });

  it('runs an earlier slot after a later one, but refuses one before the 100 that it remembers', async () => {
    const cluster = await start();
    const runs = async (days: number): Promise<boolean> =>
      (await cluster.node('a').oncePerTick('report', midnight + days * day, () => 0, { at: 'end' })).ran;

    expect([await runs(1), await runs(0)]).toEqual([true, true]);
    for (let days = 2; days <= 100; days += 1) await runs(days);
    expect(await runs(1)).toBe(false);
    await expect(runs(0)).rejects.toMatchObject({
      name: 'RangeError',
      code: 'INVALID_ARGUMENT',
      message: expect.stringMatching(/2026-11-14T00:00:00.000Z .* may or may not have run/),
    });
  });

  it('runs every slot in the order of the calls, although the work takes longer than the time between them', async () => {
    const cluster = await start();
    const ran: number[] = [];
    const calls: Promise<unknown>[] = [];
    let finish = (): void => undefined;
    const work = (tick: number) => (): Promise<void> =>
      new Promise((resolve) => {
        ran.push(tick);
        finish = resolve;
      });

    for (let tick = 0; tick < 70; tick += 1) {
      if (tick < 20) calls.push(cluster.node('a').oncePerTick('report', midnight + tick, work(tick), { at: 'end' }));
      await cluster.advance(170);
      if (tick % 3 === 2) finish();
    }
    await Promise.all(calls);

    expect(ran).toEqual(calls.map((_, tick) => tick));
  });
});

describe('a call that waits for its turn', () => {
  it.each(['node', 'client'] as const)('of a %s ends at its timeout if there is no leader', async (kind) => {
    const cluster = await start();
    const provider = kind === 'node' ? cluster.node('a') : cluster.client('app');
    await cluster.advance(500);
    for (const id of cluster.nodeIds) cluster.isolate(id);
    await cluster.advance(3_000);

    for (const timeout of [100, 12_000]) {
      const calledAt = cluster.now;
      const call = provider.oncePerTick('report', midnight, () => 'done', { at: 'end', timeout });
      await expect(cluster.settle(call)).rejects.toMatchObject({ retryable: true, cause: expect.any(Error) });
      expect(cluster.now - calledAt).toBeLessThan(timeout + 50);
    }
  });

  it.each([
    ['its client closes', 'SHUTTING_DOWN'],
    ['its signal aborts', 'CANCELLED'],
  ])('ends at once if %s while it rests after an error', async (_when, code) => {
    const cluster = await start();
    const [operator, app] = [cluster.node('a'), cluster.client('app')];
    const stop = new AbortController();
    await operator.acquireLock('report');
    const codes: unknown[] = [];
    const call = app.oncePerTick('report', midnight, () => 'done', { at: 'end', signal: stop.signal });
    void codeOf(call).then((each) => codes.push(each));
    await cluster.advance(500);
    const [waiter] = (await operator.inspect('report')).queue;
    await operator.closeSession(waiter?.session ?? 0, { actor: 'ann', reason: '' });
    await cluster.advance(50);

    if (code === 'CANCELLED') stop.abort();
    else void app.close();
    await cluster.advance(1);

    expect(codes).toEqual([code]);
  });

  it('makes one attempt if no time is left', async () => {
    const cluster = await start();
    const call = cluster.node('a').oncePerTick('report', midnight, () => 'done', { at: 'end', timeout: -5 });

    expect(await call).toEqual({ ran: true, value: 'done' });
  });
});

it.each(['start', 'end'] as const)(
  'a job that loses its lock rejects with the loss, recorded at the %s',
  async (at) => {
    const cluster = await start();
    const work = (): Promise<unknown> => cluster.node('b').forceRelease('report', { actor: 'ann', reason: '' });

    const call = cluster.client('app').oncePerTick('report', midnight, work, { at });

    await expect(cluster.settle(call)).rejects.toMatchObject({ code: 'LOCK_LOST', reason: 'forced' });
  },
);

describe("a job with overlap: 'skip'", () => {
  const options = { at: 'end', overlap: 'skip' } as const;

  /** Begins the slot of midnight on node a. */
  async function running() {
    const cluster = await start();
    const work = new EventEmitter();
    const first = codeOf(cluster.node('a').oncePerTick('report', midnight, () => once(work, 'end'), options));
    await cluster.advance(500);
    return { cluster, work, first };
  }

  it('skips later slots while it runs, without queueing or recording them', async () => {
    const { cluster, work, first } = await running();
    const next = () => cluster.node('b').oncePerTick('report', midnight + day, () => 'next', options);
    const calledAt = cluster.now;

    expect(await cluster.settle(next())).toEqual({ ran: false });
    expect(cluster.now - calledAt).toBeLessThan(100);
    work.emit('end');
    await cluster.settle(first);
    expect(await cluster.settle(next())).toEqual({ ran: true, value: 'next' });
  });

  it('does not skip because of a waiter that has died, and got the lock for a slot that is done', async () => {
    const { cluster, work, first } = await running();
    void codeOf(cluster.client('dying').oncePerTick('report', midnight, () => 'again', options));
    await cluster.advance(500);
    cluster.pause('dying');
    work.emit('end');
    await cluster.settle(first);

    const next = cluster.node('b').oncePerTick('report', midnight + day, () => 'next', options);

    expect(await cluster.settle(next)).toEqual({ ran: true, value: 'next' });
  });

  it('still repeats a slot whose run has failed in another process', async () => {
    const { cluster, work } = await running();
    const second = cluster.node('b').oncePerTick('report', midnight, () => 'again', options);
    await cluster.advance(3_000);

    work.emit('error', new Error('a bug'));

    expect(await cluster.settle(second)).toEqual({ ran: true, value: 'again' });
  });
});
