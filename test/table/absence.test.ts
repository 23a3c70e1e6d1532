import { describe, expect, it } from 'vitest';
import { commandTuple, type MarkSessions, markedPerCommandMax, parseCommand } from '../../src/commands/index.ts';
import { nextInTurn } from '../../src/table/absence.ts';
import { OwnerIndex } from '../../src/table/owner-index.ts';
import { Lock, LockRecord, Session } from '../../src/table/records.ts';
import { forceRelease } from './operator-commands.ts';
import {
  acquire,
  acquireAll,
  acquireFor,
  acquireWith,
  cancel,
  delayOver,
  exclusive,
  harnessWith,
  incarnationOf,
  permits,
  read,
  release,
  restoreTable,
  rowsOf,
  type TableHarness,
  write,
} from './table-harness.ts';

const mark = (kind: MarkSessions['kind'], ...sessions: readonly number[]): MarkSessions => ({ kind, sessions });

const holdersOf = ({ table }: TableHarness, name = 'x') =>
  table.views.inspect(name)?.holders.map(({ session }) => session);

/** Session 1 holds `x` with token 1, and these sessions wait for it. */
function queueOf(...waiters: readonly number[]): TableHarness {
  const harness = harnessWith(5);
  for (const session of [1, ...waiters]) harness.ask(acquire([session, 1], 'x'));
  return harness;
}

/** Nobody holds `x`, and its only waiter is in the absent session 2. */
function freeWithAbsent(owner?: string): TableHarness {
  const harness = queueOf();
  harness.ask(acquireFor(owner, [2, 1], exclusive('x')));
  harness.apply(mark('absent', 2));
  harness.ask(release([1, 2], 'x', 1));
  return harness;
}

describe('a disconnected waiter', () => {
  it('is not granted, and keeps its turn until it returns', () => {
    const harness = queueOf(2, 3);
    harness.apply(mark('disconnected', 2));
    harness.ask(release([1, 2], 'x', 1));

    expect(holdersOf(harness)).toEqual([]);
    expect(harness.ask(acquire([4, 1], 'x', false)).kind).toBe('busy');
    harness.apply(mark('returned', 2));
    expect(holdersOf(harness)).toEqual([2]);
  });

  it('is passed over once it is absent, and comes first again after its return', () => {
    const harness = queueOf(2, 3, 4);
    harness.apply(mark('disconnected', 2));
    harness.ask(release([1, 2], 'x', 1));

    harness.apply(mark('absent', 2));
    expect(holdersOf(harness)).toEqual([3]);
    expect(harness.apply(mark('returned', 2))).toEqual([]);
    harness.ask(release([3, 2], 'x', 2));
    expect(holdersOf(harness)).toEqual([2]);
  });
});

describe('an absent waiter', () => {
  it('is passed by a request that does not wait, also after another report of its disconnect', () => {
    const harness = freeWithAbsent();
    harness.apply(mark('disconnected', 2));

    expect(harness.ask(acquire([3, 1], 'x', false)).kind).toBe('granted');
  });

  it('is passed by a request for several locks', () => {
    const harness = queueOf(2);
    harness.ask(acquireAll([3, 1], [exclusive('y'), exclusive('x')]));
    harness.apply(mark('absent', 2));
    harness.ask(release([1, 2], 'x', 1));

    expect([holdersOf(harness), holdersOf(harness, 'y')]).toEqual([[3], [3]]);
  });

  it('keeps its order with others that return in the same command', () => {
    const harness = queueOf(2, 3);
    harness.apply(mark('absent', 2, 3));
    harness.ask(release([1, 2], 'x', 1));
    harness.apply(mark('returned', 3, 2));

    expect(holdersOf(harness)).toEqual([2]);
  });

  it('stays ahead of a request that its process sends just before its return', () => {
    const harness = freeWithAbsent();
    harness.ask(acquire([2, 2], 'x'));
    harness.apply(mark('returned', 2));

    expect([1, 2].map((sequence) => harness.table.views.answerOf(2, sequence)?.kind)).toEqual(['granted', 'queued']);
  });

  it('can be cancelled without hiding the waiters behind it', () => {
    const harness = queueOf(2, 3, 4);
    harness.apply(mark('absent', 2));
    harness.ask(release([1, 2], 'x', 1));
    harness.ask(cancel([2, 2], 1));
    harness.ask(release([3, 2], 'x', 2));

    expect(holdersOf(harness)).toEqual([4]);
  });

  it('counts for the limit of a queue and as contention, but not at a free lock', () => {
    const harness = freeWithAbsent();
    const ask = (session: number) =>
      harness.ask(acquireWith({ queueLengthMax: 1 }, undefined, [session, 1], exclusive('x')));

    expect([ask(3).kind, ask(4).kind]).toEqual(['granted', 'queue-full']);
    expect(harness.table.views.contention(3, { name: 'x', token: 2 })).toBeDefined();
  });

  it('waits for a lock delay after its return', () => {
    const harness = freeWithAbsent();
    harness.ask(acquireWith({ delayMs: 1_000 }, undefined, [3, 1], exclusive('x')));
    harness.ask(forceRelease([4, 1], 'x', 2));

    expect(harness.apply(mark('returned', 2))).toEqual([]);
    harness.apply(delayOver('x', 2));
    expect(holdersOf(harness)).toEqual([2]);
  });

  it('can read the result of a flight that passed it, which ends with its session', () => {
    const harness = freeWithAbsent();
    harness.ask(acquire([3, 1], 'x'));
    harness.ask({ kind: 'publish', session: 3, sequence: 2, mark: 0, name: 'x', token: 2, value: '7', keepMs: 0 });
    harness.ask(release([3, 3], 'x', 2));
    harness.restart();
    const { views } = harness.table;

    expect(views.result('x')).toEqual({ value: '7', token: 2, isKept: false });
    harness.apply({ kind: 'close', session: 2 });
    expect([views.result('x'), views.inspect('x'), [...views.markedSessions()]]).toEqual([undefined, undefined, []]);
  });

  it.each([
    ['a write', write('x'), [write('x')]],
    ['a read', write('x'), [read('x')]],
    ['two permits', permits('x', 2, 2), [permits('x', 2, 2)]],
    ['two locks', exclusive('x'), [exclusive('x'), exclusive('y')]],
  ])('is granted if it asks for %s', (_, held, parts) => {
    const harness = harnessWith(2);
    harness.ask(acquireAll([1, 1], held));
    harness.ask(acquireAll([2, 1], parts));
    harness.apply(mark('absent', 2));
    harness.ask(release([1, 2], 'x', 1));

    expect(holdersOf(harness)).toEqual([2]);
  });

  it('is looked at only once, however many grants pass it', () => {
    const lock = new Lock('x', 'exclusive', 0);
    const session = new Session({ id: 1, nonce: '', ttlMs: 1_000, home: undefined, label: '', openedAt: 0 });
    lock.enqueue(new LockRecord({ lock, session, sequence: 1, mode: 'X', arrival: 1, since: 0, details: undefined }));
    session.presence = 'absent';
    nextInTurn(lock, new OwnerIndex());
    Object.defineProperty(session, 'presence', { get: () => expect.unreachable('it was looked at again') });

    expect(nextInTurn(lock, new OwnerIndex())).toBeUndefined();
  });
});

describe('an absent waiter with an owner', () => {
  it('is granted as soon as its owner gets another lock', () => {
    const harness = freeWithAbsent('ann');

    expect(holdersOf(harness)).toEqual([]);
    harness.ask(acquireFor('ann', [3, 1], exclusive('y')));
    expect(holdersOf(harness)).toEqual([2]);
  });

  it('is passed over once its owner has released its other lock', () => {
    const harness = queueOf();
    harness.ask(acquireFor('ann', [3, 1], exclusive('y')));
    harness.ask(acquireFor('ann', [2, 1], exclusive('x')));
    harness.apply(mark('absent', 2));
    harness.ask(release([3, 2], 'y', 2));
    harness.ask(release([1, 2], 'x', 1));

    expect(holdersOf(harness)).toEqual([]);
  });

  it('is not passed by its own owner', () => {
    const harness = freeWithAbsent('ann');

    expect(harness.ask(acquireFor('ann', [3, 1], exclusive('x'))).kind).toBe('deadlock');
    expect(holdersOf(harness)).toEqual([]);
  });

  it('is found in a deadlock with the owner that has passed it', () => {
    const harness = freeWithAbsent('ann');
    harness.ask(acquireFor('bob', [3, 1], exclusive('x')));
    harness.ask(acquireFor('ann', [4, 1], exclusive('y')));

    expect(harness.ask(acquireFor('bob', [3, 2], exclusive('y'))).kind).toBe('deadlock');
  });
});

describe('a free lock with only an absent waiter', () => {
  it.each(['restart', 'snapshot'])('survives a %s, and is granted at the return', (how) => {
    const harness = queueOf(2);
    harness.checkpoint();
    harness.apply(mark('absent', 2));
    harness.ask(release([1, 2], 'x', 1));
    harness.restart(how === 'snapshot' ? rowsOf(harness.table) : undefined);

    expect([...harness.table.views.markedSessions()]).toEqual([2]);
    harness.apply(mark('returned', 2));
    expect(holdersOf(harness)).toEqual([2]);
  });

  it.each([
    ['is missing', [], 'could be granted'],
    ['is unknown', ['gone', [null, null, null]], 'its presence is "gone"'],
  ])('is damage if the mark %s', (_, cells, reason) => {
    const rows = rowsOf(freeWithAbsent().table).map(({ key, value = [] }) => ({
      key,
      value: value.includes('absent') ? [...value.slice(0, 7), ...cells] : value,
    }));

    expect(() => restoreTable(rows)).toThrow(reason);
  });
});

describe('the formats of marks and hosts', () => {
  const host = { node: 'a', incarnation: incarnationOf(1), run: 3 };

  it('have these commands', () => {
    const commands = [
      mark('disconnected', 1, 2),
      mark('absent', 1),
      mark('returned', 2),
      { kind: 'hosted', session: 1, host } as const,
    ];

    expect(commands.map(commandTuple)).toEqual([
      [81, 1, 2],
      [82, 1],
      [83, 2],
      [84, 1, 'a', host.incarnation, 3],
    ]);
  });

  it.each([
    ['no session', [81]],
    ['session 0', [82, 1, 0]],
    ['too many sessions', [83, ...Array(markedPerCommandMax + 1).fill(1)]],
    ['half a host', [84, 1, 'a', null, null]],
  ])('refuse a command with %s', (_, tuple) => {
    expect(parseCommand(tuple).kind).toBe('malformed');
  });

  it('add cells only to the rows of sessions that have one of them', () => {
    const harness = harnessWith(3);
    harness.apply(mark('disconnected', 1, 2));
    harness.apply(mark('returned', 1));
    harness.apply({ kind: 'hosted', session: 3, host });
    const rows = rowsOf(harness.table).filter(({ key }) => key.startsWith('s'));

    expect(rows.map(({ value }) => value?.slice(7))).toEqual([
      [],
      ['disconnected', [null, null, null]],
      ['present', ['a', host.incarnation, 3]],
    ]);
  });
});
