import { describe, expect, it } from 'vitest';
import { Scene } from './scene.ts';

const report = { locks: [{ lock: 'report' }] };
const operator = { actor: 'ops', reason: 'stuck' };

async function started(options = {}) {
  const scene = await Scene.start({ nodes: 1, networkDelay: 0, ...options });
  const sidecar = await scene.sidecar();
  const { cluster, witness } = scene;
  const held = async () => (await cluster.settle(witness.list())).locks.map(({ name }) => name);
  return { scene, sidecar, cluster, witness, held, [Symbol.asyncDispose]: () => scene[Symbol.asyncDispose]() };
}

describe('a hold of the sidecar', () => {
  it('has the token of each lock, and the metadata of its request', async () => {
    await using setup = await started();
    const { sidecar, witness } = setup;
    const locks = [
      { lock: '__proto__' },
      { lock: 'rates', mode: 'read' },
      { semaphore: 'pool', maxCount: 4, permits: 3 },
    ];

    const several = await sidecar.acquire({ locks, metadata: 'Zoë' });
    const single = await sidecar.acquire(report);

    const holders = await Promise.all(several.locks.map(async ({ name }) => (await witness.inspect(name)).holders[0]));
    expect(holders).toMatchObject(several.locks.map(({ fencingToken }) => ({ token: fencingToken, metadata: 'Zoë' })));
    expect(several.locks.map(({ name }) => name)).toEqual(['__proto__', 'rates', 'pool']);
    expect(several.fencingToken).toBeUndefined();
    expect(single.fencingToken).toBe((await witness.inspect('report')).holders[0]?.token);
    const tried = (lock: object) => sidecar.acquire({ locks: [lock], timeout: 0 });
    expect(await tried({ lock: 'rates', mode: 'read' })).toMatchObject({ status: 201 });
    expect(await tried({ semaphore: 'pool', maxCount: 4, permits: 2 })).toMatchObject({ status: 409 });
  });

  it('is promised for less than its ttl, and for no longer than its session is certain', async () => {
    await using setup = await started();
    const { sidecar, cluster } = setup;
    const short = await sidecar.acquire({ locks: [{ lock: 'short' }], ttl: 1_000 });
    const long = await sidecar.acquire({ locks: [{ lock: 'long' }], ttl: 60_000 });

    cluster.isolate('sidecar');
    await cluster.advance(5_000);

    expect(short.validFor).toBe(900);
    expect(long.validFor).toBeGreaterThan(8_900);
    expect((await sidecar.renew(long.id)).validFor).toBeLessThanOrEqual(long.validFor - 5_000);
  });

  it('lasts while it is renewed, which adds nothing to the log, and ends one ttl after the last renewal', async () => {
    await using setup = await started();
    const { sidecar, cluster, held } = setup;
    const { id } = await sidecar.acquire({ ...report, ttl: 1_000 });
    const { commitIndex } = cluster.node('a').status();

    for (let renewal = 0; renewal < 15; renewal += 1) {
      await cluster.advance(990);
      expect(await sidecar.renew(id)).toMatchObject({ status: 200 });
    }
    expect(cluster.node('a').status().commitIndex).toBe(commitIndex);
    await cluster.advance(1_010);

    expect(await held()).toEqual([]);
    expect(sidecar.log).toEqual([
      expect.stringMatching(/"report" \(token \d+\) .* not renewed within its ttl of 1000 ms/),
    ]);
    expect(await sidecar.renew(id)).toMatchObject({ status: 410, code: 'LOCK_LOST', reason: 'expired' });
    expect(await sidecar.release(id)).toMatchObject({ status: 410, reason: 'expired' });
  });

  it('is not touched by late requests for an earlier hold of the same lock', async () => {
    await using setup = await started();
    const { sidecar, held } = setup;
    const earlier = await sidecar.acquire(report);
    await sidecar.release(earlier.id);
    await sidecar.acquire(report);

    expect(await sidecar.release(earlier.id)).toMatchObject({ status: 204 });
    expect(await sidecar.renew(earlier.id)).toMatchObject({ status: 410, reason: 'released' });
    expect(await sidecar.release('0'.repeat(32))).toMatchObject({ status: 410, code: 'NOT_HELD', reason: 'unknown' });
    expect(await held()).toEqual(['report']);
  });

  it('stays held while it is in doubt, and is then promised again', async () => {
    await using setup = await started();
    const { sidecar, cluster, held } = setup;
    const { id } = await sidecar.acquire(report);

    cluster.isolate('sidecar');
    cluster.jumpClock('sidecar', 5_000);
    expect(await sidecar.renew(id)).toMatchObject({ status: 503, code: 'NOT_READY', retryable: true });
    cluster.heal();
    await cluster.until(async () => (await sidecar.renew(id)).status === 200);

    expect(await held()).toEqual(['report']);
  });

  it('keeps its other locks after a partial loss, until every promise has passed', async () => {
    await using setup = await started();
    const { scene, sidecar, cluster, witness, held } = setup;
    const { id } = await sidecar.acquire({ locks: [{ lock: 'one' }, { lock: 'other' }], ttl: 3_600_000 });

    await witness.forceRelease('one', operator);
    await cluster.advance(8_000);

    expect(await sidecar.renew(id)).toMatchObject({
      status: 410,
      reason: 'forced',
      detail: expect.stringContaining('Ended by "ops": "stuck"'),
    });
    expect(sidecar.log).toEqual([expect.stringContaining('Ended by "ops": "stuck"')]);
    expect(await held()).toEqual(['other']);
    expect(await scene.brokenPromises(2_500)).toEqual([]);
    expect(await sidecar.release(id)).toMatchObject({ status: 410, reason: 'forced' });
  });

  it('frees its other locks after a partial loss as soon as its caller asks', async () => {
    await using setup = await started();
    const { sidecar, witness, held } = setup;
    const { id } = await sidecar.acquire({ locks: [{ lock: 'one' }, { lock: 'other' }] });
    await witness.forceRelease('one', operator);

    expect(await sidecar.release(id)).toMatchObject({ status: 410, reason: 'forced' });
    expect(await held()).toEqual([]);
  });

  it('is released at once if its caller disconnects at the moment of the grant', async () => {
    await using scene = await Scene.start({ nodes: 1, networkDelay: 0 });
    const connection = new AbortController();
    const sidecar = await scene.sidecar('sidecar', (client) => {
      const acquireLock = client.acquireLock.bind(client);
      return Object.assign(client, {
        acquireLock: (...args: Parameters<typeof acquireLock>) =>
          acquireLock(...args).finally(() => connection.abort()),
      });
    });

    expect(await sidecar.acquire(report, connection)).toMatchObject({ code: 'CANCELLED', outcome: 'applied' });

    await scene.cluster.advance(1);
    expect((await scene.witness.list()).locks).toEqual([]);
  });
});

describe('a request for a hold', () => {
  it('gets 409 for a busy lock, and 503 if the cluster does not answer', async () => {
    await using setup = await started();
    const { sidecar, cluster, witness } = setup;
    await witness.acquireLock('report');

    const busy = await cluster.settle(sidecar.acquire({ ...report, timeout: 500 }));
    cluster.isolate('sidecar');
    const unanswered = await cluster.settle(sidecar.acquire({ locks: [{ lock: 'free' }], timeout: 500 }));

    expect(busy).toMatchObject({ status: 409, code: 'TIMEOUT', outcome: 'not-applied', retryable: true });
    expect(busy).toMatchObject({ detail: expect.stringMatching(/; held by "\w+" \(token \d+\)$/) });
    expect(unanswered).toMatchObject({ status: 503, code: 'TIMEOUT', retryable: true });
  });

  it("keeps its place in the cluster's queue until its caller disconnects", async () => {
    await using setup = await started();
    const { sidecar, cluster, witness } = setup;
    const first = await witness.acquireLock('report');
    const connection = new AbortController();
    const queue = async () => (await witness.inspect('report')).queue.map(({ metadata }) => metadata);
    const leaving = sidecar.acquire({ ...report, metadata: 'leaves' }, connection);
    const staying = sidecar.acquire({ ...report, metadata: 'stays' });

    await cluster.advance(30_000);
    expect(await queue()).toEqual(['leaves', 'stays']);
    connection.abort();
    await cluster.settle(leaving);
    expect(await queue()).toEqual(['stays']);
    await first.release();
    expect(await cluster.settle(staying)).toMatchObject({ status: 201 });
  });

  it('gets 422 if the name is in use in another way', async () => {
    await using setup = await started();
    const { sidecar } = setup;
    await sidecar.acquire({ locks: [{ semaphore: 'pool', maxCount: 4 }] });

    expect(await sidecar.acquire({ locks: [{ lock: 'pool' }] })).toMatchObject({ status: 422, code: 'KIND_MISMATCH' });
    expect(await sidecar.acquire({ locks: [{ semaphore: 'pool', maxCount: 5 }] })).toMatchObject({ status: 422 });
  });
});

describe('a sidecar that stops', () => {
  it('refuses new and waiting requests, and closes as soon as the last hold is released', async () => {
    await using setup = await started();
    const { sidecar, cluster, witness } = setup;
    const { id } = await sidecar.acquire(report);
    const waiting = sidecar.acquire(report);
    await cluster.advance(10);

    const stopped = sidecar.stop(15_000);

    expect(await cluster.settle(waiting)).toMatchObject({ status: 503, code: 'SHUTTING_DOWN' });
    expect(await sidecar.acquire({ locks: [{ lock: 'free' }] })).toMatchObject({ status: 503, code: 'SHUTTING_DOWN' });
    expect(await sidecar.call('GET', '/readyz')).toMatchObject({ status: 503 });
    expect(await sidecar.call('GET', '/livez')).toMatchObject({ status: 200 });
    expect(await sidecar.renew(id)).toMatchObject({ status: 200 });
    expect(await sidecar.release(id)).toMatchObject({ status: 204 });
    await cluster.settle(stopped, 100);
    expect((await witness.sessions()).sessions).toEqual([]);
  });

  it('renews during its grace period, and then waits out its promises', async () => {
    await using setup = await started();
    const { scene, sidecar, cluster } = setup;
    const { id } = await sidecar.acquire({ ...report, ttl: 60_000 });
    const stopped = sidecar.stop(15_000);

    await cluster.advance(14_999);
    expect(await sidecar.renew(id)).toMatchObject({ status: 200 });
    await cluster.advance(2);
    expect(await sidecar.renew(id)).toMatchObject({ status: 503, code: 'SHUTTING_DOWN' });
    await cluster.settle(stopped, 10_000);

    expect(await scene.brokenPromises(0)).toEqual([]);
    expect(await sidecar.release(id)).toMatchObject({ status: 410, reason: 'closed' });
  });

  it('keeps the longest promise, even if a later one was shorter', async () => {
    await using setup = await started();
    const { scene, sidecar, cluster } = setup;
    const { id } = await sidecar.acquire(report);
    cluster.jumpClock('sidecar', 5_000);
    expect(await sidecar.renew(id)).toMatchObject({ status: 503 });

    await cluster.settle(sidecar.stop(0));

    expect(await scene.brokenPromises(0)).toEqual([]);
  });
});

it('a sidecar is ready while it reaches a node that knows a leader', async () => {
  await using setup = await started({ nodes: 3 });
  const { sidecar, cluster } = setup;
  const isReady = async () => (await sidecar.call('GET', '/readyz')).status === 200;
  expect(await isReady()).toBe(true);

  cluster.partition(['a'], ['b'], ['c']);
  await cluster.until(async () => !(await isReady()), 10_000);
  cluster.heal();
  await cluster.until(isReady, 10_000);
  cluster.isolate('sidecar');
  expect(await cluster.settle(isReady(), 1_000)).toBe(false);
});
