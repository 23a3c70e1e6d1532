import { describe, expect, it } from 'vitest';
import { start } from './start.ts';

describe('a jump of the clock', () => {
  it('puts the locks of its host in doubt until the next heartbeat, and no others', async () => {
    const cluster = await start();
    const jumped = await cluster.client('app').acquireLock('x');
    const other = await cluster.node('a').acquireLock('y');

    cluster.jumpClock('app', 5_000);

    expect([jumped.isHeld, other.isHeld]).toEqual([false, true]);
    await cluster.advance(0);
    expect(jumped.isHeld).toBe(true);
  });

  it('ends a hold with maxHold if it is forward, but not if it is back', async () => {
    const cluster = await start();
    const handle = await cluster.node('a').acquireLock('x', { maxHold: 60_000 });

    cluster.jumpClock('a', -5_000);
    expect(handle.isHeld).toBe(true);
    cluster.jumpClock('a', 5_000);
    await cluster.until(() => handle.signal.aborted, 3_000);

    expect(handle.signal.reason).toMatchObject({ reason: 'overdue' });
  });

  it('is refused for an unknown host, and for anything but a number of up to ten years', async () => {
    const cluster = await start();

    expect(() => cluster.jumpClock('nobody', 1)).toThrow(RangeError);
    expect(() => cluster.jumpClock('a', Number.NaN)).toThrow(RangeError);
    expect(() => cluster.jumpClock('a', -1e12)).toThrow(RangeError);
    expect(() => Reflect.apply(cluster.jumpClock, cluster, ['a', '1s'])).toThrow(TypeError);
  });
});

it('lets a suspended host doubt its lock, which another has taken meanwhile, although its timers stood still', async () => {
  const cluster = await start();
  const handle = await cluster.client('laptop').acquireLock('x');

  cluster.isolate('laptop');
  cluster.suspend('laptop');
  await cluster.settle(cluster.node('a').acquireLock('x'));
  cluster.resume('laptop');
  await cluster.advance(1_000);

  expect([handle.isHeld, handle.signal.aborted]).toEqual([false, false]);
  cluster.heal();
  await cluster.until(() => handle.signal.aborted);
});
