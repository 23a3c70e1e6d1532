import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { partiesTextOf } from '../../../src/errors.ts';
import type { LockProvider } from '../../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../../src/testing/public.ts';
import { outcomeOf } from '../pair.ts';

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await createTestCluster();
});
afterAll(() => cluster.close());

/** A node answers itself, and a client over the network. */
const providers: readonly (readonly [string, () => LockProvider])[] = [
  ['a node', () => cluster.node('a')],
  ['a client', () => cluster.client()],
];

describe.each(providers)('a TimeoutError of %s', (_name, provider) => {
  it('names the holder and the position in the queue', async () => {
    const caller = provider();
    const held = await cluster.node('b').acquireLock('report', { owner: 'nightly' });
    const before = cluster.node('c').acquireLock('report');
    // In this cluster no time passes, so the request of c is in the queue first.
    await caller.inspect('report');

    const error = await cluster.settle(outcomeOf(caller.acquireLock('report', { timeout: 50 })));

    expect(error).toMatchObject({
      code: 'TIMEOUT',
      outcome: 'not-applied',
      position: 2,
      holders: [{ lock: 'report', label: 'b', node: 'b', owner: 'nightly', token: held.fencingToken }],
      message: expect.stringContaining('; the lock is held, position 2 of 2 in the queue'),
    });
    expect(partiesTextOf(error)).toBe(`; held by "b" for "nightly" (token ${held.fencingToken})`);
    await held.release();
    await (await before).release();
  });

  it('names the holder even with a timeout of 0', async () => {
    const caller = provider();
    const held = await cluster.node('b').acquireLock('deploy');
    const error = await cluster.settle(outcomeOf(caller.acquireLock('deploy', { timeout: 0 })));

    expect(error).toMatchObject({ code: 'TIMEOUT', position: undefined, holders: [{ token: held.fencingToken }] });
    await held.release();
  });

  it('names the holders of several locks, three at most', async () => {
    const caller = provider();
    const names = ['1', '2', '3', '4', '5'].map((each) => `shard/${each}`);
    const held = await cluster.node('b').acquireAll(names.map((lock) => ({ lock })));
    const requests = [...names, 'shard/free'].map((lock) => ({ lock }));
    const error = await cluster.settle(outcomeOf(caller.acquireAll(requests, { timeout: 50 })));

    expect(error).toMatchObject({ holders: names.map((lock) => ({ lock })), position: 1 });
    expect(partiesTextOf(error)).toMatch(/held by "b" \(token \d+\), "b" \(token \d+\), "b" \(token \d+\) and 2 more$/);
    await held.release();
  });

  it.each([
    [15, 15, ' and 12 more'],
    [40, 16, ' and at least 13 more'],
  ])('at a semaphore with %i holders lists the first %i, and its count is true', async (limit, listed, ending) => {
    const caller = provider();
    const pool = cluster.node('b').createSemaphore(`pool/${limit}`, limit);
    const held = await Promise.all(Array.from({ length: limit }, () => pool.acquire()));
    const tokens = held.map(({ fencingToken }) => fencingToken).sort((a, b) => a - b);
    const error = await cluster.settle(outcomeOf(caller.acquireSemaphore(pool.name, limit, { timeout: 50 })));

    expect(error).toMatchObject({ holders: tokens.slice(0, listed).map((token) => ({ token })) });
    expect(partiesTextOf(error).slice(-ending.length)).toBe(ending);
    expect((await caller.inspect(pool.name)).holders).toHaveLength(limit);
    expect((await caller.list({ prefix: pool.name, limit: 1 })).locks[0]?.holders).toHaveLength(limit);
    await Promise.all(held.map((each) => each.release()));
  });
});

it('a caller that waits behind others of its process also gets the holder in its error', async () => {
  const node = cluster.node('a');
  const held = await node.acquireLock('here');
  const error = await cluster.settle(outcomeOf(node.acquireLock('here', { timeout: 50 })));

  expect(error).toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied', holders: [{ token: held.fencingToken }] });
  await held.release();
});

it('says that a lease is in the way', async () => {
  const lease = cluster.node('b').createLease('leased', 'order-7');
  const term = await lease.tryAcquire({ ttl: 60_000 });
  const error = await cluster.settle(outcomeOf(cluster.node('a').acquireLock('leased', { timeout: 0 })));

  expect(String(error)).toMatch(/; the lock is leased$/);
  expect(partiesTextOf(error)).toBe(`; held by a holder without a label (token ${term?.fencingToken})`);
  await lease.release();
});

it('a client that may not see locks gets its error without the holder', async () => {
  const { VisibleQueries } = await import('../../../src/server/visible-queries.ts');
  const answer = (name: string) => ({ ok: true, value: [{ name }], appliedIndex: 1 }) as const;
  const visible = new VisibleQueries(
    { query: (query, done) => done(answer(Object(query).prefix)) },
    { maySee: (name) => name === 'public', visibleNames: [], isAdmin: false },
  );
  const query = { kind: 'list', limit: 0, after: undefined, consistency: 'local' } as const;
  const reported: unknown[] = [];
  visible.query({ ...query, prefix: 'secret' }, (outcome) => reported.push(outcome));
  visible.query({ ...query, prefix: 'public' }, (outcome) => reported.push(outcome));

  expect(reported).toEqual([{ ...answer('secret'), value: [] }, answer('public')]);
});
