import { describe, expect, it } from 'vitest';
import type { TestCluster } from '../../src/testing/public.ts';
import { start } from './start.ts';

const errorOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);

describe.each(['client', 'node'])('a %s', (mode) => {
  const providerOf = (cluster: TestCluster) => (mode === 'node' ? cluster.node('a') : cluster.client());

  it('leaves nothing of calls that were given up during an outage, and says why they never left', async () => {
    const cluster = await start();
    const provider = providerOf(cluster);
    const before = await cluster.settle(provider.createElection('before').campaign('first'));
    const stopped = mode === 'node' ? ['b', 'c'] : cluster.nodeIds;
    for (const id of stopped) cluster.kill(id);
    await cluster.advance(3_000);

    const stop = new AbortController();
    const calls = [
      provider.acquireLock('x', { timeout: 500 }),
      provider.createLease('y', 'first').tryAcquire({ ttl: 3_600_000, timeout: 500 }),
      provider.acquireLock('x', { signal: stop.signal }),
      provider.createLease('y', 'first').tryAcquire({ ttl: 3_600_000, signal: stop.signal }),
      before.proclaim('second', { signal: stop.signal }),
    ].map(errorOf);
    stop.abort();
    const errors = await cluster.settle(Promise.all(calls));
    await Promise.all(stopped.map((id) => cluster.restart(id)));
    const after = await cluster.settle(provider.createLease('y', 'second').tryAcquire({ ttl: 1_000 }));

    const message = expect.stringMatching(/never left this process\): .*(leader|no node)/);
    const codes = ['TIMEOUT', 'TIMEOUT', 'CANCELLED', 'CANCELLED', 'CANCELLED'];
    expect(errors).toMatchObject(codes.map((code) => ({ code, outcome: 'not-applied', message })));
    expect(after?.fencingToken).toBe(before.fencingToken + 1);
    expect(await cluster.settle(provider.createElection('before').leader())).toMatchObject({ value: 'first' });
  });

  it('learns holder and position of a timeout in a quiet cluster, at a distance too', async () => {
    const cluster = await start({ networkDelay: 20 });
    await cluster.settle(cluster.client('holder').acquireLock('x'));

    const error = await cluster.settle(errorOf(providerOf(cluster).acquireLock('x', { timeout: 2_000 })));

    expect(error).toMatchObject({ outcome: 'not-applied', holders: [{ label: 'holder' }], position: 1 });
  });

  it.each([
    { locks: 1, timeout: 500 },
    { locks: 1, timeout: 0 },
    { locks: 100, timeout: 500 },
  ])('names the holder in 300 timeouts of $timeout ms at $locks locks', async ({ locks, timeout }) => {
    const cluster = await start();
    const [holder, provider] = [cluster.client('holder'), providerOf(cluster)];
    await cluster.settle(Promise.all(Array.from({ length: locks }, (_, at) => holder.acquireLock(`x${at}`))));

    const calls = Array.from({ length: 300 }, (_, at) => errorOf(provider.acquireLock(`x${at % locks}`, { timeout })));

    expect(await cluster.settle(Promise.all(calls))).toMatchObject(
      calls.map(() => ({ holders: [{ label: 'holder' }] })),
    );
  });

  it.each([
    { networkDelay: 0, leftMs: 1 },
    { networkDelay: 1, leftMs: 100 },
  ])('that queued during a failover gets a lock $leftMs ms before its deadline', async ({ networkDelay, leftMs }) => {
    const cluster = await start({ networkDelay });
    const provider = mode === 'node' ? cluster.node(cluster.leader === 'a' ? 'b' : 'a') : cluster.client();
    const held = await cluster.settle(cluster.client().acquireLock('x'));
    await cluster.settle(provider.acquireLock('first'));
    cluster.isolate(cluster.leader ?? '');

    const waiter = provider.acquireLock('x', { timeout: 8_000 });
    await cluster.advance(8_000 - leftMs);
    await cluster.settle(held.release());

    expect((await cluster.settle(waiter)).isHeld).toBe(true);
  });
});

it('a popular lock is used by nearly every caller that it is granted to', async () => {
  const cluster = await start({ networkDelay: 10 });
  const client = cluster.client();
  const tokens: number[] = [];
  const calls: Promise<unknown>[] = [];

  for (let call = 0; call < 300; call += 1) {
    calls.push(errorOf(client.createLock('hot').use({ timeout: 500 }, (handle) => tokens.push(handle.fencingToken))));
    await cluster.advance(10);
  }
  await cluster.settle(Promise.all(calls));
  const last = await cluster.settle(client.acquireLock('hot'));

  expect(tokens.length).toBeGreaterThan(50);
  expect(tokens.length / (last.fencingToken - 1)).toBeGreaterThan(0.95);
});
