import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { systemClock } from '../../src/platform/index.ts';
import { temporaryDirectory } from '../support/directory.ts';

/** Everything that Vitest fakes on demand; it refuses to fake `nextTick` in a child process. */
const all = [
  ...(['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate', 'clearImmediate'] as const),
  ...(['Date', 'performance', 'hrtime', 'queueMicrotask'] as const),
];

const fake = () => vi.useFakeTimers({ toFake: [...all], now: 0 });

const folder = (): string => temporaryDirectory({ removedBy: onTestFinished }).path;

afterEach(() => {
  vi.useRealTimers();
});

describe('while a test fakes the timers of its process', () => {
  it('the clock and the timers of a node keep running', async () => {
    const wall = Date.now();
    const before = systemClock.now();
    fake();

    await new Promise<void>((resolve) => void systemClock.after(5, resolve));
    await new Promise<void>((resolve) => systemClock.soon(resolve));

    expect(systemClock.now() - before).toBeGreaterThanOrEqual(5);
    expect(systemClock.wall()).toBeGreaterThanOrEqual(wall);
    expect([Date.now(), performance.now()]).toEqual([0, 0]);
  });

  it.each(['before', 'after'])('a node works if timers were faked %s it was opened', async (when) => {
    if (when === 'before') fake();
    const node = await Holdfast.open({ dataDir: folder() });
    if (when === 'after') fake();

    const handle = await node.acquireLock('x');
    const waiting = node.acquireLock('x');
    await handle.release();
    const next = await waiting;

    expect(next.isHeld).toBe(true);
    await next.release();
    await node.close();
  });
});
