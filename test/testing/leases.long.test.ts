import { assert, expect, it } from 'vitest';
import { codeOf, start } from './start.ts';

const ttl = 30_000;

/** The client `taker` has the lease `x` for the id `order`. */
async function leased() {
  const cluster = await start({ time: 'virtual' });
  const [taker, other] = [cluster.client('taker'), cluster.client('other')];
  const lease = taker.createLease('x', 'order');
  const calledAt = cluster.now;
  const term = await cluster.settle(lease.tryAcquire({ ttl }));
  assert(term !== null);
  return { cluster, taker, other, lease, term, calledAt };
}

it('a lease outlives its process, is not shortened, and runs out without a loss', async () => {
  const { cluster, taker, other, term, calledAt } = await leased();
  await cluster.settle(taker.close({ gracePeriod: ttl }), 1_000);
  await cluster.settle(other.createLease('x', 'order').extend({ ttl: 100 }));
  const event = other.events({ prefix: 'x' }).next();

  expect((await cluster.settle(event)).value).toMatchObject({ kind: 'released', session: 0, token: term.fencingToken });
  expect(cluster.now - calledAt).toBeGreaterThan(ttl / 0.9);
  expect(cluster.now - calledAt).toBeLessThan(ttl / 0.9 + 1_000);
  expect((await cluster.settle(other.recentLosses({ limit: 10 })))?.losses).toEqual([]);
});

it('a lease keeps its token and its extension through a power loss of all nodes', async () => {
  const { cluster, other, lease, term } = await leased();
  const extended = await cluster.settle(lease.extend({ ttl: 2 * ttl }));
  for (const id of cluster.nodeIds) cluster.kill(id);
  await Promise.all(cluster.nodeIds.map((id) => cluster.restart(id)));
  await cluster.until(() => extended?.remaining() === 0);

  expect(await cluster.settle(other.verify(term))).toBe(true);
  await cluster.settle(other.acquireLock('x'), 15_000);
});

it('a lease and a transferable hold never match each other, and views leave out the id', async () => {
  const { cluster, other } = await leased();
  const secret = 'a'.repeat(32);
  await cluster.settle(other.createLease('leased', secret).tryAcquire({ ttl }));
  await cluster.settle(other.acquireLock('held', { secret, owner: secret, sticky: true, maxHold: ttl }));

  expect(await cluster.settle(codeOf(other.attachLock({ name: 'leased', secret })))).toBe('NOT_HELD');
  for (const lease of [other.createLease('held', secret), other.createLease('x', secret)]) {
    const calls = [lease.tryAcquire({ ttl }), lease.extend({ ttl }), lease.release()];
    expect(await cluster.settle(Promise.all(calls))).toEqual([null, null, false]);
  }
  expect(JSON.stringify(await cluster.settle(other.list()))).not.toContain('order');
});

it('a term guards writes until the lease is released by force', async () => {
  const { cluster, other, lease, term } = await leased();
  const write = () => cluster.settle(codeOf(other.createRegister('r').set('v', { guard: term })));
  expect(await write()).toBe('none');

  await cluster.settle(other.forceRelease('x', { actor: 'ann', reason: 'stuck' }));

  expect([await write(), await cluster.settle(lease.extend({ ttl }))]).toEqual(['FENCED', null]);
});

it('a term counts from its call, and ends at a suspend or its release', async () => {
  const { cluster, lease, term, calledAt } = await leased();
  expect(term.remaining()).toBeCloseTo(calledAt + ttl - cluster.now);
  cluster.suspend('taker');
  await cluster.advance(1_500);
  cluster.resume('taker');
  expect(term.remaining()).toBe(0);

  const next = await cluster.settle(lease.extend({ ttl }));
  expect(next?.remaining()).toBeGreaterThan(ttl - 1_000);
  await cluster.settle(lease.release());
  expect(next?.remaining()).toBe(0);
});

it('a call that was sent and given up is unknown, and its lease is not released', async () => {
  const { cluster, taker, other } = await leased();
  const abort = new AbortController();
  for (const id of cluster.nodeIds) cluster.pause(id);
  const calls = Promise.allSettled([
    taker.createLease('late', 'i').tryAcquire({ ttl, timeout: 100 }),
    taker.createLease('aborted', 'i').tryAcquire({ ttl, signal: abort.signal }),
    taker.createLease('unsent', 'i').tryAcquire({ ttl, signal: AbortSignal.abort() }),
    other.createLease('no session', 'i').tryAcquire({ ttl, timeout: 100 }),
  ]);
  abort.abort();

  expect(await cluster.settle(calls, 150)).toMatchObject([
    { reason: { code: 'TIMEOUT', outcome: 'unknown' } },
    { reason: { code: 'CANCELLED', outcome: 'unknown' } },
    { reason: { code: 'CANCELLED', outcome: 'not-applied' } },
    { reason: { code: 'TIMEOUT', outcome: 'not-applied' } },
  ]);
  for (const id of cluster.nodeIds) cluster.resume(id);
  await cluster.advance(ttl / 2);
  expect((await cluster.settle(other.list())).locks.map(({ name }) => name)).toEqual(['aborted', 'late', 'x']);
});

it('a release also ends the lease if another process extends it meanwhile', async () => {
  const { cluster, other, lease, term } = await leased();
  const twin = other.createLease('x', 'order');
  await cluster.settle(twin.extend({ ttl }));

  const [wasHeld, extended] = await cluster.settle(Promise.all([lease.release(), twin.extend({ ttl })]));

  expect([wasHeld, term.remaining(), extended?.fencingToken]).toEqual([true, 0, term.fencingToken]);
  expect(await cluster.settle(other.verify(term))).toBe(false);
});

it('a lease checks its arguments, and accepts the largest ttl', async () => {
  const { cluster, taker, lease, term } = await leased();
  expect(() => taker.createLease('x', '')).toThrow('the id of a lease is empty');
  for (const options of [
    undefined,
    null,
    5_000,
    {},
    { ttl: 99 },
    { ttl: Infinity },
    { ttl, maxHold: ttl },
    { ttl, expireAfter: ttl },
    { expireAfter: 200 },
    { expireAfter: '5s' },
    { ttl, timeout: -1 },
  ]) {
    expect(await codeOf(lease.extend(options as never))).toBe('INVALID_ARGUMENT');
  }

  await cluster.settle(lease.extend({ ttl: Number.MAX_SAFE_INTEGER }));
  await cluster.advance(2 * ttl);

  expect(await cluster.settle(taker.verify(term))).toBe(true);
});

it('a backup keeps leases and extensions', async () => {
  const { cluster, taker, term } = await leased();
  const sticky = await cluster.settle(taker.acquireLock('s', { sticky: true, maxHold: 5_000 }));
  await cluster.settle(sticky.extend(ttl));
  const lines: string[] = [];
  const read = async (): Promise<void> => {
    for await (const line of taker.backup()) lines.push(line);
  };
  await cluster.settle(read());
  const restored = await start({ time: 'virtual' });
  const client = restored.client();

  await restored.settle(client.restore(lines));
  await restored.advance(ttl - 1_000);

  expect(await restored.settle(client.verify(sticky))).toBe(true);
  const again = await restored.settle(client.createLease('x', 'order').extend({ ttl: 100 }));
  expect(again?.fencingToken).toBe(term.fencingToken);
  await restored.settle(client.acquireAll([{ lock: 'x' }, { lock: 's' }]), 6_000);
});

it.each([0, 5_000])(
  'a close with a grace period of %i ms lets a release that is under way finish',
  async (gracePeriod) => {
    const cluster = await start();
    const client = cluster.client('app');
    const lease = client.createLease('cart', 'order');
    await cluster.settle(lease.tryAcquire({ ttl: 60_000 }));

    const [wasHeld] = await cluster.settle(Promise.all([lease.release(), client.close({ gracePeriod })]));

    expect(wasHeld).toBe(true);
    expect((await cluster.settle(cluster.node('a').inspect('cart'))).holders).toEqual([]);
  },
);

it('the first call of a client waits through an outage for as long as its timeout allows', async () => {
  const cluster = await start();
  for (const id of cluster.nodeIds) cluster.kill(id);
  const taken = cluster.client('app').createLease('cart', 'order').tryAcquire({ ttl: 60_000, timeout: 40_000 });
  await cluster.advance(20_000);

  await Promise.all(cluster.nodeIds.map((id) => cluster.restart(id)));

  expect(await cluster.settle(taken)).toMatchObject({ name: 'cart' });
});

it.each([201, 500, 2_500, 30_000])('a lease with expireAfter %i is free just after that time', async (expireAfter) => {
  const { cluster, taker, other } = await leased();
  const [lease, calledAt] = [taker.createLease('key', 'order'), cluster.now];
  const term = await lease.tryAcquire({ expireAfter });
  await lease.extend({ expireAfter: 201, ttl: undefined });
  expect(term?.remaining()).toBeCloseTo(((expireAfter - 200) * 8) / 9, -1);

  await cluster.settle(other.acquireLock('key'));

  expect(cluster.now - calledAt).toBeGreaterThanOrEqual(expireAfter);
  expect(cluster.now - calledAt).toBeLessThan(expireAfter + 150);
});

it('short suspends and steps of the clock shorten a term for good, also if nobody looks in between', async () => {
  const { cluster, term, calledAt } = await leased();
  cluster.suspend('taker');
  await cluster.advance(500);
  cluster.resume('taker');
  for (let step = 0; step < 3; step += 1) {
    await cluster.advance(3_000);
    cluster.jumpClock('taker', 900);
  }

  expect(term.remaining()).toBeCloseTo(calledAt + ttl - cluster.now - 2_700, -1);
  cluster.jumpClock('taker', -2_700);
  expect(term.remaining()).toBeCloseTo(calledAt + ttl - cluster.now - 2_700, -1);
  cluster.jumpClock('taker', 1_100);
  expect(term.remaining()).toBe(0);
});

it('each node shows when a lease or a maxHold ends, and nothing for other holds', async () => {
  const { cluster, taker, other, lease } = await leased();
  await taker.acquireLock('bounded', { maxHold: 20_000 });
  await taker.acquireLock('plain');
  await lease.extend({ expireAfter: 60_000 });
  await cluster.advance(5_000);

  for (const reader of [other, ...cluster.nodeIds.map((id) => cluster.node(id))]) {
    const { locks } = await cluster.settle(reader.list());
    const seconds = locks.map(({ holders: [first] }) => first?.expiresIn && Math.round(first.expiresIn / 1_000));
    expect(seconds).toEqual([15, undefined, 55]);
  }
});

it('a duration that is a timestamp is a RangeError, and one that means never is none', async () => {
  const { taker, lease } = await leased();
  const [at, work] = [Date.now() + 5_000, () => undefined];
  const handle = await taker.acquireLock('bounded', { maxHold: 5_000 });
  const calls = [
    () => lease.extend({ ttl: at }),
    () => lease.extend({ expireAfter: at }),
    () => lease.extend({ ttl, timeout: at }),
    () => handle.extend(at),
    () => taker.acquireLock('y', { maxHold: at }),
    () => taker.acquireLock('y', { timeout: at }),
    () => taker.singleFlight('y', work, { timeout: at }),
    () => taker.oncePerTick('y', at, work, { at: 'end', timeout: at }),
    () => taker.close({ gracePeriod: at }),
  ];

  const refusal = { name: 'RangeError', message: expect.stringContaining('looks like a timestamp') };
  for (const call of calls) await expect(Promise.try<unknown, []>(call), String(call)).rejects.toMatchObject(refusal);
  expect(await lease.extend({ ttl: Number.MAX_SAFE_INTEGER })).not.toBeNull();
});

it('the first calls of new clients need no time', async () => {
  const cluster = await start({ time: 'virtual' });
  const lease = () => cluster.client().createLease('x', 'order');

  expect(await lease().tryAcquire({ ttl })).not.toBeNull();
  expect(await lease().extend({ ttl })).not.toBeNull();
  expect(await lease().release()).toBe(true);
});

it('a test can make a lease get lost', async () => {
  const { cluster, lease, term } = await leased();

  await cluster.lose(term);

  expect(await lease.extend({ ttl })).toBeNull();
  await expect(cluster.lose(term)).rejects.toThrow(RangeError);
});

it('a release that keeps losing against extensions says so', async () => {
  const cluster = await start({ time: 'virtual', networkDelay: 10 });
  const lease = cluster.client().createLease('x', 'order');
  const twin = cluster.client('other').createLease('x', 'order');
  await cluster.settle(lease.tryAcquire({ ttl }));
  await cluster.settle(twin.extend({ ttl }));

  const released = lease.release({ timeout: 500 }).catch((error) => error);
  for (let ms = 0; ms < 600; ms += 10) {
    void codeOf(twin.extend({ ttl }));
    await cluster.advance(10);
  }

  expect(await released).toMatchObject({ code: 'TIMEOUT', message: expect.stringContaining('stop extending it') });
});

it('a request that is still on its way after unknown does not disturb the term of a second try', async () => {
  const cluster = await start({ time: 'virtual' });
  const [first, second] = cluster.nodeIds.filter((id) => id !== cluster.node(id).status().leader);
  assert(first !== undefined && second !== undefined);
  const lease = (id: string) => cluster.node(id).createLease('x', 'order');
  await lease(first).release();
  cluster.isolate(first);
  await expect(cluster.settle(lease(first).tryAcquire({ ttl: 100, timeout: 100 }))).rejects.toMatchObject({
    outcome: 'unknown',
  });

  expect(await cluster.settle(lease(second).extend({ ttl }))).toBeNull();
  const term = await cluster.settle(lease(second).tryAcquire({ ttl }));
  cluster.heal();
  await cluster.advance(5_000);

  expect(term !== null && (await cluster.settle(cluster.node(first).verify(term)))).toBe(true);
});

it.each([30, 300])('runs of %i ms with their own node add up to the end of a lease', async (runMs) => {
  const cluster = await start({ time: 'virtual', nodes: 1 });
  const take = () => cluster.node('a').createLease('x', 'cooldown').tryAcquire({ expireAfter: 500 });
  await take();

  let runs = 0;
  do {
    await cluster.advance(runMs);
    await cluster.node('a').close();
    await cluster.restart('a');
    runs += 1;
  } while (runs < 30 && (await take()) === null);

  expect(runs).toBe(Math.ceil(500 / runMs));
});

it('a reentry that is released during its extension still extends the hold', async () => {
  const cluster = await start({ time: 'virtual' });
  const [client, options] = [cluster.client(), { owner: 'o', reentrant: true, maxHold: 5_000 }];
  const outer = await cluster.settle(client.acquireLock('x', options));
  const inner = await cluster.settle(client.acquireLock('x', options));

  await cluster.settle(Promise.all([inner.extend(ttl), inner.release()]));
  await cluster.advance(10_000);

  expect(await cluster.settle(outer.verify())).toBe(true);
});
