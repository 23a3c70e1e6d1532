import { assert, describe, expect, it, vi } from 'vitest';
import { RequestOrder } from '../../src/session/sending/request-order.ts';
import { codeOf, start } from './start.ts';

const ttl = 30_000;

describe.each(['the client that took the lease', 'a new client'])('after an unawaited release in %s', (who) => {
  async function releasing() {
    const cluster = await start({ networkDelay: 1 });
    const taker = cluster.client('taker');
    const term = await cluster.settle(taker.createLease('cart', 'order-1').tryAcquire({ ttl }));
    assert(term !== null);
    const locks = who === 'a new client' ? cluster.client('new') : taker;
    return { cluster, locks, term, released: locks.createLease('cart', 'order-1').release() };
  }

  it.each(['order-1', 'order-2'])('the id %s gets the lease, and keeps it', async (id) => {
    const { cluster, locks, released } = await releasing();

    const [wasHeld, next] = await cluster.settle(
      Promise.all([released, locks.createLease('cart', id).tryAcquire({ ttl })]),
    );

    expect(wasHeld).toBe(true);
    assert(next !== null);
    expect(await cluster.settle(locks.verify(next))).toBe(true);
  });

  it('an extension and a second release find no lease', async () => {
    const { cluster, locks, released } = await releasing();
    const lease = locks.createLease('cart', 'order-1');

    const results = await cluster.settle(Promise.all([released, lease.extend({ ttl }), lease.release()]));

    expect(results).toEqual([true, null, false]);
  });

  it('an acquire finds the lock free', async () => {
    const { cluster, locks } = await releasing();

    expect(await cluster.settle(locks.tryAcquireLock('cart'))).not.toBeNull();
  });

  it('a write under the guard of the lease is fenced', async () => {
    const { cluster, locks, term } = await releasing();

    expect(await cluster.settle(codeOf(locks.createRegister('total').set('1', { guard: term })))).toBe('FENCED');
  });

  it('an acquire of another lock passes the calls that wait for the release', async () => {
    const { cluster, locks } = await releasing();

    const [behind, other] = await cluster.settle(Promise.all([locks.acquireLock('cart'), locks.acquireLock('other')]));

    expect(other.fencingToken).toBeLessThan(behind.fencingToken);
  });
});

it('a release ends the lease of an earlier call that still waits for its session', async () => {
  const cluster = await start({ networkDelay: 1 });
  const locks = cluster.client();
  const lease = locks.createLease('cart', 'order-1');

  const [term, wasHeld] = await cluster.settle(Promise.all([lease.tryAcquire({ ttl }), lease.release()]));

  expect([term === null, wasHeld]).toEqual([false, true]);
  expect((await cluster.settle(locks.inspect('cart'))).holders).toEqual([]);
});

it('a release that is aborted lets the later calls go on', async () => {
  const cluster = await start({ networkDelay: 1 });
  const locks = cluster.client();
  await cluster.settle(locks.createLease('cart', 'order-1').tryAcquire({ ttl }));
  const lease = locks.createLease('cart', 'order-1');
  const stop = new AbortController();
  const calls = Promise.all([codeOf(lease.release({ signal: stop.signal })), lease.extend({ ttl })]);

  stop.abort();

  expect(await cluster.settle(calls, 100)).toMatchObject(['CANCELLED', { name: 'cart' }]);
});

it('an extension does not wait for the releases of many other ids one by one', async () => {
  const cluster = await start({ networkDelay: 1 });
  const locks = cluster.client();
  const lease = locks.createLease('cart', 'holder');
  await cluster.settle(lease.tryAcquire({ ttl }));
  const releases = Array.from({ length: 2_000 }, (_, at) => locks.createLease('cart', `order-${at}`).release());

  const term = await cluster.settle(lease.extend({ ttl, timeout: 500 }));

  expect(term).not.toBeNull();
  expect(await cluster.settle(Promise.all(releases))).not.toContain(true);
});

it('a burst of releases and attempts of other ids takes a few round trips, and does not hold up the holder', async () => {
  const cluster = await start({ networkDelay: 1 });
  const locks = cluster.client();
  const lease = locks.createLease('cart', 'holder');
  await cluster.settle(lease.tryAcquire({ ttl }));
  const timeout = 500;
  const others = Array.from({ length: 400 }, (_, at) => locks.createLease('cart', `order-${at}`));
  const calls = others.flatMap((other) => [other.release({ timeout }), other.tryAcquire({ ttl, timeout })]);

  const [term, wasHeld, ...results] = await cluster.settle(
    Promise.all([lease.extend({ ttl, timeout }), lease.release({ timeout }), ...calls]),
  );

  expect([term === null, wasHeld, new Set(results)]).toEqual([false, true, new Set([false, null])]);
});

it.each([
  ['has a session', true],
  ['is new', false],
])('the work for a burst of releases and attempts grows in proportion, if the client %s', async (_, isWarm) => {
  const cluster = await start({ networkDelay: 1 });
  await cluster.settle(cluster.client('holder').createLease('cart', 'holder').tryAcquire({ ttl }));
  const locks = cluster.client();
  if (isWarm) await cluster.settle(locks.createLease('warm', 'up').tryAcquire({ ttl }));
  using turns = vi.spyOn(RequestOrder.prototype, 'firstFor');
  const leases = Array.from({ length: 200 }, (_, at) => locks.createLease('cart', `order-${at}`));

  await cluster.settle(Promise.all(leases.flatMap((lease) => [lease.release(), lease.tryAcquire({ ttl })])));

  expect(turns.mock.calls.length).toBeGreaterThan(0);
  expect(turns.mock.calls.length).toBeLessThan(10 * leases.length);
});

it('the release of a new client does not pass its earlier attempt with another id', async () => {
  const cluster = await start({ networkDelay: 1 });
  await cluster.settle(cluster.client('taker').createLease('cart', 'order-1').tryAcquire({ ttl }));
  const locks = cluster.client('new');

  const results = await cluster.settle(
    Promise.all([
      locks.createLease('cart', 'order-2').tryAcquire({ ttl }),
      locks.createLease('cart', 'order-1').release(),
    ]),
  );

  expect(results).toEqual([null, true]);
});
