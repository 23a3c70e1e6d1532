import { describe, expect, it } from 'vitest';
import { acquire, cancel, nonceOf, release, rowsOf, TableHarness, tokenOf } from './table-harness.ts';

/** A table with sessions 1 and 2. */
function twoSessions(): TableHarness {
  const harness = new TableHarness();
  harness.open(1);
  harness.open(2);
  return harness;
}

const grantsIn = (harness: TableHarness): number => harness.events.filter(({ kind }) => kind === 'granted').length;

describe('a retry after a lost answer (S81)', () => {
  it('is given the first answer, and nothing is executed twice', () => {
    const harness = twoSessions();

    const first = harness.ask(acquire([1, 1], 'x'));
    const again = harness.ask(acquire([1, 1], 'x'));

    expect(again).toEqual(first);
    expect(grantsIn(harness)).toBe(1);
  });

  it('is executed again under a new sequence: deduplication is by sequence', () => {
    const harness = twoSessions();

    harness.ask(acquire([1, 1], 'x'));
    const again = harness.ask(acquire([1, 2], 'x'));

    expect(again).toEqual({ kind: 'queued' });
  });

  it('is given the first answer after a restart and after a snapshot', () => {
    const harness = twoSessions();
    const first = harness.ask(acquire([1, 1], 'x'));

    harness.restart();
    const afterRestart = harness.ask(acquire([1, 1], 'x'));
    harness.restart(rowsOf(harness.table));
    const afterSnapshot = harness.ask(acquire([1, 1], 'x'));

    expect([afterRestart, afterSnapshot]).toEqual([first, first]);
  });

  it('is answered with session-expired after an expiry, and is not executed', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 1], 'x'));

    harness.apply({ kind: 'expire', session: 1, version: 2 });
    const again = harness.ask(acquire([1, 1], 'x'));

    expect(again).toEqual({ kind: 'session-expired' });
    expect(harness.table.views.inspect('x')).toBeUndefined();
  });

  it('of a queued request returns its current state', () => {
    const harness = twoSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));

    const before = harness.ask(acquire([2, 1], 'x'));
    const waiting = harness.ask(acquire([2, 1], 'x'));
    harness.ask(release([1, 2], 'x', token));
    const granted = harness.ask(acquire([2, 1], 'x'));

    expect([before, waiting]).toEqual([{ kind: 'queued' }, { kind: 'queued' }]);
    expect(granted).toEqual({ kind: 'granted', token: 2, grantedAt: expect.any(Number) });
    expect(harness.table.views.inspect('x')?.waiting).toBe(0);
  });

  it('with other arguments is neither executed nor given the first answer', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 1], 'x'));

    const answers = [
      harness.ask(acquire([1, 1], 'y')),
      harness.ask(acquire([1, 1], 'x', false)),
      harness.ask(release([1, 1], 'x', 1)),
    ];

    expect(answers).toEqual(Array(3).fill({ kind: 'mismatch' }));
    expect(harness.table.views.counts()).toMatchObject({ locks: 1, holds: 1 });
  });

  it('is a separate request if another session used the same sequence', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 1], 'x'));

    expect(harness.ask(acquire([2, 1], 'x'))).toEqual({ kind: 'queued' });
  });
});

describe('the mark', () => {
  it('discards the answers up to it, and no request up to it is executed', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 1], 'x'));
    harness.ask(release([1, 2, 1], 'x', 1));

    const late = harness.ask(acquire([1, 1], 'x'));

    expect(late).toEqual({ kind: 'stale' });
    expect(harness.table.views.counts().locks).toBe(0);
  });

  it('of zero lets a late request execute: only the mark prevents that', () => {
    const harness = twoSessions();
    harness.ask(release([1, 2, 0], 'x', 1));

    expect(harness.ask(acquire([1, 1], 'x')).kind).toBe('granted');
  });

  it('never decreases', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 5, 4], 'x'));
    harness.ask(acquire([1, 6, 0], 'y'));

    expect(harness.ask(acquire([1, 3], 'z'))).toEqual({ kind: 'stale' });
    expect(harness.table.views.session(1)?.mark).toBe(4);
  });

  it('may pass a waiting request, which can still be retried and granted', () => {
    const harness = twoSessions();
    const first = tokenOf(harness.ask(acquire([1, 1], 'x')));
    harness.ask(acquire([2, 1], 'x'));
    for (let sequence = 2; sequence < 100; sequence += 1) harness.ask(acquire([2, sequence, sequence - 1], 'x', false));

    const waiting = harness.ask(acquire([2, 1], 'x'));
    harness.ask(release([1, 2, 1], 'x', first));
    const granted = harness.ask(acquire([2, 1], 'x'));
    harness.ask(release([2, 100, 99], 'x', tokenOf(granted)));
    const released = harness.ask(acquire([2, 1], 'x'));

    expect([waiting.kind, granted.kind, released.kind]).toEqual(['queued', 'granted', 'stale']);
    expect(rowsOf(harness.table).filter(({ key }) => key.startsWith('x'))).toHaveLength(2);
  });

  it('may jump far ahead without iterating over the gap', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 1], 'x'));

    const answer = harness.ask(acquire([1, Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER - 1], 'y'));

    expect(answer.kind).toBe('granted');
    expect(harness.table.views.answerOf(1, 1)).toEqual({ kind: 'stale' });
  });
});

describe('a cancel (S89)', () => {
  it('removes a waiter, and the next one moves up', () => {
    const harness = twoSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));
    harness.ask(acquire([2, 1], 'x'));
    harness.ask(acquire([1, 2], 'x'));

    const answer = harness.ask(cancel([2, 2], 1));
    harness.ask(release([1, 3], 'x', token));

    expect(answer).toEqual({ kind: 'cancelled' });
    expect(harness.table.views.answerOf(2, 1)).toEqual({ kind: 'cancelled' });
    expect(harness.table.views.inspect('x')?.holders).toMatchObject([{ session: 1, token: 2 }]);
  });

  it('answers the cancelled request first, then itself', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 1], 'x'));
    harness.ask(acquire([2, 1], 'x'));

    const events = harness.apply(cancel([2, 2], 1));

    expect(events).toEqual([
      { kind: 'answered', session: 2, sequence: 1, answer: { kind: 'cancelled' } },
      { kind: 'answered', session: 2, sequence: 2, answer: { kind: 'cancelled' } },
    ]);
  });

  it('that arrives after the grant answers already-granted, and the hold can be released', () => {
    const harness = twoSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));

    const answer = harness.ask(cancel([1, 2], 1));
    const releases = [harness.ask(release([1, 3], 'x', token)), harness.ask(release([1, 4], 'x', token))];

    expect(answer).toEqual({ kind: 'already-granted', token });
    expect(releases).toEqual([{ kind: 'released' }, { kind: 'not-held' }]);
    expect(harness.ask(cancel([1, 5], 1))).toEqual(answer);
  });

  it('that overtakes its acquire keeps it from ever being executed', () => {
    const harness = twoSessions();

    const answer = harness.ask(cancel([1, 2], 1));
    const late = harness.ask(acquire([1, 1], 'x'));

    expect([answer, late]).toEqual([{ kind: 'cancelled' }, { kind: 'cancelled' }]);
    expect(harness.table.views.inspect('x')).toBeUndefined();
  });

  it('that overtakes its acquire still prevents it after a restart', () => {
    const harness = twoSessions();
    harness.ask(cancel([1, 2], 1));

    harness.restart();

    expect(harness.ask(acquire([1, 1], 'x'))).toEqual({ kind: 'cancelled' });
  });

  it('that never arrives does not prevent the acquire', () => {
    const harness = twoSessions();

    expect(harness.ask(acquire([1, 1], 'x')).kind).toBe('granted');
  });

  it('is stale below the mark, succeeds for a refused acquire, and is a mismatch for other requests', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 1], 'x'));
    harness.ask(acquire([2, 1], 'x', false));
    harness.ask(release([2, 2], 'x', 1));

    const answers = [
      harness.ask(cancel([1, 2, 1], 1)),
      harness.ask(cancel([2, 3], 1)),
      harness.ask(cancel([2, 4], 2)),
      harness.ask(cancel([2, 5], 4)),
    ];

    expect(answers.map(({ kind }) => kind)).toEqual(['stale', 'cancelled', 'mismatch', 'mismatch']);
  });

  it('sent twice gets the same answer', () => {
    const harness = twoSessions();
    harness.ask(acquire([1, 1], 'x'));
    harness.ask(acquire([2, 1], 'x'));

    expect(harness.ask(cancel([2, 2], 1))).toEqual(harness.ask(cancel([2, 2], 1)));
  });
});

describe('a release', () => {
  it('retried after a lost answer is executed once and gets the same answer (S90)', () => {
    const harness = twoSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));

    const answers = [harness.ask(release([1, 2], 'x', token)), harness.ask(release([1, 2], 'x', token))];

    expect(answers).toEqual([{ kind: 'released' }, { kind: 'released' }]);
    expect(harness.events.filter(({ kind }) => kind === 'released')).toHaveLength(1);
  });

  it('of an older hold has no effect on the newer one (S88)', () => {
    const harness = twoSessions();
    const older = tokenOf(harness.ask(acquire([1, 1], 'x')));
    harness.ask(release([1, 2], 'x', older));
    const newer = tokenOf(harness.ask(acquire([1, 3], 'x')));

    const again = harness.ask(release([1, 4], 'x', older));

    expect(again).toEqual({ kind: 'not-held' });
    expect(harness.table.views.inspect('x')?.holders).toMatchObject([{ token: newer }]);
  });

  it("of another session's hold, of another name, or with a guessed token is refused", () => {
    const harness = twoSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));

    const answers = [
      harness.ask(release([2, 1], 'x', token)),
      harness.ask(release([1, 2], 'y', token)),
      harness.ask(release([1, 3], 'x', token + 1)),
    ];

    expect(answers).toEqual(Array(3).fill({ kind: 'not-held' }));
    expect(harness.table.views.counts().holds).toBe(1);
  });
});

describe('a request to open a session', () => {
  it('returns the same session when repeated, and counts as session activity', () => {
    const harness = new TableHarness();

    const first = harness.open(1);
    const again = harness.open(1);

    expect(again).toBe(first);
    expect(harness.table.views.session(first)?.version).toBe(2);
  });

  it('is refused if it has the nonce of a live session and other arguments', () => {
    const harness = new TableHarness();
    harness.open(1);

    const events = harness.apply({
      kind: 'open',
      nonce: nonceOf(1),
      ttlMs: 20_000,
      home: undefined,
      label: 'client 1',
    });

    expect(events).toEqual([{ kind: 'session-refused', nonce: nonceOf(1), reason: 'mismatch' }]);
  });
});
