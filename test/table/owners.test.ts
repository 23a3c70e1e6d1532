import { describe, expect, it } from 'vitest';
import { cycleStepsMax } from '../../src/commands/index.ts';
import {
  acquire,
  acquireAll,
  acquireFor,
  cancel,
  exclusive,
  harnessWith,
  permits,
  read,
  readUpgradeable,
  release,
  rowsOf,
  TableHarness,
  tokenOf,
  upgrade,
  write,
} from './table-harness.ts';

const steps = (...waits: readonly (readonly [owner: string | null, lock: string])[]) => ({
  kind: 'deadlock',
  cycle: waits.map(([owner, lock]) => ({ owner, lock })),
});

describe('a deadlock', () => {
  it('of an owner with itself is refused at once, and leaves no trace', () => {
    const harness = harnessWith(1);
    harness.ask(acquireFor('ann', [1, 1], exclusive('a')));
    const before = JSON.stringify(rowsOf(harness.table).filter(({ key }) => /^[tw]/.test(key)));

    const answer = harness.ask(acquireFor('ann', [1, 2], [exclusive('new'), exclusive('a')]));

    expect(answer).toEqual(steps(['ann', 'a']));
    expect(JSON.stringify(rowsOf(harness.table).filter(({ key }) => /^[tw]/.test(key)))).toBe(before);
    expect(harness.table.views.counts()).toMatchObject({ locks: 1, holds: 1, waiters: 0 });
  });

  it('of a cycle of owners refuses the request that closes it, also across restarts', () => {
    const harness = harnessWith(1);
    const owners = Array.from({ length: 20 }, (_, at) => `owner ${at}`);
    for (const [at, owner] of owners.entries()) harness.ask(acquireFor(owner, [1, at + 1], exclusive(`lock ${at}`)));
    for (const [at, owner] of owners.slice(1).entries()) {
      harness.ask(acquireFor(owner, [1, 100 + at], exclusive(`lock ${at}`)));
    }
    harness.restart();

    const answer = harness.ask(acquireFor('owner 0', [1, 200], exclusive('lock 19')));
    const again = harness.ask(acquireFor('owner 0', [1, 200], exclusive('lock 19')));

    const ring = [0, ...Array.from({ length: cycleStepsMax - 1 }, (_, at) => 19 - at)];
    expect(answer).toEqual(steps(...ring.map((at) => [`owner ${at}`, `lock ${at === 0 ? 19 : at - 1}`] as const)));
    expect(again).toEqual(answer);
    harness.restart();
    expect(harness.ask(acquireFor('owner 0', [1, 200], exclusive('lock 19')))).toEqual(answer);
  });

  it('can result from queue order: a reader waits behind a writer that waits for it', () => {
    const harness = harnessWith(2);
    harness.ask(acquireFor('ann', [1, 1], read('r')));
    harness.ask(acquireAll([2, 1], write('r')));

    expect(harness.ask(acquireFor('ann', [1, 2], read('r')))).toEqual(steps(['ann', 'r'], [null, 'r']));
  });

  it('is detected through waiters without an owner and requests for several locks', () => {
    const harness = harnessWith(3);
    harness.ask(acquireFor('ann', [1, 1], exclusive('a')));
    harness.ask(acquireFor('bob', [2, 1], exclusive('b')));
    harness.ask(acquireAll([3, 1], [exclusive('a'), exclusive('c')]));
    harness.ask(acquireFor('bob', [2, 2], exclusive('c')));

    expect(harness.ask(acquireFor('ann', [1, 2], exclusive('b')))).toEqual(
      steps(['ann', 'b'], ['bob', 'c'], [null, 'a']),
    );
  });

  it('on a semaphore is reported if too few permits are left and the owner holds some', () => {
    const harness = harnessWith(2);
    harness.ask(acquireFor('ann', [1, 1], permits('s', 1, 2)));
    harness.ask(acquireFor('bob', [2, 1], permits('s', 1, 2)));

    expect(harness.ask(acquireFor('ann', [1, 2], permits('s', 1, 2)))).toEqual(steps(['ann', 's']));
    expect(harness.ask(acquireFor('ann', [1, 3], permits('s', 1, 2), false)).kind).toBe('busy');
    expect(harness.ask(acquireFor('another task of ann', [1, 4], permits('s', 1, 2))).kind).toBe('queued');
  });

  it('is detected for an upgrade without an owner, if a reader waits for the upgradeable read', () => {
    const harness = harnessWith(2);
    const token = tokenOf(harness.ask(acquireAll([1, 1], readUpgradeable('r'))));
    harness.ask(acquireFor('bob', [2, 1], read('r')));
    harness.ask(acquireFor('bob', [2, 2], readUpgradeable('r')));

    const answer = harness.ask(upgrade([1, 2], { name: 'r', token }));

    expect(answer.kind).toBe('deadlock');
    expect(harness.table.views.inspect('r')).toMatchObject({ waiting: 1, holders: [{ mode: 'U' }, { mode: 'R' }] });
  });

  it('is not reported after a waiter has left the cycle', () => {
    const harness = harnessWith(2);
    harness.ask(acquireFor('ann', [1, 1], exclusive('a')));
    harness.ask(acquireFor('bob', [2, 1], exclusive('b')));
    harness.ask(acquireFor('bob', [2, 2], exclusive('a')));
    harness.ask(cancel([2, 3], 2));

    expect(harness.ask(acquireFor('ann', [1, 2], exclusive('b')))).toEqual({ kind: 'queued' });
  });

  it.each([
    [100, 'deadlock'],
    [20_000, 'queued'],
  ])('behind %i other waiters is answered with %s: the search is bounded', (others, kind) => {
    const harness = new TableHarness({ waitersPerSessionMax: 30_000, answersPerSessionMax: 100_000 });
    harness.open(1);
    harness.ask(acquireFor('eve', [1, 1], exclusive('e')));
    harness.ask(acquire([1, 2], 'b'));
    harness.ask(acquireFor('fay', [1, 3], exclusive('b')));
    harness.ask(acquireFor('fay', [1, 4], exclusive('e')));
    for (let at = 1; at <= others; at += 1) harness.table.apply(10 + at, 0, acquire([1, 10 + at], 'b'), () => {});

    const answer = harness.ask(acquireFor('eve', [1, 30_000], exclusive('b')));

    expect(answer.kind).toBe(kind);
  });

  it('is not detected for requests without an owner', () => {
    const harness = harnessWith(1);
    harness.ask(acquire([1, 1], 'a'));

    expect(harness.ask(acquire([1, 2], 'a'))).toEqual({ kind: 'queued' });
  });
});

describe('a re-entrant hold', () => {
  const entered = () => {
    const harness = harnessWith(2);
    const first = harness.ask(acquireFor('ann', [1, 1], exclusive('a'), true, true));
    const second = harness.ask(acquireFor('ann', [1, 2], exclusive('a'), true, true));
    return { harness, first, second, token: tokenOf(first) };
  };
  const entries = (harness: TableHarness) => harness.table.views.inspect('a')?.holders.map((holder) => holder.entries);

  it('keeps its token, and ends after as many releases as acquires', () => {
    const { harness, first, second, token } = entered();
    harness.ask(acquire([2, 1], 'a'));

    harness.ask(release([1, 3], 'a', token));
    harness.restart();
    const meanwhile = harness.table.views.inspect('a')?.holders.map(({ session }) => session);
    harness.ask(release([1, 4], 'a', token));

    expect(second).toEqual(first);
    expect(meanwhile).toEqual([1]);
    expect(harness.table.views.inspect('a')?.holders).toMatchObject([{ session: 2 }]);
    expect(harness.ask(release([1, 5], 'a', token))).toEqual({ kind: 'not-held' });
  });

  it('counts each acquire and each release once, however often they are retried', () => {
    const { harness, token } = entered();

    harness.ask(acquireFor('ann', [1, 2], exclusive('a'), true, true));
    const afterRetry = entries(harness);
    harness.ask(release([1, 3], 'a', token));
    harness.ask(release([1, 3], 'a', token));

    expect([afterRetry, entries(harness)]).toEqual([[2], [1]]);
  });

  it('has its count updated by a checkpoint, also if the hold was written before', () => {
    const { harness, token } = entered();
    harness.checkpoint();

    harness.ask(acquireFor('ann', [1, 3], exclusive('a'), true, true));
    harness.restart();
    const afterEntry = entries(harness);
    harness.ask(release([1, 4], 'a', token));
    harness.restart();

    expect([afterEntry, entries(harness)]).toEqual([[3], [2]]);
  });

  it('is not entered by a request that was cancelled before it arrived', () => {
    const { harness } = entered();
    harness.ask(cancel([1, 4], 3));

    const late = harness.ask(acquireFor('ann', [1, 3], exclusive('a'), true, true));

    expect([late, entries(harness)]).toEqual([{ kind: 'cancelled' }, [2]]);
  });

  it.each([
    ['the same owner in another session', 'ann', 2, true],
    ['another owner in the same session', 'bob', 1, true],
    ['its owner without the re-entry flag', 'ann', 1, false],
  ])('is not entered by %s', (_who, owner, session, reenters) => {
    const { harness } = entered();

    const answer = harness.ask(acquireFor(owner, [session, 9], exclusive('a'), true, reenters));

    expect(answer.kind).toBe(owner === 'ann' ? 'deadlock' : 'queued');
    expect(entries(harness)).toEqual([2]);
  });

  it('ends with its session, however often it was entered', () => {
    const { harness, token } = entered();
    harness.ask(acquire([2, 1], 'a'));

    const events = harness.apply({ kind: 'close', session: 1 });

    expect(events.filter((event) => event.kind === 'lost')).toEqual([{ kind: 'lost', name: 'a', session: 1, token }]);
    expect(harness.table.views.inspect('a')?.holders).toMatchObject([{ session: 2 }]);
  });
});
