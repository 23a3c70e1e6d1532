import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { HoldfastProvider, LockHandle, SingleFlightOptions } from '../../../src/index.ts';
import type { TestCluster } from '../../../src/testing/public.ts';
import { codeOf, start } from '../../testing/start.ts';
import { outcomeOf } from '../pair.ts';

const quick = { sessionTtl: 2_000, networkDelay: 1 };
const operator = { actor: 'test', reason: '' };

const resultsIn = (cluster: TestCluster, id = 'a'): number =>
  Number(/^holdfast_cluster_results\S* (\d+)$/m.exec(cluster.node(id).metrics())?.[1]);

/** Resolves when the work of this call runs. It returns what `finish` is given. */
async function running(cluster: TestCluster, provider: HoldfastProvider, options?: SingleFlightOptions) {
  let finish = (_value: unknown): void => undefined;
  let handle: LockHandle | undefined;
  const work = (given: LockHandle): Promise<unknown> =>
    new Promise((resolve) => {
      [handle, finish] = [given, resolve];
    });
  const outcome = outcomeOf(provider.singleFlight('k', work, options));
  await cluster.until(() => handle !== undefined);
  return { outcome, finish, signal: handle?.signal };
}

describe('singleFlight', () => {
  it('sends one request for all callers of a process, and gives each a value of its own', async () => {
    const cluster = await start(quick);
    const { outcome, finish } = await running(cluster, cluster.node('a'));
    const client = cluster.client();
    const calls = Array.from({ length: 50 }, () => client.singleFlight('k', () => ['again']));
    await cluster.advance(3_000);
    expect((await cluster.settle(client.inspect('k'))).waiting).toBe(1);
    finish(['once']);

    const results = await cluster.settle(Promise.all(calls), 50);
    expect(await outcome).toEqual({ ran: true, value: ['once'] });
    expect(results).toEqual(calls.map(() => ({ ran: false, value: ['once'] })));
    expect(results[0]?.value).not.toBe(results[1]?.value);
    await cluster.advance(50);
    expect(resultsIn(cluster)).toBe(0);
  });

  it('gives no result to a caller that begins after its time, although an earlier one in its process still waits', async () => {
    const cluster = await start(quick);
    const { outcome, finish } = await running(cluster, cluster.node('a'));
    const between = cluster.node('b').acquireLock('k');
    await cluster.advance(20);
    const early = cluster.node('c').singleFlight('k', () => 'early');
    await cluster.advance(20);
    finish('first');
    await cluster.settle(outcome);
    const late = cluster.node('c').singleFlight('k', () => 'late');
    void (await cluster.settle(between)).release();

    expect(await cluster.settle(Promise.all([early, late]))).toEqual([
      { ran: false, value: 'first' },
      { ran: true, value: 'late' },
    ]);
  });

  it('gives no result to a caller in the process of the runner that begins after the publication', async () => {
    const cluster = await start(quick);
    const client = cluster.client('slow');
    const { finish } = await running(cluster, client);
    finish('first');
    await cluster.advance(0);
    cluster.pause('slow');
    await cluster.until(async () => (await cluster.node('a').inspect('k')).holders.length === 0);
    const late = client.singleFlight('k', () => 'late');
    cluster.resume('slow');

    expect(await cluster.settle(late)).toEqual({ ran: true, value: 'late' });
  });

  it('keeps a result for keepFor, without a write for later callers, and removes it without a call', async () => {
    const cluster = await start(quick);
    await cluster.settle(cluster.node('a').singleFlight('k', () => 1, { keepFor: 5_000 }));
    await cluster.advance(4_900);
    const { appliedIndex } = cluster.node('b').status();

    expect(await cluster.settle(cluster.node('b').singleFlight('k', () => 2))).toEqual({ ran: false, value: 1 });
    expect(cluster.node('b').status().appliedIndex).toBe(appliedIndex);
    await cluster.until(() => resultsIn(cluster) === 0, 300);
    expect(await cluster.settle(cluster.node('b').singleFlight('k', () => 3))).toEqual({ ran: true, value: 3 });
  });

  it('keeps a result through a restart of all nodes, after which the new leader goes on counting', async () => {
    const cluster = await start(quick);
    await cluster.settle(cluster.node('a').singleFlight('k', () => 1, { keepFor: 20_000 }));
    await cluster.advance(10_000);
    for (const id of cluster.nodeIds) cluster.kill(id);
    await Promise.all(cluster.nodeIds.map((id) => cluster.restart(id)));
    await cluster.advance(9_000);

    expect(await cluster.settle(cluster.node('b').singleFlight('k', () => 2))).toEqual({ ran: false, value: 1 });
    await cluster.until(() => resultsIn(cluster) === 0, 3_500);
  });

  it('lets one waiter run if the work throws, and only its own caller sees the error', async () => {
    const cluster = await start(quick);
    const { outcome, finish } = await running(cluster, cluster.node('a'));
    const calls = ['a', 'a', 'b', 'c'].map((id, at) => cluster.node(id).singleFlight('k', () => at));
    await cluster.advance(50);
    finish(Promise.reject(new Error('failed')));

    const results = await cluster.settle(Promise.all(calls));
    const value = results.findIndex(({ ran }) => ran);
    expect(await outcome).toEqual(new Error('failed'));
    expect(results).toEqual(calls.map((_, at) => ({ ran: at === value, value })));
  });

  it.each(['paused', 'released by force'])('publishes nothing of a runner that was %s', async (how) => {
    const cluster = await start(quick);
    const { outcome, finish } = await running(cluster, cluster.client('old'), { keepFor: 60_000 });
    cluster.pause('old');
    if (how !== 'paused') await cluster.settle(cluster.node('a').forceRelease('k', operator));
    const next = await running(cluster, cluster.node('b'));
    const waiter = cluster.node('c').singleFlight('k', () => 'waiter');
    finish('old');
    await cluster.advance(0);
    cluster.resume('old');

    expect(await cluster.settle(outcome)).toMatchObject({ code: 'LOCK_LOST' });
    await cluster.advance(50);
    next.finish('next');
    expect(await cluster.settle(waiter)).toEqual({ ran: false, value: 'next' });
  });

  it('lets a waiter in the same process run when the runner loses its lock and never ends', async () => {
    const cluster = await start(quick);
    await running(cluster, cluster.node('a'));
    const waiter = cluster.node('a').singleFlight('k', () => 'waiter');

    await cluster.settle(cluster.node('b').forceRelease('k', operator));

    expect(await cluster.settle(waiter, 100)).toEqual({ ran: true, value: 'waiter' });
  });

  it('gives a waiter the result within about a second, although a dead one is ahead of it in the queue', async () => {
    const cluster = await start({ networkDelay: 1 });
    const { finish } = await running(cluster, cluster.node('a'));
    void outcomeOf(cluster.client('dead').singleFlight('k', () => 'dead'));
    await cluster.advance(200);
    cluster.pause('dead');
    const waiter = cluster.node('b').singleFlight('k', () => 'waiter');
    await cluster.advance(50);
    finish(1);

    expect(await cluster.settle(waiter, 1_100)).toEqual({ ran: false, value: 1 });
  });

  it('waits for a cluster without a majority', async () => {
    const cluster = await start(quick);
    cluster.partition(['a'], ['b'], ['c']);
    const call = cluster.node('a').singleFlight('k', () => 1);
    const late = outcomeOf(cluster.node('a').singleFlight('k', () => 2, { timeout: 500 }));
    await cluster.advance(15_000);
    cluster.heal();

    expect(await late).toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied', cause: expect.any(Error) });
    expect(await cluster.settle(call)).toEqual({ ran: true, value: 1 });
  });

  it.each(['a', 'b'])('ends only the wait of the caller at node %s whose timeout or signal it is', async (id) => {
    const cluster = await start(quick);
    const abort = new AbortController();
    const { outcome, finish } = await running(cluster, cluster.node('a'), { timeout: 100, signal: abort.signal });
    const call = (options = {}) => outcomeOf(cluster.node(id).singleFlight('k', () => 'again', options));
    const ended = [call({ timeout: 0 }), call({ timeout: 50 }), call({ signal: abort.signal })];
    const patient = call();
    await cluster.settle(Promise.all(ended.slice(0, 2)), 60);
    abort.abort('enough');

    const errors = await Promise.all(ended);
    expect(errors).toMatchObject([{ code: 'TIMEOUT' }, { code: 'TIMEOUT' }, { code: 'CANCELLED', cause: 'enough' }]);
    expect(errors[1]).not.toHaveProperty('cause');
    await cluster.advance(200);
    finish(1);
    expect(await cluster.settle(Promise.all([outcome, patient]))).toMatchObject([{ value: 1 }, { value: 1 }]);
    expect(await cluster.settle(call({ timeout: 0 }))).toEqual({ ran: true, value: 'again' });
  });

  it('leaves the queue with its last caller', async () => {
    const cluster = await start(quick);
    await running(cluster, cluster.node('a'));
    await cluster.settle(outcomeOf(cluster.node('b').singleFlight('k', () => 1, { timeout: 50 })));
    await cluster.advance(20);

    expect((await cluster.settle(cluster.node('b').inspect('k'))).waiting).toBe(0);
  });

  it.each([0, 5_000])(
    'rejects waiters at once when their provider closes with a grace period of %i',
    async (gracePeriod) => {
      const cluster = await start(quick);
      const client = cluster.client();
      const { outcome, finish } = await running(cluster, client);
      const waiter = codeOf(client.singleFlight('k', () => 2));
      await cluster.advance(20);
      void client.close({ gracePeriod });

      expect(await cluster.settle(waiter, 20)).toBe('SHUTTING_DOWN');
      finish(1);
      expect(await cluster.settle(outcome)).toMatchObject(gracePeriod > 0 ? { value: 1 } : { code: 'LOCK_LOST' });
    },
  );

  it('runs the work with the owner of its own caller', async () => {
    const cluster = await start();
    const node = cluster.node('a');
    const work = async () =>
      (await node.acquireLock('inner')) && (await node.list()).locks.map(({ holders }) => holders[0]?.owner);
    void outcomeOf(node.withOwner('ann', () => node.singleFlight('k', () => Promise.reject(new Error('failed')))));

    expect((await cluster.settle(node.withOwner('bob', () => node.singleFlight('k', work)))).value).toEqual([
      'bob',
      null,
    ]);
  });
});

describe('maxHold', () => {
  it.each(['a', 'b'])(
    'frees the key of hung work for a waiter at node %s, after its signal has aborted',
    async (id) => {
      const cluster = await start(quick);
      const { outcome, finish, signal } = await running(cluster, cluster.node('a'), { maxHold: 1_000 });
      const waiter = cluster.node(id).singleFlight('k', () => signal?.reason.reason);

      expect(await cluster.settle(waiter, 1_100)).toEqual({ ran: true, value: 'overdue' });
      finish('late');
      expect(await cluster.settle(outcome)).toMatchObject({ code: 'LOCK_LOST', reason: 'overdue', outcome: 'unknown' });
    },
  );

  it.each([
    [1_000, undefined],
    [undefined, 1_000],
  ])('is that of the runner, although a caller with %s has made the request', async (first, second) => {
    const cluster = await start(quick);
    const holder = await cluster.settle(cluster.node('b').acquireLock('k'));
    const gone = outcomeOf(cluster.node('a').singleFlight('k', () => 1, { maxHold: first, timeout: 50 }));
    const started = running(cluster, cluster.node('a'), { maxHold: second });
    await gone;
    void holder.release();
    const { signal } = await started;
    await cluster.advance(1_100);

    expect(signal?.aborted).toBe(second !== undefined);
  });
});

describe('shareErrors', () => {
  const shares = { shareErrors: true };

  it('gives the error to waiters of the same process that ask for it, and to no other or later caller', async () => {
    const cluster = await start(quick);
    const [a, b] = [cluster.node('a'), cluster.node('b')];
    const { outcome, finish } = await running(cluster, a);
    const sharing = outcomeOf(a.singleFlight('k', () => 'sharing', shares));
    const others = [a.singleFlight('k', () => 'other'), b.singleFlight('k', () => 'other', shares)];
    await cluster.advance(50);
    const error = new Error('failed');
    finish(Promise.reject(error));
    await cluster.advance(0);
    others.push(a.singleFlight('k', () => 'other', shares));

    expect(await cluster.settle(outcome)).toBe(error);
    expect(await cluster.settle(sharing)).toBe(error);
    expect(await cluster.settle(Promise.all(others))).toMatchObject(others.map(() => ({ value: 'other' })));
  });

  it('passes on a frozen error', async () => {
    const cluster = await start(quick);
    const error = Object.freeze(new Error('failed'));
    const call = async () => await cluster.node('a').singleFlight('k', () => Promise.reject(error), shares);

    const [ran, shared] = await cluster.settle(Promise.all([outcomeOf(call()), outcomeOf(call())]));

    expect(ran).toBe(error);
    expect(shared).toBe(error);
  });

  it('gives them the loss of hung work', async () => {
    const cluster = await start(quick);
    await running(cluster, cluster.node('a'), { maxHold: 1_000 });
    const sharing = outcomeOf(cluster.node('a').singleFlight('k', () => 'sharing', shares));

    expect(await cluster.settle(sharing, 1_100)).toMatchObject({ code: 'LOCK_LOST', reason: 'overdue' });
  });

  it('runs work with too large a result once in each process', async () => {
    const cluster = await start(quick);
    const work = vi.fn(() => 'x'.repeat(5_000));
    const callers = cluster.nodeIds.flatMap((id) => Array.from({ length: 10 }, () => cluster.node(id)));
    const errors = await cluster.settle(
      Promise.all(callers.map((node) => outcomeOf(node.singleFlight('k', work, shares)))),
    );

    expect(errors).toMatchObject(callers.map(() => ({ code: 'LIMIT_EXCEEDED', outcome: 'unknown' })));
    expect(work).toHaveBeenCalledTimes(3);
  });
});

describe('a flight that waits for itself', () => {
  async function warningsOf(run: (node: HoldfastProvider) => Promise<unknown>): Promise<readonly unknown[]> {
    const warnings: unknown[] = [];
    const ignore = (): void => undefined;
    const warn = (about: object, text: string): void => void (text.includes('for itself') && warnings.push(about));
    const cluster = await start({ nodes: 1, logger: { debug: ignore, info: ignore, error: ignore, warn } });
    await cluster.settle(run(cluster.node('a')));
    return warnings;
  }

  it('causes a warning, and completes if its work does not await the call', async () => {
    const warnings = await warningsOf(async (node) => {
      let inner: Promise<unknown> | undefined;
      await node.singleFlight('k', () => {
        inner = node.singleFlight('k', () => 'inner');
        return 'outer';
      });
      expect(await inner).toEqual({ ran: false, value: 'outer' });
    });

    expect(warnings).toMatchObject([{ lock: 'k', waitsFor: 'k' }]);
  });

  it('causes a warning if it waits through another flight', async () => {
    const warnings = await warningsOf((node) => {
      const waitFor = (key: string) => async () => {
        await node.inspect(key);
        return codeOf(node.singleFlight(key, () => 0, { timeout: 100 }));
      };
      return Promise.all([node.singleFlight('x', waitFor('y')), node.singleFlight('y', waitFor('x'))]);
    });

    expect(warnings).toHaveLength(1);
  });

  it('is not suspected in nested flights of other keys, or in a call that ended work has left behind', async () => {
    const warnings = await warningsOf(async (node) => {
      let later: Promise<unknown> | undefined;
      const first: Promise<unknown> = node.singleFlight('k', () => {
        later = first.then(() => node.singleFlight('k', () => 2));
        return node.singleFlight('other', () => 1);
      });
      await first.then(() => later);
    });

    expect(warnings).toEqual([]);
  });
});

it('the acquire of a flight is traced in the context of its first caller', async () => {
  const cluster = await start({ nodes: 1 });
  const trace = new AsyncLocalStorage<string>();
  const parents: unknown[] = [];
  const listener = (): void => void parents.push(trace.getStore());
  subscribe('tracing:holdfast:acquire:start', listener);
  onTestFinished(() => void unsubscribe('tracing:holdfast:acquire:start', listener));

  await cluster.settle(trace.run('request', () => cluster.node('a').singleFlight('k', () => 1)));

  expect(parents).toEqual(['request']);
});

describe('bad input', () => {
  const cycle: Record<string, unknown> = {};
  cycle['self'] = cycle;

  it.each<[string, unknown, string, RegExp]>([
    ['too large', 'é'.repeat(2_048), 'LIMIT_EXCEEDED', /4098 bytes .* store it elsewhere/],
    ['a date', { at: new Date(0) }, 'INVALID_ARGUMENT', /"at" is an object of a class. Return plain data/],
    ['a map', new Map(), 'INVALID_ARGUMENT', /it is an object of a class/],
    ['not a number', [Number.NaN], 'INVALID_ARGUMENT', /"0" is NaN/],
    ['an array with undefined', [undefined], 'INVALID_ARGUMENT', /"0" is undefined/],
    ['a function', () => 1, 'INVALID_ARGUMENT', /is function/],
    ['a bigint', 1n, 'INVALID_ARGUMENT', /is bigint/],
    ['a cycle', cycle, 'INVALID_ARGUMENT', /circular/],
  ])('a result that is %s fails its runner, and a waiter runs', async (_, value, code, message) => {
    const cluster = await start({ nodes: 1 });
    const { outcome, finish } = await running(cluster, cluster.node('a'));
    const largest = { text: 'x'.repeat(4_085), left: undefined };
    const waiter = cluster.client().singleFlight('k', () => largest);
    finish(value);

    expect(await outcome).toMatchObject({ code, message: expect.stringMatching(message) });
    expect(await cluster.settle(waiter)).toEqual({ ran: true, value: largest });
  });

  it('wrong arguments and a key of another kind are refused before the work', async () => {
    const node = (await start({ nodes: 1 })).node('a');
    const work = (): never => expect.fail('the work runs');
    await node.acquireSemaphore('s', 2);

    expect(() => node.singleFlight('', work)).toThrow(/invalid name/);
    await expect(node.singleFlight('k', 1 as never)).rejects.toThrow(TypeError);
    for (const options of [
      null,
      { ttl: 1 },
      { keepFor: '1' },
      { timeout: '1' },
      { signal: 1 },
      { maxHold: '1' },
      { shareErrors: 1 },
    ])
      await expect(node.singleFlight('k', work, options as never)).rejects.toThrow(TypeError);
    for (const options of [
      { keepFor: -1 },
      { keepFor: 0.5 },
      { keepFor: 86_400_001 },
      { timeout: -1 },
      { maxHold: 999 },
      { maxHold: 1_999 },
    ])
      await expect(node.singleFlight('k', work, options)).rejects.toThrow(RangeError);
    expect(await codeOf(node.singleFlight('k', work, { signal: AbortSignal.abort() }))).toBe('CANCELLED');
    const calls = [1, 2].map(() => codeOf(node.singleFlight('s', work)));
    expect(await Promise.all(calls)).toEqual(['KIND_MISMATCH', 'KIND_MISMATCH']);
  });
});
