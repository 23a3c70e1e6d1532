import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, vi } from 'vitest';
import type { LockHandle } from '../../src/index.ts';
import { createTestCluster, type TestCluster } from '../../src/testing/public.ts';

/** A test cluster for one file. Handlers take their locks from `provider`, and `other` stands for another process. */
export function handlerCluster() {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await createTestCluster();
  });
  afterAll(() => cluster.close());
  afterEach(() => void vi.useRealTimers());
  const provider = () => cluster.node('a');
  const other = () => cluster.node('b');
  /** Asks behind all that `provider` has sent, so it sees a release that has begun. */
  const isHeld = async (name: string): Promise<boolean> => {
    await provider().inspect(name);
    return (await provider().inspect(name)).holders.length > 0;
  };
  return {
    provider,
    other,
    isHeld,
    /** Lets time pass for the adapter, and resolves with the state of the lock. */
    stateAfter: async (ms: number, handle: LockHandle): Promise<string> => {
      const { name, signal } = handle;
      await isHeld(name);
      await vi.advanceTimersByTimeAsync(ms);
      await setImmediate();
      if (await isHeld(name)) return signal.aborted ? 'held, but aborted' : 'held';
      if (handle.loss !== undefined) return signal.aborted ? 'given up' : 'lost in silence';
      return signal.aborted ? 'failed' : 'released';
    },
    waiting: async (name: string): Promise<number> => (await other().inspect(name)).waiting,
    lose: async (handle: LockHandle): Promise<void> => {
      const lost = once(handle.signal, 'abort');
      await other().forceRelease(handle.name, { actor: 'operator-ann', reason: '' });
      await lost;
    },
  };
}

export const fakeTimeouts = (): void =>
  void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
