import { describe, expect, it } from 'vitest';
import { LocalQueue, type LocalQueueDeps } from '../../../src/session/hand-off/local-queue.ts';
import { ttlMs } from '../process.ts';
import { type Callers, callers, pairsOf } from './local-callers.ts';

describe('callers of one process with localHandOff', () => {
  it('hold the lock one after the other, under one token and without a request to the cluster', async () => {
    const { cluster, settle, got, call, holders } = callers();
    for (let caller = 0; caller < 3; caller += 1) void call();
    await settle();
    const index = cluster.table.appliedIndex;

    const seen: (readonly boolean[])[] = [];
    for (let at = 0; at < 2; at += 1) {
      await got[at]?.release();
      seen.push(got.map(({ isHeld }) => isHeld));
      await settle();
    }

    expect(pairsOf(got)).toBe('1/1 1/2 1/3');
    expect(seen).toEqual([[false], [false, false]]);
    expect(got.map(({ isHeld }) => isHeld)).toEqual([false, false, true]);
    expect(cluster.table.appliedIndex).toBe(index);
    const released = got[2]?.release();
    await settle();
    await released;
    expect(holders('x')).toEqual([]);
  });
});

describe('while another session waits', () => {
  it('local callers hand the lock off for 32 turns, and the rest queue behind the other session', async () => {
    const { settle, got, call, other, releaseAll, taken } = callers();
    for (let caller = 0; caller < 40; caller += 1) void call();
    await settle();
    const theirs = other.acquire();
    await settle();

    await releaseAll(32);
    const between = await taken(theirs);
    const held = got.length;
    void between.release();
    await settle();

    expect(held).toBe(32);
    expect(got[31]).toMatchObject({ fencingToken: 1, turn: 32 });
    expect(between.fencingToken).toBe(2);
    expect(got[32]).toMatchObject({ fencingToken: 3, turn: 1, isHeld: true });
  });

  it('local callers hand the lock off for 100 ms', async () => {
    const { settle, got, call, other } = callers();
    for (let caller = 0; caller < 4; caller += 1) void call();
    await settle();
    const theirs = other.acquire();
    await settle(60);

    await got[0]?.release();
    await settle(60);
    void got[1]?.release();
    await settle();

    expect(pairsOf(got)).toBe('1/1 1/2');
    expect((await theirs).fencingToken).toBe(2);
  });

  it('the limit counts from the first turn if the request had to queue, even without a contention notice', async () => {
    const { settle, got, call, other, here, releaseAll, taken } = callers();
    const first = await taken(other.acquire());
    for (let caller = 0; caller < 40; caller += 1) void call();
    await settle();
    const theirs = other.acquire();
    await settle();
    void first.release();
    await settle();
    const watched = [...here.gateway.watched];

    await releaseAll(32);

    expect(got).toHaveLength(32);
    expect(watched).toEqual([]);
    expect((await theirs).isHeld).toBe(true);
  });

  it('local callers keep the lock for at most a second, even without a contention notice', async () => {
    const { settle, got, call, other, here, taken } = callers();
    for (let caller = 0; caller < 4; caller += 1) void call();
    await settle();
    await got[0]?.release();
    await settle();
    here.gateway.losesContention = true;
    const theirs = other.acquire();
    await settle(1_000);

    void got[1]?.release();

    expect((await taken(theirs)).fencingToken).toBe(2);
  });
});

describe('while no other session waits', () => {
  it('local callers hand the lock off for more than 32 turns', async () => {
    const { got, call, settle, releaseAll } = callers();
    for (let caller = 0; caller < 40; caller += 1) void call();
    await settle();

    await releaseAll(39);

    expect(got[39]).toMatchObject({ fencingToken: 1, turn: 40, isHeld: true });
  });
});

describe('a shared hold that is lost', () => {
  const by = { actor: 'ann', reason: 'it hangs' };
  const losses: readonly (readonly [string, string, (of: Callers) => void])[] = [
    [
      'is released by force',
      'forced',
      ({ there }) =>
        there.pool.run({ body: { kind: 'force-release', name: 'x', token: undefined, ...by }, undone: '' }, () => {}),
    ],
    [
      'is stolen',
      'forced',
      ({ there }) =>
        void there.pool.acquire(
          { request: { kind: 'steal', name: 'x', mode: 'X', ...by }, limitMs: undefined },
          (outcome) => {
            if (outcome.kind === 'granted') outcome.hold.release(() => {});
          },
        ),
    ],
    ['loses its session', 'session', ({ cluster }) => cluster.closeSession(1)],
    [
      'gets no heartbeat through',
      'deadline',
      ({ here, clock, got }) => {
        here.gateway.losesBeats = true;
        while (got[1]?.isHeld === true) clock.pass(1);
        here.gateway.losesBeats = false;
      },
    ],
  ];

  it.each(losses)(
    'because it %s ends only the current turn, and the other callers queue again in order',
    async (_, reason, lose) => {
      const here = callers();
      const { settle, got, call } = here;
      const outcomes = [call(), call(), call({ timeout: 2 * ttlMs }), call()];
      await settle();
      await got[0]?.release();
      await settle();
      const losing = got[1];

      lose(here);
      await settle(20);
      const after = got.slice(2).map(({ turn, isHeld }) => ({ turn, isHeld }));
      await got[2]?.release();
      await settle();

      expect(losing?.signal.reason).toMatchObject({ code: 'LOCK_LOST', reason });
      await expect(losing?.release()).rejects.toMatchObject({ reason });
      expect(after).toEqual([{ turn: 1, isHeld: true }]);
      expect(got[3]).toMatchObject({ turn: 2, isHeld: true });
      expect(got[3]?.fencingToken).toBeGreaterThan(losing?.fencingToken ?? 0);
      await Promise.all(outcomes);
    },
  );

  it('between two turns is not handed to the next caller, which gets a new hold', async () => {
    const { settle, got, call, cluster, clock } = callers();
    void call();
    void call();
    await settle();
    // The next turn begins after this release, and its holder would have it in the next turn of the event loop.
    clock.after(1, () => void got[0]?.release());
    cluster.closeSession(1);
    await settle(20);

    expect(pairsOf(got)).toBe('1/1 2/1');
    expect(got[1]?.isHeld).toBe(true);
  });

  it('because its provider closes rejects all waiting callers, and frees the lock', async () => {
    const { settle, got, call, here, holders, clock } = callers();
    const outcomes = [call(), call(), call()];
    await settle();

    here.pool.close(() => {});
    await settle(20);

    expect(got[0]?.signal.reason).toMatchObject({ reason: 'closed' });
    expect(await Promise.all(outcomes)).toMatchObject([1, { code: 'SHUTTING_DOWN' }, { code: 'SHUTTING_DOWN' }]);
    expect(holders('x')).toEqual([]);
    clock.pass(1);
  });
});

it('local callers request the lock again if their hold was lost before its grant arrived', () => {
  const answers: Parameters<LocalQueueDeps['acquire']>[1][] = [];
  const queue = new LocalQueue(
    { kind: 'acquire', name: 'x', mode: 'X', waits: true },
    {
      acquire: (_params, done) => {
        answers.push(done);
        return { giveUp: () => undefined } as never;
      },
      empty: () => undefined,
    },
  );
  queue.join({ queued: () => undefined } as never);

  answers[0]?.({ kind: 'granted', hold: { loss: new Error('released by force') } as never, others: [] });

  expect(answers).toHaveLength(2);
});

it('a turn goes to the next caller if the check of the hold makes the first one give up', () => {
  const answers: Parameters<LocalQueueDeps['acquire']>[1][] = [];
  const acquire: LocalQueueDeps['acquire'] = (_params, done) => {
    answers.push(done);
    return { giveUp: () => undefined };
  };
  const queue = new LocalQueue(
    { kind: 'acquire', name: 'x', mode: 'X', waits: true },
    { acquire, empty: () => undefined },
  );
  const outcomes: string[] = [];
  const waiter = (name: string) =>
    ({ queued: () => undefined, settle: ({ kind }: { kind: string }) => outcomes.push(`${name} ${kind}`) }) as never;
  const first = waiter('first');
  queue.join(first);
  queue.join(waiter('second'));
  const hold = {
    get isHeld() {
      queue.leave(first, { kind: 'abort', reason: 'a listener has aborted it' });
      return true;
    },
  };

  answers[0]?.({ kind: 'granted', hold: hold as never, others: [] });

  expect(outcomes).toEqual(['first given-up', 'second granted']);
});
