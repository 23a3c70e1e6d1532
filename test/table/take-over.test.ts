import { describe, expect, it } from 'vitest';
import { secretOf } from './choices.ts';
import { endSession, forceRelease, takeOver } from './operator-commands.ts';
import {
  acquire,
  acquireWith,
  begun,
  boundsOf,
  cancel,
  exclusive,
  nonceOf,
  overdue,
  permits,
  readUpgradeable,
  release,
  rowsOf,
  TableHarness,
  tokenOf,
  upgrade,
  withThreeSessions,
} from './table-harness.ts';

const [secret, other] = [secretOf(0), secretOf(1)];

const transferable = { secret };

const sticky = { secret, sticky: true } as const;

const holdersOf = (harness: TableHarness, name = 'x') =>
  harness.table.views.inspect(name)?.holders.map(({ session, token }) => [session, token]) ?? [];

describe('a sticky hold', () => {
  it('outlives its session as an orphaned hold', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquireWith(sticky, undefined, [1, 1], exclusive('x'))));
    harness.ask(acquire([2, 1], 'x'));

    expect(harness.apply({ kind: 'close', session: 1 })).toEqual([
      { kind: 'orphaned', name: 'x', session: 1, token },
      { kind: 'session-ended', session: 1, end: 'closed' },
    ]);
    expect(harness.table.views.inspect('x')).toMatchObject({
      holders: [{ session: 0, label: '', node: null, token, sticky: true }],
      queue: [{ session: 2, sticky: false }],
    });
    expect(harness.table.views.isCurrent({ name: 'x', token })).toBe(true);
  });

  it.each([
    ['expires', { kind: 'expire', session: 1, version: 2 } as const],
    ['is closed by an operator', endSession([3, 1], 1)],
  ])('remains when its session %s', (_how, end) => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquireWith(sticky, undefined, [1, 1], exclusive('x'))));

    harness.apply(end);

    expect(holdersOf(harness)).toEqual([[0, token]]);
  });

  it('starts no lock delay when its session expires', () => {
    const harness = withThreeSessions();
    harness.ask(acquireWith({ ...sticky, delayMs: 1_000 }, undefined, [1, 1], exclusive('x')));

    harness.apply({ kind: 'expire', session: 1, version: 2 });

    expect(harness.table.views.inspect('x')?.lockDelay).toBeNull();
  });

  it('ends by a release or a forced release', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquireWith(sticky, undefined, [1, 1], exclusive('x'))));
    expect(harness.ask(release([1, 2], 'x', token))).toEqual({ kind: 'released' });
    const again = tokenOf(harness.ask(acquireWith(sticky, undefined, [1, 3], exclusive('x'))));
    harness.apply({ kind: 'close', session: 1 });

    expect(harness.apply(forceRelease([2, 1], 'x'))[0]).toMatchObject({ kind: 'lost', session: 0, token: again });
    expect(harness.table.views.inspect('x')).toBeUndefined();
  });

  it('ends at its maximum hold time, even without a session', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquireWith({ ...sticky, holdMsMax: 2_000 }, undefined, [1, 1], exclusive('x'))));
    harness.ask(begun([1, 2], { name: 'x', token }));
    harness.apply({ kind: 'close', session: 1 });

    expect(harness.apply(overdue('x', token))).toEqual([
      { kind: 'lost', name: 'x', session: 0, token, reason: 'overdue' },
    ]);
  });

  it('counts against a cluster-wide limit, as does a waiter for one', () => {
    const harness = new TableHarness({ stickyMax: 2 });
    for (const number of [1, 2]) harness.open(number);
    harness.ask(acquireWith(sticky, undefined, [1, 1], exclusive('x')));
    harness.ask(acquireWith(sticky, undefined, [2, 1], exclusive('x')));
    const full = { kind: 'limit-exceeded', limit: 'sticky holds', max: 2 };

    expect(harness.ask(acquireWith(sticky, undefined, [1, 2], exclusive('y')))).toEqual(full);
    harness.ask(cancel([2, 2], 1));
    harness.restart();
    expect(harness.ask(acquireWith(sticky, undefined, [1, 3], permits('s', 1, 2)))).toMatchObject({ kind: 'granted' });
    expect(harness.ask(acquireWith(sticky, undefined, [2, 3], permits('s', 1, 2)))).toEqual(full);
  });
});

describe('a take-over', () => {
  it('moves a hold to another session atomically, under a new token, ahead of all waiters', () => {
    const harness = withThreeSessions();
    const had = tokenOf(
      harness.ask(acquireWith({ ...transferable, metadata: 'job 7' }, 'ann', [1, 1], exclusive('x'))),
    );
    harness.ask(acquire([3, 1], 'x'));
    const by = { session: 2, actor: 'client 2', reason: '' };
    const terms = { mode: 'X', permits: 1, owner: 'ann', options: { ...transferable, metadata: 'job 7' } };

    const events = harness.apply(takeOver([2, 1], { name: 'x', secret }));

    expect(events).toEqual([
      { kind: 'lost', name: 'x', session: 1, token: had, reason: 'handed-over', by },
      { kind: 'granted', name: 'x', session: 2, token: had + 1 },
      expect.objectContaining({
        session: 2,
        answer: expect.objectContaining({ kind: 'granted', token: had + 1, terms }),
      }),
    ]);
    expect(holdersOf(harness)).toEqual([[2, had + 1]]);
    expect(harness.table.views.inspect('x')?.queue).toHaveLength(1);
  });

  it('is reported to the former holder until it releases', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquireWith(transferable, undefined, [1, 1], exclusive('x'))));
    harness.ask(takeOver([2, 1], { name: 'x', secret }));
    harness.restart();

    expect(harness.table.views.takenFrom(1)).toMatchObject([{ name: 'x', token, isHandedOver: true }]);
    expect(harness.ask(release([1, 2], 'x', token))).toEqual({ kind: 'not-held' });
    expect(harness.table.views.takenFrom(1)).toEqual([]);
    expect(holdersOf(harness)).toHaveLength(1);
  });

  it.each([
    ['another secret', { name: 'x', secret: other }],
    ['another name', { name: 'y', secret }],
    ['another token', { name: 'x', secret, token: 99 }],
  ])('with %s changes nothing', (_with, ticket) => {
    const harness = withThreeSessions();
    harness.ask(acquireWith(transferable, undefined, [1, 1], exclusive('x')));
    const before = rowsOf(harness.table).filter(({ key }) => /^[tuw]/.test(key));

    expect(harness.ask(takeOver([2, 1], ticket))).toEqual({ kind: 'not-held' });
    expect(rowsOf(harness.table).filter(({ key }) => /^[tuw]/.test(key))).toEqual(before);
  });

  it('with a token succeeds once, and with only the secret every time', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquireWith(transferable, undefined, [1, 1], exclusive('x'))));

    expect(harness.ask(takeOver([2, 1], { name: 'x', secret, token }))).toMatchObject({ kind: 'granted' });
    expect(harness.ask(takeOver([3, 1], { name: 'x', secret, token }))).toEqual({ kind: 'not-held' });
    expect(harness.ask(takeOver([3, 2], { name: 'x', secret }))).toMatchObject({ kind: 'granted' });
    expect(harness.ask(takeOver([3, 3], { name: 'x', secret }))).toMatchObject({ kind: 'granted' });
    expect(holdersOf(harness)).toEqual([[3, token + 3]]);
  });

  it('is refused for a hold without a secret, or one that was released', () => {
    const harness = withThreeSessions();
    harness.ask(acquire([1, 1], 'x'));
    expect(harness.ask(takeOver([2, 1], { name: 'x', secret }))).toEqual({ kind: 'not-held' });
    const token = tokenOf(harness.ask(acquireWith(transferable, undefined, [1, 2], exclusive('y'))));
    harness.ask(release([1, 3], 'y', token));
    expect(harness.ask(takeOver([2, 2], { name: 'y', secret }))).toEqual({ kind: 'not-held' });
  });

  it('ends the pending upgrade of the former holder, and grants the waiter behind it', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquireWith(transferable, undefined, [1, 1], readUpgradeable('r'))));
    const reader = { name: 'r', mode: 'R', permits: 1, limit: 0 } as const;
    harness.ask(acquireWith({ metadata: '' }, undefined, [3, 1], reader));
    harness.ask(upgrade([1, 2], { name: 'r', token }));
    harness.ask(acquireWith({ metadata: '' }, undefined, [3, 2], reader));

    const events = harness.apply(takeOver([2, 1], { name: 'r', secret }));

    expect(events).toContainEqual({ kind: 'answered', session: 1, sequence: 2, answer: { kind: 'not-held' } });
    expect(holdersOf(harness, 'r').map(([session]) => session)).toEqual([3, 2, 3]);
  });

  it('resets the maximum hold time, and ignores the expiry of the former hold', () => {
    const harness = withThreeSessions();
    const bounded = { ...transferable, holdMsMax: 2_000 };
    const had = tokenOf(harness.ask(acquireWith(bounded, undefined, [1, 1], exclusive('x'))));
    harness.ask(begun([1, 2], { name: 'x', token: had }));
    const token = tokenOf(harness.ask(takeOver([2, 1], { name: 'x', secret })));

    expect(boundsOf(harness.table)).toEqual([]);
    harness.apply(overdue('x', had));
    expect(holdersOf(harness)).toEqual([[2, token]]);
    expect(harness.ask(begun([2, 2], { name: 'x', token }))).toEqual({ kind: 'begun' });
    expect(boundsOf(harness.table)).toMatchObject([{ name: 'x', token }]);
  });

  it('is refused in a session whose TTL is too long for the maximum hold time', () => {
    const harness = new TableHarness();
    harness.open(1);
    harness.apply({ kind: 'open', nonce: nonceOf(2), ttlMs: 10_001, home: undefined, label: '' });
    const token = tokenOf(
      harness.ask(acquireWith({ ...transferable, holdMsMax: 2_000 }, undefined, [1, 1], exclusive('x'))),
    );

    const full = { kind: 'limit-exceeded', limit: 'ms of session TTL under its maxHold', max: 10_000 };
    expect(harness.ask(takeOver([2, 1], { name: 'x', secret }))).toEqual(full);
    expect(holdersOf(harness)).toEqual([[1, token]]);
  });

  it('is refused if a later take-over of the same session already has the hold', () => {
    const harness = withThreeSessions();
    harness.ask(acquireWith(transferable, undefined, [1, 1], exclusive('x')));
    const token = tokenOf(harness.ask(takeOver([2, 3], { name: 'x', secret })));

    expect(harness.ask(takeOver([2, 1], { name: 'x', secret }))).toEqual({ kind: 'not-held' });
    expect(harness.ask(cancel([2, 4], 1))).toEqual({ kind: 'cancelled' });
    expect(holdersOf(harness)).toEqual([[2, token]]);
  });

  it('succeeds during a lock delay, which stays in effect', () => {
    const harness = withThreeSessions();
    harness.ask(acquireWith(transferable, undefined, [1, 1], permits('s', 1, 2)));
    harness.ask(acquireWith({ delayMs: 1_000 }, undefined, [3, 1], permits('s', 1, 2)));
    harness.apply({ kind: 'expire', session: 3, version: 2 });

    expect(harness.ask(takeOver([2, 1], { name: 's', secret }))).toMatchObject({ kind: 'granted' });
    expect(harness.table.views.inspect('s')?.lockDelay).toBe(1_000);
  });

  it('resets the re-entry count to one', () => {
    const harness = withThreeSessions();
    const twice = { ...acquireWith(transferable, 'ann', [1, 1], exclusive('x')), reenters: true };
    harness.ask(twice);
    harness.ask({ ...twice, sequence: 2 });

    const token = tokenOf(harness.ask(takeOver([2, 1], { name: 'x', secret })));

    expect(harness.ask(release([2, 2], 'x', token))).toEqual({ kind: 'released' });
    expect(harness.table.views.inspect('x')).toBeUndefined();
  });

  it('obeys the hold limit of the requesting session', () => {
    const harness = new TableHarness({ holdsPerSessionMax: 1 });
    for (const number of [1, 2]) harness.open(number);
    harness.ask(acquireWith(transferable, undefined, [1, 1], exclusive('x')));
    harness.ask(acquire([2, 1], 'y'));

    const full = { kind: 'limit-exceeded', limit: 'holds per session', max: 1 };
    expect(harness.ask(takeOver([2, 2], { name: 'x', secret }))).toEqual(full);
    expect(harness.ask(takeOver([1, 2], { name: 'x', secret }))).toMatchObject({ kind: 'granted' });
  });

  it('is executed once, however often it is retried, and never after its cancel', () => {
    const harness = withThreeSessions();
    harness.ask(acquireWith(transferable, undefined, [1, 1], exclusive('x')));
    const first = harness.ask(takeOver([2, 1], { name: 'x', secret }));

    expect(harness.ask(takeOver([2, 1], { name: 'x', secret }))).toEqual(first);
    expect(harness.ask(takeOver([2, 1], { name: 'x', secret: other }))).toEqual({ kind: 'mismatch' });
    expect(harness.ask(cancel([2, 2], 1))).toEqual({ kind: 'already-granted', token: tokenOf(first) });
    harness.ask(cancel([3, 2], 1));
    expect(harness.ask(takeOver([3, 1], { name: 'x', secret }))).toEqual({ kind: 'cancelled' });
  });
});
