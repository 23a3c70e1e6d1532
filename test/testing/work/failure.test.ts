import { once } from 'node:events';
import { describe, expect, it, vi } from 'vitest';
import type { CompositeHandle, Leadership, LockHandle } from '../../../src/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { codeOf, start } from '../start.ts';
import { type Held, kinds, kindsWithOptions } from './kinds.ts';

const error = new Error('one row is invalid');
const abortedByError = { name: 'AbortError', cause: error };
const by = { actor: 'a test', reason: '' };
const logger = { ...silentLogger };

describe('work that throws', () => {
  it.each(Object.entries(kinds))('has its signal aborted before the next holder begins: %s', async (kind, run) => {
    const cluster = await start({ nodes: 1, logger });
    const [begun, ending] = [Promise.withResolvers<AbortSignal>(), Promise.withResolvers<void>()];
    const outcome = run(cluster.client(), ({ signal }) => {
      begun.resolve(signal);
      return ending.promise;
    }).catch((thrown: unknown) => thrown);
    const signal = await cluster.settle(begun.promise);
    const seen = Promise.withResolvers<unknown>();
    void codeOf(run(cluster.client(), () => seen.resolve(signal.reason)));
    await cluster.advance(100);

    ending.reject(error);

    expect(await cluster.settle(seen.promise)).toMatchObject(abortedByError);
    // The error of `own` goes to the log.
    expect(await cluster.settle(outcome)).toBe(kind === 'own' ? undefined : error);
  });

  it.each(Object.entries(kinds))('shows that to a branch that first reads its signal later: %s', async (_, run) => {
    const cluster = await start({ nodes: 1, logger });
    let held: Held | undefined;
    const work = (given: Held): never => {
      held = given;
      throw error;
    };

    await cluster.settle(codeOf(run(cluster.client(), work)));

    expect(held?.signal.reason).toMatchObject(abortedByError);
  });

  it.each(Object.entries(kindsWithOptions))('is no loss, and starts no lock delay: %s', async (_, run) => {
    const warn = vi.fn();
    const cluster = await start({ nodes: 1, logger: { ...silentLogger, warn, error: warn } });
    const lost = vi.fn();
    const work = (held: Held): never => {
      const handle = held as LockHandle | CompositeHandle;
      for (const part of 'parts' in handle ? handle.parts : [handle]) part.on('lost', lost);
      throw error;
    };

    await expect(run(cluster.client(), work, { lockDelay: 60_000 })).rejects.toBe(error);
    await cluster.advance(10);

    expect((await cluster.node('a').list()).locks).toEqual([]);
    expect([lost.mock.calls, warn.mock.calls]).toEqual([[], []]);
  });

  it('still has its lock in the listeners of its signal, and those of all parts abort', async () => {
    const cluster = await start({ nodes: 1 });
    const seen: boolean[] = [];

    const used = cluster.client().useAll([{ lock: 'x' }, { lock: 'y' }], (both) => {
      for (const { signal } of [both, ...both.parts]) signal.addEventListener('abort', () => seen.push(both.isHeld));
      throw error;
    });

    await expect(used).rejects.toBe(error);
    expect(seen).toEqual([true, true, true]);
  });

  it('keeps a loss that came first as the reason', async () => {
    const cluster = await start({ nodes: 1 });
    let handle: LockHandle | undefined;

    const used = cluster
      .client()
      .createLock('x')
      .use(async (given) => {
        handle = given;
        await cluster.lose(given);
        throw error;
      });

    await expect(cluster.settle(used)).rejects.toBe(error);
    expect(handle?.signal.reason).toMatchObject({ code: 'LOCK_LOST' });
  });

  it('keeps the loss of any part as the reason of a signal that is first read later', async () => {
    const cluster = await start({ nodes: 1 });
    let both: CompositeHandle | undefined;

    const used = cluster.client().useAll([{ lock: 'x' }, { lock: 'y' }], async (given) => {
      both = given;
      await cluster.node('a').forceRelease('y', by);
      await once(given.part('y') ?? expect.unreachable(), 'lost');
      throw error;
    });

    await expect(cluster.settle(used)).rejects.toBe(error);
    expect(both?.signal.reason).toMatchObject({ code: 'LOCK_LOST' });
  });

  it('has its signals aborted although only its own release has shown a loss', async () => {
    const cluster = await start({ nodes: 1, networkDelay: 10 });
    const signals: AbortSignal[] = [];
    const lead = async (leadership: Leadership, stop: AbortSignal): Promise<void> => {
      signals.push(leadership.signal, stop);
      await cluster.node('a').forceRelease('x', by);
      await leadership.resign();
    };

    const run = cluster.client().createElection('x').run({ lead, again: false });

    expect(await cluster.settle(codeOf(run))).toBe('LOCK_LOST');
    expect(signals.map(({ reason }) => reason?.name)).toEqual(['AbortError', 'AbortError']);
  });

  it('in a reentry leaves the outer work alone', async () => {
    const cluster = await start({ nodes: 1 });
    const lock = cluster.client().createLock('x');
    const options = { owner: 'task', reentrant: true };

    const outer = await lock.use(options, async (handle) => {
      const { signal } = handle;
      await codeOf(lock.use(options, () => Promise.reject(error)));
      return { isAborted: signal.aborted, isHeld: handle.isHeld };
    });

    expect(outer).toEqual({ isAborted: false, isHeld: true });
  });

  it('in a local turn leaves the other turns alone', async () => {
    const cluster = await start({ nodes: 1 });
    const lock = cluster.client().createLock('x');
    const handles: LockHandle[] = [];
    const work = (handle: LockHandle): void => {
      if (handles.push(handle) === 2) throw error;
    };

    await cluster.settle(Promise.allSettled([1, 2, 3].map(() => lock.use({ localHandOff: true }, work))));

    expect(handles.map(({ turn, signal }) => [turn, signal.aborted])).toEqual([
      [1, false],
      [2, true],
      [3, false],
    ]);
  });
});

describe('work that succeeds', () => {
  it.each(Object.entries(kinds))('keeps its signal as it is: %s', async (_, run) => {
    const cluster = await start({ nodes: 1 });
    const signals: AbortSignal[] = [];

    await cluster.settle(run(cluster.client(), ({ signal }) => signals.push(signal)));

    expect(signals).toMatchObject([{ aborted: false }]);
  });
});

describe.each(['lead', 'own'])('the stop of %s', (kind) => {
  it.each([
    ['returned', () => undefined, { name: 'AbortError' }],
    ['thrown', () => Promise.reject(error), abortedByError],
  ])('aborts while the lock is still held, once the function has %s', async (_, end, reason) => {
    const cluster = await start({ nodes: 1, logger });
    const [client, ending] = [cluster.client(), new AbortController()];
    const stopped = Promise.withResolvers<unknown>();
    const work = (held: { isHeld: boolean }, stop: AbortSignal): unknown => {
      const name = kind === 'lead' ? 'x' : 'x/partition/0';
      stop.addEventListener('abort', () => stopped.resolve(Promise.all([stop.reason, client.inspect(name)])));
      return held.isHeld && end();
    };
    const { signal } = ending;
    const run =
      kind === 'lead'
        ? client.createElection('x').run({ lead: work, signal })
        : client.createPartitions('x', 1).run({ own: work, signal });

    expect(await cluster.settle(stopped.promise)).toMatchObject([reason, { holders: [expect.anything()] }]);
    ending.abort();
    await cluster.settle(run);
  });
});
