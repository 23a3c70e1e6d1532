import { describe, expect, it } from 'vitest';
import { defaultTableLimits } from '../../src/commands/index.ts';
import { endSession, forceRelease, requestRevoke, steal } from './operator-commands.ts';
import {
  acquire,
  acquireAll,
  acquireFor,
  cancel,
  exclusive,
  permits,
  read,
  readUpgradeable,
  release,
  rowsOf,
  tokenOf,
  upgrade,
  withThreeSessions,
  write,
} from './table-harness.ts';

const by = { session: 2, actor: 'ann', reason: 'it hangs' };

describe('a forced release', () => {
  it('ends the hold and grants the next in the same entry, under a higher token', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));
    harness.ask(acquire([3, 1], 'x'));

    expect(harness.apply(forceRelease([2, 1], 'x'))).toEqual([
      { kind: 'lost', name: 'x', session: 1, token, by },
      { kind: 'granted', name: 'x', session: 3, token: token + 1 },
      { kind: 'answered', session: 3, sequence: 1, answer: expect.objectContaining({ token: token + 1 }) },
      { kind: 'answered', session: 2, sequence: 1, answer: { kind: 'force-released', count: 1, tokens: [token] } },
    ]);
  });

  it('ends all holds of a shared lock, or one by its token', () => {
    const harness = withThreeSessions();
    const tokens = [1, 2, 3].map((session) => tokenOf(harness.ask(acquireAll([session, 1], permits('s', 1, 3)))));

    expect(harness.ask(forceRelease([2, 2], 's', tokens[2]))).toMatchObject({ count: 1, tokens: [tokens[2]] });
    expect(harness.ask(forceRelease([2, 3], 's'))).toMatchObject({ count: 2, tokens: tokens.slice(0, 2) });
    expect(harness.table.views.inspect('s')).toBeUndefined();
  });

  it('ends a re-entrant hold, whatever its re-entry count', () => {
    const harness = withThreeSessions();
    for (const sequence of [1, 2]) harness.ask(acquireFor('bob', [1, sequence], exclusive('x'), true, true));

    expect(harness.ask(forceRelease([2, 1], 'x'))).toMatchObject({ count: 1 });
    expect(harness.table.views.inspect('x')).toBeUndefined();
    expect(harness.ask(release([1, 3], 'x', 1))).toEqual({ kind: 'not-held' });
  });

  it('of an upgradeable read reports the loss, then fails its pending upgrade', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquireAll([1, 1], readUpgradeable('r'))));
    harness.ask(acquireAll([3, 1], read('r')));
    harness.ask(upgrade([1, 2], { name: 'r', token }));
    harness.ask(acquireAll([3, 2], read('r')));

    const events = harness.apply(forceRelease([2, 1], 'r', token));

    expect(events.slice(0, 3)).toMatchObject([
      { kind: 'lost', session: 1, token },
      { kind: 'answered', session: 1, sequence: 2, answer: { kind: 'not-held' } },
      { kind: 'granted', session: 3 },
    ]);
  });

  it('changes nothing for a free lock or an unknown token', () => {
    const harness = withThreeSessions();
    harness.ask(acquire([1, 1], 'x'));
    const before = harness.table.views.inspect('x');

    expect(harness.ask(forceRelease([2, 1], 'y'))).toEqual({ kind: 'not-held' });
    expect(harness.ask(forceRelease([2, 2], 'x', 99))).toEqual({ kind: 'not-held' });
    expect(harness.table.views.inspect('x')).toEqual(before);
  });

  it('is executed once, however often it is retried', () => {
    const harness = withThreeSessions();
    harness.ask(acquire([1, 1], 'x'));
    const first = harness.ask(forceRelease([2, 1], 'x'));
    harness.ask(acquire([1, 2], 'x'));

    expect(harness.ask(forceRelease([2, 1], 'x'))).toEqual(first);
    expect(harness.ask({ ...forceRelease([2, 1], 'x'), reason: 'another one' })).toEqual({ kind: 'mismatch' });
    expect(harness.table.views.inspect('x')?.holders).toHaveLength(1);
  });

  it('is recorded for the former holder until it releases', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));
    harness.ask(forceRelease([2, 1], 'x'));
    harness.restart();

    expect(harness.table.views.takenFrom(1)).toEqual([{ name: 'x', token, by }]);
    harness.ask(release([3, 1], 'x', token));
    expect(harness.table.views.takenFrom(1)).toHaveLength(1);
    harness.ask(release([1, 2], 'x', token));
    expect(harness.table.views.takenFrom(1)).toEqual([]);
    harness.restart();
    expect(harness.table.views.takenFrom(1)).toEqual([]);
  });

  it('is forgotten when the session of the former holder ends', () => {
    const harness = withThreeSessions();
    harness.ask(acquire([1, 1], 'x'));
    harness.ask(forceRelease([2, 1], 'x'));
    harness.apply({ kind: 'close', session: 1 });

    expect(harness.table.views.takenFrom(1)).toEqual([]);
    expect(rowsOf(harness.table).filter(({ key }) => key.startsWith('u'))).toEqual([]);
  });

  it('is recorded up to a limit per session, beyond which the oldest record is dropped', () => {
    const harness = withThreeSessions();
    for (let at = 1; at <= defaultTableLimits.lossesPerSessionMax + 1; at += 1) {
      harness.ask(acquire([1, at, at - 1], 'x'));
      harness.ask(forceRelease([2, at, at - 1], 'x'));
    }

    const taken = harness.table.views.takenFrom(1);
    expect(taken).toHaveLength(defaultTableLimits.lossesPerSessionMax);
    expect(taken[0]?.token).toBe(2);
  });
});

describe('a steal', () => {
  it('takes the lock from its holder, ahead of all waiters', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));
    harness.ask(acquire([3, 1], 'x'));

    expect(harness.apply(steal([2, 1], 'x'))).toMatchObject([
      { kind: 'lost', session: 1, token, by },
      { kind: 'granted', session: 2, token: token + 1 },
      { kind: 'answered', session: 2, answer: { kind: 'granted', token: token + 1 } },
    ]);
    expect(harness.table.views.inspect('x')?.queue.map(({ session }) => session)).toEqual([3]);
    expect(harness.ask(release([2, 2], 'x', token + 1))).toEqual({ kind: 'released' });
    expect(harness.table.views.inspect('x')?.holders.map(({ session }) => session)).toEqual([3]);
  });

  it('ends the holds of all readers, including that of its own session', () => {
    const harness = withThreeSessions();
    for (const session of [1, 2, 3]) harness.ask(acquireAll([session, 1], read('r')));

    tokenOf(harness.ask(steal([2, 2], 'r', 'W')));

    expect(harness.table.views.inspect('r')?.holders.map(({ session, mode }) => [session, mode])).toEqual([[2, 'W']]);
  });

  it('takes a free lock as an acquire does', () => {
    const harness = withThreeSessions();

    expect(harness.ask(steal([1, 1], 'x'))).toMatchObject({ kind: 'granted' });
  });

  it('is refused for a lock of another kind, and then takes nothing', () => {
    const harness = withThreeSessions();
    harness.ask(acquireAll([1, 1], write('w')));

    expect(harness.ask(steal([2, 1], 'w'))).toEqual({ kind: 'kind-mismatch', name: 'w', is: 'reader-writer' });
    expect(harness.table.views.inspect('w')?.holders).toHaveLength(1);
  });

  it('is not executed after its cancel', () => {
    const harness = withThreeSessions();
    harness.ask(acquire([1, 1], 'x'));

    expect(harness.ask(cancel([2, 2], 1))).toEqual({ kind: 'cancelled' });
    expect(harness.ask(steal([2, 1], 'x'))).toEqual({ kind: 'cancelled' });
    expect(harness.table.views.inspect('x')?.holders.map(({ session }) => session)).toEqual([1]);
  });
});

describe('closing another session', () => {
  it('ends its holds and waiters, and reports the actor', () => {
    const harness = withThreeSessions();
    const token = tokenOf(harness.ask(acquire([1, 1], 'x')));
    harness.ask(acquire([3, 1], 'x'));
    harness.ask(acquire([3, 2], 'y'));
    harness.ask(acquire([1, 2], 'y'));

    expect(harness.apply(endSession([2, 1], 1))).toMatchObject([
      { kind: 'lost', name: 'x', session: 1, token },
      { kind: 'session-ended', session: 1, end: 'closed', by },
      { kind: 'granted', name: 'x', session: 3 },
      { kind: 'answered', session: 3, sequence: 1 },
      { kind: 'answered', session: 2, answer: { kind: 'session-closed' } },
    ]);
    expect(harness.ask(acquire([1, 3], 'z'))).toEqual({ kind: 'session-expired' });
  });

  it('is executed once, and refused for an unknown session or the calling one', () => {
    const harness = withThreeSessions();

    expect(harness.ask(endSession([2, 1], 1))).toEqual({ kind: 'session-closed' });
    expect(harness.ask(endSession([2, 1], 1))).toEqual({ kind: 'session-closed' });
    expect(harness.ask(endSession([2, 2], 1))).toEqual({ kind: 'not-closed', why: 'unknown' });
    expect(harness.ask(endSession([2, 3], 2))).toEqual({ kind: 'not-closed', why: 'own' });
    expect([...harness.table.views.sessionIds()]).toEqual([2, 3]);
  });
});

describe('a revocation request', () => {
  it('is reported for all holders, or one by its token, and changes nothing', () => {
    const harness = withThreeSessions();
    const tokens = [1, 3].map((session) => tokenOf(harness.ask(acquireAll([session, 1], read('r')))));
    const before = harness.table.views.inspect('r');

    expect(harness.apply(requestRevoke([2, 1], 'r'))).toMatchObject([
      { kind: 'revoke-requested', name: 'r', session: 1, token: tokens[0], by },
      { kind: 'revoke-requested', name: 'r', session: 3, token: tokens[1], by },
      { kind: 'answered', answer: { kind: 'revoke-requested', count: 2, tokens } },
    ]);
    expect(harness.ask(requestRevoke([2, 2], 'r', tokens[1]))).toMatchObject({ count: 1, tokens: [tokens[1]] });
    expect(harness.ask(requestRevoke([2, 3], 'q'))).toEqual({ kind: 'not-held' });
    expect(harness.table.views.inspect('r')).toEqual(before);
  });
});
