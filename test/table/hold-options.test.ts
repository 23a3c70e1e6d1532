import { describe, expect, it } from 'vitest';
import {
  acquire,
  acquireAll,
  acquireWith,
  begun,
  boundsOf,
  cancel,
  exclusive,
  harnessWith,
  overdue,
  permits,
  read,
  release,
  tokenOf,
  upgrade,
  write,
} from './table-harness.ts';

describe('the maximum queue length of a request', () => {
  it('lets it wait behind fewer waiters, and otherwise refuses it without any change', () => {
    const harness = harnessWith(3);
    harness.ask(acquire([1, 1], 'x'));

    const first = harness.ask(acquireWith({ queueLengthMax: 1 }, undefined, [2, 1], exclusive('x')));
    const second = harness.ask(acquireWith({ queueLengthMax: 1 }, undefined, [3, 1], exclusive('x')));

    expect(first).toEqual({ kind: 'queued' });
    expect(second).toEqual({ kind: 'queue-full', name: 'x', max: 1 });
    expect(harness.table.views.inspect('x')?.queue.map(({ session }) => session)).toEqual([2]);
    expect(harness.table.views.counts().waiters).toBe(1);
  });

  it('of 0 never lets it wait, but a free lock is granted', () => {
    const harness = harnessWith(2);

    const free = harness.ask(acquireWith({ queueLengthMax: 0 }, undefined, [1, 1], exclusive('x')));
    const held = harness.ask(acquireWith({ queueLengthMax: 0 }, undefined, [2, 1], exclusive('x')));

    expect(free).toMatchObject({ kind: 'granted' });
    expect(held).toEqual({ kind: 'queue-full', name: 'x', max: 0 });
  });

  it('applies to each of several locks, and a refusal creates no lock', () => {
    const harness = harnessWith(3);
    harness.ask(acquire([1, 1], 'x'));
    harness.ask(acquire([2, 1], 'x'));

    const refused = harness.ask(acquireWith({ queueLengthMax: 1 }, undefined, [3, 1], [read('r'), exclusive('x')]));

    expect(refused).toEqual({ kind: 'queue-full', name: 'x', max: 1 });
    expect(harness.table.views.inspect('r')).toBeUndefined();
  });

  it('also refuses the retry of a refused request once there is room', () => {
    const harness = harnessWith(2);
    const asked = acquireWith({ queueLengthMax: 0 }, undefined, [2, 1], exclusive('x'));
    harness.ask(acquire([1, 1], 'x'));
    harness.ask(asked);
    harness.ask(release([1, 2], 'x', 1));

    expect(harness.ask(asked)).toEqual({ kind: 'queue-full', name: 'x', max: 0 });
    expect(harness.ask(acquireWith({ queueLengthMax: 1 }, undefined, [2, 1], exclusive('x')))).toEqual({
      kind: 'mismatch',
    });
    expect(harness.ask(acquireAll([2, 1], exclusive('x')))).toEqual({ kind: 'mismatch' });
  });
});

describe('a queue position', () => {
  it('is 1 at the head, decreases as earlier waiters leave, and is null for a non-waiter', () => {
    const harness = harnessWith(4);
    for (const session of [1, 2, 3, 4]) harness.ask(acquire([session, 1], 'x'));
    const places = () => [1, 2, 3, 4].map((session) => harness.table.views.positionOf(session, 1));
    expect(places()).toEqual([null, 1, 2, 3]);

    harness.ask(cancel([3, 2], 1));
    expect(places()).toEqual([null, 1, null, 2]);
    harness.ask(release([1, 2], 'x', 1));

    expect(places()).toEqual([null, null, null, 1]);
    expect(harness.table.views.positionOf(4, 2)).toBeNull();
    expect(harness.table.views.positionOf(99, 1)).toBeNull();
  });

  it('increases when an upgrade goes ahead, and is the highest position for several locks', () => {
    const harness = harnessWith(4);
    harness.ask(acquireAll([1, 1], { ...read('r'), mode: 'U' }));
    harness.ask(acquireAll([2, 1], [read('r'), permits('s', 1, 1)]));
    harness.ask(acquireAll([3, 1], write('r')));
    harness.ask(acquireAll([4, 1], permits('s', 1, 1)));
    harness.ask(acquireAll([3, 2], [write('r'), permits('s', 1, 1)]));
    expect(harness.table.views.positionOf(3, 1)).toBe(1);

    harness.ask(upgrade([1, 2], { name: 'r', token: 1 }));

    expect(harness.table.views.positionOf(1, 2)).toBe(1);
    expect(harness.table.views.positionOf(3, 1)).toBe(2);
    expect(harness.table.views.positionOf(3, 2)).toBe(3);
  });
});

describe('a hold with a maximum hold time', () => {
  const bounded = () => {
    const harness = harnessWith(2);
    const token = tokenOf(harness.ask(acquireWith({ holdMsMax: 1_000 }, undefined, [1, 1], exclusive('x'))));
    harness.ask(acquire([2, 1], 'x'));
    return { harness, token };
  };

  it('ends when the leader reports it overdue, and the next waiter is granted', () => {
    const { harness, token } = bounded();
    expect(harness.ask(begun([1, 2], { name: 'x', token }))).toEqual({ kind: 'begun' });

    const events = harness.apply(overdue('x', token));

    expect(events).toMatchObject([
      { kind: 'lost', name: 'x', session: 1, token, reason: 'overdue' },
      { kind: 'granted', name: 'x', session: 2 },
      { kind: 'answered', session: 2, answer: { kind: 'granted' } },
    ]);
    expect(harness.ask(release([1, 3], 'x', token))).toEqual({ kind: 'not-held' });
    expect(harness.table.views.sessions()).toHaveLength(2);
  });

  it.each(['new', 'stored'])('stays started after a restart, if its row was %s', (row) => {
    const { harness, token } = bounded();
    if (row === 'stored') harness.checkpoint();
    harness.ask(begun([1, 2], { name: 'x', token }));
    const before = boundsOf(harness.table);

    harness.restart();

    expect(before).toHaveLength(1);
    expect(boundsOf(harness.table)).toEqual(before);
  });

  it('ignores an overdue command before its start, or with another token or lock name', () => {
    const { harness, token } = bounded();
    expect(harness.apply(overdue('x', token))).toEqual([]);
    harness.ask(begun([1, 2], { name: 'x', token }));

    expect(harness.apply(overdue('x', token + 1))).toEqual([]);
    expect(harness.apply(overdue('y', token))).toEqual([]);
    expect(harness.table.views.inspect('x')?.holders).toHaveLength(1);
  });

  it('is the only kind of hold that can be started, and only by its own session', () => {
    const { harness, token } = bounded();
    const plain = tokenOf(harness.ask(acquire([2, 2], 'y')));

    expect(harness.ask(begun([2, 3], { name: 'x', token }))).toEqual({ kind: 'not-held' });
    expect(harness.ask(begun([2, 4], { name: 'y', token: plain }))).toEqual({ kind: 'not-held' });
    expect(harness.ask(begun([1, 2], { name: 'y', token }))).toEqual({ kind: 'not-held' });
    expect(boundsOf(harness.table)).toEqual([]);
  });

  it('keeps its maximum hold time after an upgrade, under the new token', () => {
    const harness = harnessWith(2);
    const upgradeable = { ...read('r'), mode: 'U' } as const;
    const token = tokenOf(harness.ask(acquireWith({ holdMsMax: 1_000 }, undefined, [1, 1], upgradeable)));
    harness.ask(begun([1, 2], { name: 'r', token }));
    const reader = tokenOf(harness.ask(acquireAll([2, 1], read('r'))));
    harness.ask(upgrade([1, 3], { name: 'r', token }));
    harness.ask(release([2, 2], 'r', reader));
    const [after] = boundsOf(harness.table);
    expect(after).toMatchObject({ name: 'r', token: reader + 1, holdMsMax: 1_000 });

    expect(harness.apply(overdue('r', token))).toEqual([]);
    expect(harness.apply(overdue('r', reader + 1))).toMatchObject([{ kind: 'lost', reason: 'overdue' }]);
  });
});

describe('the metadata of a hold', () => {
  it('is shown by its waiting upgrade, and stays after the upgrade', () => {
    const harness = harnessWith(2);
    const upgradeable = { ...read('r'), mode: 'U' } as const;
    const token = tokenOf(harness.ask(acquireWith({ metadata: 'job 7' }, undefined, [1, 1], upgradeable)));
    const reader = tokenOf(harness.ask(acquireAll([2, 1], read('r'))));

    harness.ask(upgrade([1, 2], { name: 'r', token }));
    const waiting = harness.table.views.inspect('r')?.queue;
    harness.ask(release([2, 2], 'r', reader));

    expect(waiting).toMatchObject([{ session: 1, metadata: 'job 7' }]);
    expect(harness.table.views.inspect('r')?.holders).toMatchObject([{ session: 1, mode: 'W', metadata: 'job 7' }]);
  });
});
