import { describe, expect, it } from 'vitest';
import { WebLocks, type WebLocksSnapshot } from '../../src/facades/web-locks.ts';
import { createTestCluster } from '../../src/testing/public.ts';
import { changeSession } from '../testing/further-session.ts';
import { errorOf, freshName, heldElsewhere, modesOf, unreached, useHarness, whenPending } from './facade-harness.ts';

const harness = useHarness();

describe('the promise of a request', () => {
  it('resolves to the result of the callback, after the lock is released', async () => {
    const name = freshName();

    const result = await harness().locks.request(name, async (lock) => {
      const within = await modesOf(harness(), name);
      return { lock, within };
    });

    expect(result.lock).toMatchObject({ name, mode: 'exclusive', fencingToken: expect.any(Number) });
    expect(result.within.held).toEqual(['exclusive']);
    expect((await modesOf(harness(), name)).held).toEqual([]);
  });

  // biome-ignore lint/suspicious/noThenProperty: what is thrown may be anything, and must not be taken for a promise
  const failure = { name: 'test', then: () => unreached() };
  it.each([
    [
      'synchronously',
      () => {
        throw failure;
      },
    ],
    ['asynchronously', () => Promise.reject(failure)],
  ])('rejects with what the callback throws %s, unchanged', async (_, callback) => {
    const name = freshName();
    let caught: unknown;

    await harness()
      .locks.request(name, callback)
      .catch((error: unknown) => {
        caught = { error };
      });

    expect(caught).toEqual({ error: failure });
    expect((await modesOf(harness(), name)).held).toEqual([]);
  });

  it('rejects with an AbortError as soon as the lock is lost, while the callback runs on', async () => {
    const name = freshName();
    const client = harness().cluster.client();
    const mine = new WebLocks(client);
    let finish: () => void = () => undefined;
    const running = new Promise<void>((resolve) => {
      finish = resolve;
    });
    let signal: AbortSignal | undefined;
    const request = mine.request(name, (lock) => {
      signal = lock?.signal;
      return running;
    });
    await client.inspect(name);

    harness().cluster.isolate('client-2');
    const error = await harness().cluster.settle(errorOf(request));
    harness().cluster.heal();

    expect(error).toMatchObject({
      name: 'AbortError',
      cause: { code: 'LOCK_LOST', reason: 'deadline', outcome: 'unknown' },
    });
    expect(signal?.aborted).toBe(true);
    finish();
  });
});

describe('exclusion', () => {
  it('applies across processes, in request order', async () => {
    const name = freshName();
    const { release } = await heldElsewhere(harness(), name);
    const order: number[] = [];

    const waiting = [1, 2, 3].map((place) => harness().locks.request(name, () => order.push(place)));
    await whenPending(harness(), name, 3);
    const { pending } = await modesOf(harness(), name);
    release();
    await Promise.all(waiting);

    expect(pending).toEqual(['exclusive', 'exclusive', 'exclusive']);
    expect(order).toEqual([1, 2, 3]);
  });

  it('does not affect other names', async () => {
    const { release } = await heldElsewhere(harness(), freshName());

    expect(await harness().locks.request(freshName(), () => 'granted')).toBe('granted');
    release();
  });
});

describe('ifAvailable', () => {
  const mine = new Error('mine');
  it('calls back with a lock when it is free', async () => {
    expect(await harness().locks.request(freshName(), { ifAvailable: true }, (lock) => lock?.mode)).toBe('exclusive');
  });

  it.each([
    ['comes to what the callback returns', (): number => 123, 'value', 123],
    ['rejects with what the callback throws', (): Promise<never> => Promise.reject(mine), 'error', mine],
  ] as const)('calls back with null when it is held: %s', async (_, callback, kind, expected) => {
    const name = freshName();
    const { release } = await heldElsewhere(harness(), name);
    let given: unknown = 'nothing';

    const promise = harness().locks.request(name, { ifAvailable: true }, (lock): unknown => {
      given = lock;
      return callback();
    });
    const outcome = await promise.then(
      (value) => ({ value }),
      (error: unknown) => ({ error }),
    );

    expect(given).toBeNull();
    expect(outcome).toEqual({ [kind]: expected });
    release();
  });

  it('finds the lock free once the previous request has settled', async () => {
    const name = freshName();
    await harness().locks.request(name, () => undefined);

    expect(await harness().locks.request(name, { ifAvailable: true }, (lock) => lock !== null)).toBe(true);
  });
});

describe('signal', () => {
  it.each([
    ['the default reason', undefined],
    ['a reason of its own', 'My dog ate it.'],
  ])('that is already aborted rejects with %s', async (_, reason) => {
    const controller = new AbortController();
    controller.abort(reason);

    const error = await errorOf(harness().locks.request(freshName(), { signal: controller.signal }, unreached));

    expect(error).toBe(controller.signal.reason);
    if (reason === undefined) expect(error).toMatchObject({ name: 'AbortError' });
  });

  it.each([
    ['the default reason', undefined],
    ['a reason of its own', 'My cat handled it'],
  ])('that aborts while the request waits rejects with %s, and the next one is served', async (_, reason) => {
    const name = freshName();
    const { release } = await heldElsewhere(harness(), name);
    const controller = new AbortController();
    const aborted = errorOf(harness().locks.request(name, { signal: controller.signal }, unreached));
    const next = harness().locks.request(name, () => 'next');
    await whenPending(harness(), name, 2);

    controller.abort(reason);
    const error = await aborted;
    const after = (await modesOf(harness(), name)).pending;
    release();

    expect(error).toBe(controller.signal.reason);
    expect(after).toEqual(['exclusive']);
    expect(await next).toBe('next');
  });

  it('that aborts right after the request rejects it, and leaves the lock free', async () => {
    const name = freshName();
    const controller = new AbortController();
    const promise = errorOf(harness().locks.request(name, { signal: controller.signal }, unreached));

    controller.abort();

    expect(await promise).toMatchObject({ name: 'AbortError' });
    expect(await harness().locks.request(name, () => 'next')).toBe('next');
  });

  it('is ignored after the grant', async () => {
    const controller = new AbortController();

    const result = await harness().locks.request(freshName(), { signal: controller.signal }, () => {
      controller.abort();
      return 'resolved ok';
    });

    expect(result).toBe('resolved ok');
  });
});

describe('query', () => {
  it('lists holders and waiters, with one client id per process', async () => {
    const [one, two] = [freshName(), freshName()];
    const first = await heldElsewhere(harness(), one);
    const second = await heldElsewhere(harness(), two);
    const waiting = harness().locks.request(one, () => undefined);
    await whenPending(harness(), one, 1);

    const { held, pending } = await harness().locks.query();
    first.release();
    second.release();
    await waiting;

    const holders = held.filter(({ name }) => name === one || name === two);
    expect(holders.map(({ name }) => name).sort()).toEqual([one, two].sort());
    expect(new Set(holders.map(({ clientId }) => clientId)).size).toBe(1);
    expect(pending.find(({ name }) => name === one)?.clientId).not.toBe(holders[0]?.clientId);
  });

  it('shows one client id although the client has opened another session during a long wait', async () => {
    const prefix = `${freshName()}/`;
    await using cluster = await createTestCluster();
    const [client, other] = [cluster.client('web'), cluster.client()];
    const locks = new WebLocks(client, { prefix });
    const leading = await other.acquireLock(`${prefix}leader`);
    const standby = client.createLock(`${prefix}leader`).use(() => undefined);
    await locks.request('work', () => undefined);
    await changeSession(client);

    await using _work = await client.acquireLock(`${prefix}work`);
    const sessions = async () => (await client.sessions()).sessions.filter(({ label }) => label === 'web').length;

    const { held, pending } = await locks.query();
    expect(await sessions()).toBe(2);
    await leading.release();
    await standby;
    await expect.poll(sessions).toBe(1);

    expect((await locks.query()).held).toEqual([held[1]]);
    expect(held.map(({ name, clientId }) => [name, clientId === pending[0]?.clientId])).toEqual([
      ['leader', false],
      ['work', true],
    ]);
  });

  it('is empty when no lock under the prefix is held', async () => {
    expect(await new WebLocks(harness().cluster.node('b'), { prefix: 'nobody/' }).query()).toEqual({
      held: [],
      pending: [],
    });
  });

  it('lists only locks under its own prefix, with the prefix removed', async () => {
    const scoped = new WebLocks(harness().cluster.node('b'), { prefix: 'app/' });
    const { release } = await heldElsewhere(harness(), 'outside');

    const seen = await scoped.request('', async (lock) => {
      const all: WebLocksSnapshot = await scoped.query();
      return { lock, all };
    });
    release();

    expect(seen.lock?.name).toBe('');
    expect(seen.all.held.map(({ name }) => name)).toEqual(['']);
  });

  it('reads more than one page', async () => {
    const scoped = new WebLocks(harness().cluster.node('b'), { prefix: 'many/' });
    let finish: () => void = () => undefined;
    const running = new Promise<void>((resolve) => {
      finish = resolve;
    });
    let granted = 0;
    const hold = (): Promise<void> => {
      granted += 1;
      return running;
    };
    const held = Array.from({ length: 1_001 }, (_, at) => scoped.request(`${at}`, hold));
    await harness().cluster.until(() => granted === 1_001);

    const { held: reported } = await scoped.query();
    finish();
    await Promise.all(held);

    expect(reported).toHaveLength(1_001);
  });
});
