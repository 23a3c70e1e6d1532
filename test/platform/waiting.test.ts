import { getEventListeners } from 'node:events';
import { describe, expect, it } from 'vitest';
import { type Clock, raceClock, sleep, systemClock, waitAtMost } from '../../src/platform/index.ts';

/** A clock whose timers fire only when the test says so. */
const setUp = () => {
  const timers = new Map<() => void, number>();
  const after: Clock['after'] = (ms, fire) => {
    timers.set(fire, ms);
    return { cancel: () => void timers.delete(fire) };
  };
  const fireAll = (): void => {
    for (const fire of timers.keys()) fire();
  };
  return { clock: { ...systemClock, after }, fireAll, pendingMs: () => [...timers.values()] };
};

describe('a sleep', () => {
  it('ends with its timer, and leaves no listener on its signal', async () => {
    const { clock, fireAll, pendingMs } = setUp();
    const { signal } = new AbortController();
    const sleeping = sleep(clock, 50, signal);
    expect(pendingMs()).toEqual([50]);
    fireAll();
    await sleeping;
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('rejects with the reason of a signal that aborts or has aborted, and leaves no timer', async () => {
    const { clock, pendingMs } = setUp();
    const controller = new AbortController();
    const sleeping = sleep(clock, 50, controller.signal);
    controller.abort('enough');
    await expect(sleeping).rejects.toBe('enough');
    await expect(sleep(clock, 50, controller.signal)).rejects.toBe('enough');
    expect(pendingMs()).toEqual([]);
  });
});

describe('a wait with a limit', () => {
  it('gives undefined when its time is over', async () => {
    const { clock, fireAll, pendingMs } = setUp();
    const waiting = raceClock(clock, 50, new Promise(() => {}));
    expect(pendingMs()).toEqual([50]);
    fireAll();
    expect(await waiting).toBeUndefined();
  });

  it('settles like work that ends in time, and leaves no timer', async () => {
    const { clock, pendingMs } = setUp();
    expect(await waitAtMost<number>(clock, 50, (resolve) => resolve(1))).toBe(1);
    expect(await raceClock(clock, 50, Promise.resolve(2))).toBe(2);
    await expect(raceClock(clock, 50, Promise.reject(new Error('failed')))).rejects.toThrow('failed');
    expect(pendingMs()).toEqual([]);
  });
});
