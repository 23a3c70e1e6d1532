import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Holdfast } from '../../src/index.ts';
import { systemClock } from '../../src/platform/index.ts';

/** Everything that Vitest fakes on demand; it refuses to fake `nextTick` in a child process. */
const all = [
  ...(['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate', 'clearImmediate'] as const),
  ...(['Date', 'performance', 'hrtime', 'queueMicrotask'] as const),
];

const fake = () => vi.useFakeTimers({ toFake: [...all], now: 0 });

const folders: string[] = [];

const folder = (): string => {
  const made = mkdtempSync(join(tmpdir(), 'holdfast-fakes-'));
  folders.push(made);
  return made;
};

afterEach(() => {
  vi.useRealTimers();
  for (const made of folders.splice(0)) rmSync(made, { recursive: true, force: true });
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
