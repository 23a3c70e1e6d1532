import { describe, expect, it } from 'vitest';
import type { ReentrantOptions } from '../../../src/api/locks/acquire-options.ts';
import { callers, pairsOf } from './local-callers.ts';

describe('with localHandOff, a time limit or an abort', () => {
  it('ends only the wait of its own caller, whether it is queued locally or in the cluster', async () => {
    const { settle, got, call, other, waiting, releaseAll, taken } = callers();
    const theirs = await taken(other.acquire());
    const abort = new AbortController();
    const outcomes = [call({ timeout: 50 }), call(), call({ signal: abort.signal }), call({ timeout: 500 }), call()];
    await settle(60);
    const inCluster = waiting();
    void theirs.release();
    await settle();
    abort.abort('enough');
    await settle(500);
    const turns = got.length;

    await releaseAll(1);

    expect([inCluster, turns]).toEqual([1, 1]);
    expect(await outcomes[0]).toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied' });
    expect(await outcomes[2]).toMatchObject({ code: 'CANCELLED', cause: 'enough', outcome: 'not-applied' });
    expect(await outcomes[3]).toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied' });
    expect(got).toHaveLength(2);
  });

  it('withdraws the request of the process with its last caller', async () => {
    const { settle, call, other, waiting, holders, taken } = callers();
    const theirs = await taken(other.acquire());
    const outcomes = [call({ timeout: 50 }), call({ timeout: 70 })];
    await settle(60);
    const half = waiting();
    await settle(60);
    const none = waiting();
    void theirs.release();
    await settle();

    expect([half, none]).toEqual([1, 0]);
    expect(await Promise.all(outcomes)).toMatchObject([{ code: 'TIMEOUT' }, { code: 'TIMEOUT' }]);
    expect(holders('x')).toEqual([]);
  });

  it('reports to every caller that the cluster was unreachable', async () => {
    const { settle, call, here, holders } = callers({ code: 'NOT_READY', text: 'no leader' });
    here.gateway.cut();
    const outcomes = [call({ timeout: 50 }), call({ timeout: 50 })];
    await settle(100);

    const cause = { code: 'NOT_READY' };
    expect(await Promise.all(outcomes)).toMatchObject([
      { code: 'TIMEOUT', cause },
      { code: 'TIMEOUT', cause },
    ]);
    here.gateway.heal();
    await settle(100);
    expect(holders('x')).toEqual([]);
  });
});

describe('with localHandOff, a request goes directly to the cluster', () => {
  it('for a single attempt, an owner, a guard or a maximum queue length', async () => {
    const { settle, got, call, lock, cluster, here } = callers();
    const attempts = [lock.tryAcquire({ localHandOff: true }), lock.tryAcquire({ localHandOff: true })];
    await settle();
    const [free, busy] = await Promise.all(attempts);
    const handles = [call({ owner: 'ann' }), call({ guard: { name: 'x', token: 1 } }), call({ maxQueueLength: 9 })];
    await settle();
    const waiting = cluster.table.views.inspect('x')?.waiting;
    const refused = call({ timeout: 0 });
    await settle();
    void free?.release();
    for (let at = 0; at < 3; at += 1) {
      await settle();
      void got[at]?.release();
    }
    await settle();

    expect([free?.turn, busy, waiting]).toEqual([1, null, 3]);
    expect(await refused).toMatchObject({ code: 'TIMEOUT' });
    await Promise.all(handles);
    expect(pairsOf(got)).toBe('2/1 3/1 4/1');
    expect(here.pool.openRequests).toBe(0);
  });
});

describe('callers with other options for the hold', () => {
  it('do not share it, so that the metadata shown is always that of the holder', async () => {
    const { settle, got, call, cluster, releaseAll } = callers();
    const shown: unknown[] = [];
    for (const metadata of ['a', 'b', 'a', 'b']) void call({ metadata });
    await settle();
    for (let at = 0; at < 4; at += 1) {
      shown.push(cluster.table.views.inspect('x')?.holders[0]?.metadata === got.at(-1)?.metadata);
      await releaseAll(at + 1);
    }

    expect(shown).toEqual([true, true, true, true]);
    expect(got.map(({ metadata }) => metadata)).toEqual(['a', 'a', 'b', 'b']);
    expect(pairsOf(got)).toBe('1/1 1/2 2/1 2/2');
  });

  it('with a maximum hold time share a hold only while nearly all of that time remains', async () => {
    const { settle, got, call, clock, cluster } = callers();
    const maxHold = 20_000;
    for (let caller = 0; caller < 4; caller += 1) void call({ maxHold });
    await settle();
    const index = cluster.table.appliedIndex;
    await got[0]?.release();
    await settle(95);
    const requests = cluster.table.appliedIndex - index;
    void got[1]?.release();
    await settle();

    expect(requests).toBe(0);
    expect(pairsOf(got)).toBe('1/1 1/2 2/1');
    while (got[2]?.isHeld === true) clock.pass(10);
    await settle();
    expect(got[2]?.signal.reason).toMatchObject({ reason: 'overdue' });
    expect(got[3]?.isHeld).toBe(true);
  });
});

describe('a turn', () => {
  it('emits contended when others wait, in this process or elsewhere', async () => {
    const { settle, got, call, other } = callers();
    const reported: number[] = [];
    void call();
    await settle();
    got[0]?.on('contended', () => reported.push(1));
    await settle();
    const before = reported.length;
    void call();
    await settle();
    await got[0]?.release();
    await settle();
    got[1]?.on('contended', () => reported.push(2));
    await settle();
    const alone = reported.length;
    void call();
    await settle();
    void other.acquire();
    await settle();

    expect([before, alone]).toEqual([0, 1]);
    expect(reported).toEqual([1, 2, 2]);
  });

  it('is the last one after an administrator has asked for a release', async () => {
    const { settle, got, call, there, other, taken } = callers();
    void call();
    void call();
    await settle();
    const asked: unknown[] = [];
    got[0]?.on('revokeRequested', (by) => asked.push(by.actor));
    const by = { actor: 'ann', reason: '' };
    there.pool.run({ body: { kind: 'request-revoke', name: 'x', token: undefined, ...by }, undone: '' }, () => {});
    const theirs = other.acquire();
    await settle();
    void got[0]?.release();

    expect((await taken(theirs)).fencingToken).toBe(2);
    expect(asked).toEqual(['ann']);
  });

  it('that has ended is refused as a guard, though its token is current', async () => {
    const { settle, got, call, lock } = callers();
    void call();
    void call();
    await settle();
    const [first] = got;
    await first?.release();
    await settle();

    const guarded = lock.tryAcquire({ guard: first }).catch((error) => error);
    await settle();

    expect(await guarded).toMatchObject({ code: 'FENCED', token: 1 });
    expect(got[1]).toMatchObject({ fencingToken: 1, isHeld: true });
  });

  it('that is still queued has its position reported to onQueued', async () => {
    const { settle, call, other, taken } = callers();
    const theirs = await taken(other.acquire());
    void other.acquire().then((handle) => handle.release());
    await settle();
    const places: number[] = [];
    const onQueued: ReentrantOptions['onQueued'] = ({ position }) => places.push(position);
    for (let caller = 0; caller < 3; caller += 1) void call({ onQueued });
    await settle();
    void theirs.release();
    await settle();
    void call({ onQueued });
    await settle();

    expect(places).toEqual([2, 3, 4, 3]);
  });

  it('counts in the metrics like any other hold', async () => {
    const { settle, call, here, releaseAll } = callers();
    for (let caller = 0; caller < 3; caller += 1) void call();
    await settle();
    await releaseAll(3);

    const { acquires, holds } = here.pool.metrics;
    expect(Array.from(acquires, ([, end, { cumulative }]) => [end, cumulative.at(-1)])).toEqual([['granted', 3]]);
    expect(Array.from(holds, ([, end, { cumulative }]) => [end, cumulative.at(-1)])).toEqual([['released', 3]]);
    expect(here.pool.metrics.contended).toBe(2);
  });
});

describe('localHandOff', () => {
  it('is refused where several handles could not share one hold', () => {
    const { lock } = callers();
    const refused: readonly ReentrantOptions[] = [
      { reentrant: true, owner: 'ann' },
      { sticky: true },
      { transferable: true },
      { secret: '0'.repeat(32) },
    ];

    for (const options of refused) {
      expect(() => lock.acquire({ localHandOff: true, ...options })).toThrow('localHandOff cannot be combined with');
    }
    expect(() => lock.acquire({ localHandOff: 1 as unknown as boolean })).toThrow('localHandOff must be a boolean');
  });
});
