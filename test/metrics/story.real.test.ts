import { afterEach, describe, expect, it } from 'vitest';
import { closeAll, start } from './clusters.ts';
import { bucketsOf, type ParsedFamily, parseText, totalOf } from './parse-text.ts';

afterEach(closeAll);

const acquire = 'holdfast_acquire_duration_seconds';
const hold = 'holdfast_hold_duration_seconds';

interface Measured {
  metrics(): string;
}

const read = (provider: Measured): readonly ParsedFamily[] => parseText(provider.metrics());

const ignored = (promise: Promise<unknown>): void => void promise.catch(() => undefined);

describe('acquires', () => {
  it('are counted by outcome, in the bucket for their duration', async () => {
    const cluster = await start();
    const [a, b, c] = [cluster.node('a'), cluster.node('b'), cluster.node('c')];
    const first = await a.acquireLock('x');
    const abort = new AbortController();

    const second = b.acquireLock('x');
    ignored(c.acquireLock('x', { timeout: 70 }));
    ignored(c.acquireLock('x', { signal: abort.signal }));
    expect(await c.tryAcquireLock('x')).toBeNull();
    await cluster.advance(7);
    abort.abort();
    await cluster.advance(73);
    await first.release();
    await (await second).release();

    expect(bucketsOf(read(a), acquire, { kind: 'exclusive', outcome: 'granted' })).toEqual({ '0.001': 1 });
    expect(bucketsOf(read(b), acquire, { kind: 'exclusive', outcome: 'granted' })).toEqual({ '0.1': 1 });
    expect(totalOf(read(b), `${acquire}_sum`)).toBeCloseTo(0.08, 6);
    expect(bucketsOf(read(c), acquire, { outcome: 'timeout' })).toEqual({ '0.1': 1 });
    expect(bucketsOf(read(c), acquire, { outcome: 'cancelled' })).toEqual({ '0.01': 1 });
    expect(bucketsOf(read(c), acquire, { outcome: 'busy' })).toEqual({ '0.001': 1 });
    expect([a, b, c].map((node) => totalOf(read(node), 'holdfast_acquires_contended_total'))).toEqual([0, 1, 2]);
    expect([a, b, c].map((node) => totalOf(read(node), `${acquire}_count`))).toEqual([1, 1, 3]);
  });

  it('are labelled by lock kind', async () => {
    const cluster = await start({ nodes: 1 });
    const node = cluster.node('a');

    await node.acquireReadLock('rw');
    await node.acquireUpgradeableReadLock('rw');
    await node.acquireWriteLock('w');
    await node.acquireSemaphore('s', 3, { permits: 2 });
    await node.acquireLock('m', { metadata: 'with options' });
    await node.acquireAll([{ lock: 'p' }, { lock: 'q' }]);

    const families = read(node);
    const kinds = ['read', 'upgradeable', 'write', 'semaphore', 'exclusive', 'several'];
    expect(kinds.map((kind) => totalOf(families, `${acquire}_count`, { kind }))).toEqual([1, 1, 1, 1, 1, 1]);
    expect(totalOf(families, 'holdfast_cluster_holds')).toBe(7);
  });

  it('that are refused are counted by their error code', async () => {
    const cluster = await start({ nodes: 1 });
    const node = cluster.node('a');
    await node.acquireLock('x', { owner: 'one' });
    await node.acquireSemaphore('s', 3);

    await expect(node.acquireLock('x', { owner: 'one' })).rejects.toMatchObject({ code: 'DEADLOCK' });
    await expect(node.acquireSemaphore('s', 4)).rejects.toMatchObject({ code: 'SEMAPHORE_LIMIT' });
    await expect(node.acquireSemaphore('s', 5)).rejects.toMatchObject({ code: 'SEMAPHORE_LIMIT' });

    const families = read(node);
    expect(totalOf(families, 'holdfast_refusals_total', { code: 'DEADLOCK' })).toBe(1);
    expect(totalOf(families, 'holdfast_refusals_total', { code: 'SEMAPHORE_LIMIT' })).toBe(2);
    expect(totalOf(families, `${acquire}_count`, { outcome: 'refused' })).toBe(3);
  });
});

describe('holds', () => {
  it('are counted by how they ended, in the bucket for their duration', async () => {
    const cluster = await start();
    const node = cluster.node('a');
    const [released, lost] = [await node.acquireLock('x'), await node.acquireWriteLock('y')];

    await cluster.advance(2_000);
    await released.release();
    await cluster.advance(18_000);
    await cluster.lose(lost);

    const families = read(node);
    expect(bucketsOf(families, hold, { kind: 'exclusive', end: 'released' })).toEqual({ '2.5': 1 });
    expect(bucketsOf(families, hold, { kind: 'write', end: 'lost' })).toEqual({ '30': 1 });
    expect(totalOf(families, 'holdfast_holds_lost_total', { reason: 'session' })).toBe(1);
    expect(totalOf(families, 'holdfast_holds_lost_total')).toBe(1);
  });

  it('that are lost in a partition first show a rising heartbeat age and jeopardy', async () => {
    const cluster = await start();
    const client = cluster.client('worker');
    const handle = await cluster.settle(client.acquireLock('x'));
    const ageOf = (): number | undefined => totalOf(read(client), 'holdfast_heartbeat_age_seconds');
    await cluster.advance(20_000);
    expect(ageOf()).toBeLessThan(2.1);
    expect(totalOf(read(client), 'holdfast_session_jeopardy_total')).toBe(0);

    cluster.isolate('worker');
    await cluster.until(() => totalOf(read(client), 'holdfast_session_jeopardy_total') === 1);
    expect(handle.isHeld).toBe(true);
    await cluster.advance(3_000);
    expect(ageOf()).toBeGreaterThan(3);
    await cluster.until(() => !handle.isHeld);

    expect(totalOf(read(client), 'holdfast_holds_lost_total', { reason: 'deadline' })).toBe(1);
    expect(ageOf()).toBeUndefined();
  });

  it('are at risk while the process is paused, which shows as heartbeat delay', async () => {
    const cluster = await start();
    const node = cluster.node('a');
    const handle = await node.acquireLock('x');
    await cluster.advance(10_000);
    const before = totalOf(read(node), 'holdfast_heartbeat_delay_seconds_count') ?? 0;
    expect(before).toBeGreaterThanOrEqual(4);
    expect(totalOf(read(node), 'holdfast_heartbeat_delay_seconds_bucket', { le: '0.001' })).toBe(before);

    cluster.pause('a');
    await cluster.advance(4_000);
    cluster.resume('a');
    await cluster.advance(100);

    expect(handle.isHeld).toBe(true);
    expect(totalOf(read(node), 'holdfast_heartbeat_delay_seconds_bucket', { le: '1' })).toBe(before);
    expect(totalOf(read(node), 'holdfast_heartbeat_delay_seconds_bucket', { le: '5' })).toBe(before + 1);
  });

  it('that turn out to be lost only at their release are counted as lost', async () => {
    const cluster = await start();
    const node = cluster.node('a');
    const handle = await node.acquireLock('x');
    cluster.pause('a');
    const next = cluster.node('b').acquireLock('x');
    await cluster.settle(next);

    const release = handle.release();
    ignored(release);
    cluster.resume('a');

    await expect(cluster.settle(release)).rejects.toMatchObject({ code: 'LOCK_LOST' });
    expect(totalOf(read(node), 'holdfast_holds_lost_total')).toBe(1);
    expect(totalOf(read(node), `${hold}_count`)).toBe(1);
  });
});

it('the acquires of all nodes add up to the calls that were made', async () => {
  const cluster = await start({ seed: 7 });
  const nodes = cluster.nodeIds.map((id) => cluster.node(id));
  const work = nodes.flatMap((node) =>
    Array.from({ length: 20 }, (_, at) => node.createLock(`lock/${at % 3}`).use(() => undefined)),
  );

  await cluster.settle(Promise.all(work));

  const counts = nodes.map((node) => totalOf(read(node), `${acquire}_count`, { outcome: 'granted' }) ?? 0);
  expect(counts).toEqual([20, 20, 20]);
  expect(nodes.map((node) => totalOf(read(node), `${hold}_count`, { end: 'released' }))).toEqual([20, 20, 20]);
});
