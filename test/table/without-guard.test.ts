import { describe, expect, it } from 'vitest';
import { commandTuple, parseCommand } from '../../src/commands/index.ts';
import { endSession, forceRelease, steal } from './operator-commands.ts';
import {
  acquire,
  acquireAll,
  cancel,
  downgrade,
  guarded,
  permits,
  readUpgradeable,
  release,
  TableHarness,
  tokenOf,
  upgrade,
} from './table-harness.ts';

/** Session 1 holds `g` with token 1, and session 2 is open. */
function held(): TableHarness {
  const harness = new TableHarness();
  harness.open(1);
  harness.open(2);
  harness.ask(acquire([1, 1], 'g'));
  return harness;
}

const guard = { name: 'g', token: 1 };

const fenced = { kind: 'fenced', highest: 0 };

describe('a guarded request', () => {
  it('is executed while the guard hold is current, whichever session has it', () => {
    const harness = held();

    expect(harness.ask(guarded(guard, acquire([2, 1], 'x')))).toMatchObject({ kind: 'granted', token: 2 });
    expect(harness.ask(guarded(guard, acquire([1, 2], 'y')))).toMatchObject({ kind: 'granted', token: 3 });
  });

  it.each([
    ['of another lock', { name: 'h', token: 1 }],
    ['of another grant', { name: 'g', token: 2 }],
  ])('is not executed under a token %s', (_name, wrong) => {
    const harness = held();
    harness.ask(acquire([2, 1], 'h'));

    expect(harness.ask(guarded(wrong, acquire([2, 2], 'x')))).toEqual(fenced);
    expect(harness.table.views.inspect('x')).toBeUndefined();
  });

  it('is not executed once the hold was released, was lost with its session, or was upgraded', () => {
    const harness = held();
    const lost = { name: 'u', token: tokenOf(harness.ask(acquireAll([2, 1], readUpgradeable('u')))) };
    harness.ask(release([1, 2], 'g', 1));
    const afterRelease = harness.ask(guarded(guard, acquire([1, 3], 'x')));
    harness.ask(upgrade([2, 2], lost));
    const afterUpgrade = harness.ask(guarded(lost, acquire([1, 4], 'x')));
    harness.apply({ kind: 'close', session: 2 });
    const afterLoss = harness.ask(guarded({ ...lost, token: lost.token + 1 }, acquire([1, 5], 'x')));

    expect([afterRelease, afterUpgrade, afterLoss]).toEqual([fenced, fenced, fenced]);
  });

  it('under a semaphore depends only on its own hold, not on higher tokens', () => {
    const harness = held();
    const low = tokenOf(harness.ask(acquireAll([1, 2], permits('s', 1, 2))));
    const high = tokenOf(harness.ask(acquireAll([2, 1], permits('s', 1, 2))));
    harness.ask(release([2, 2], 's', high));

    expect(harness.ask(guarded({ name: 's', token: high }, acquire([2, 3], 'x')))).toEqual(fenced);
    expect(harness.ask(guarded({ name: 's', token: low }, acquire([2, 4], 'x')))).toMatchObject({ kind: 'granted' });
  });

  it('queues normally, is granted even if its guard has ended meanwhile, and can be cancelled', () => {
    const harness = held();
    harness.ask(acquire([2, 1], 'x'));
    const waits = harness.ask(guarded(guard, acquire([1, 2], 'x')));
    const dropped = harness.ask(guarded(guard, acquire([1, 3], 'x')));
    const cancelled = harness.ask(cancel([1, 4], 3));
    harness.ask(release([1, 5], 'g', 1));
    harness.restart();
    const events = harness.apply(release([2, 2], 'x', 2));

    expect([waits.kind, dropped.kind, cancelled.kind]).toEqual(['queued', 'queued', 'cancelled']);
    expect(events).toContainEqual({ kind: 'granted', name: 'x', session: 1, token: 3 });
    expect(harness.ask(guarded(guard, acquire([1, 2], 'x')))).toMatchObject({ kind: 'granted', token: 3 });
  });

  it('that a cancel overtook is never executed', () => {
    const harness = held();
    harness.ask(cancel([1, 3], 2));

    expect(harness.ask(guarded(guard, acquire([1, 2], 'x')))).toEqual({ kind: 'cancelled' });
    expect(harness.table.views.inspect('x')).toBeUndefined();
  });

  it('gets the same answer on a retry and a mismatch with other arguments, also after a restart', () => {
    const harness = held();
    const request = acquire([1, 2], 'x');
    const first = harness.ask(guarded(guard, request));
    harness.ask(release([1, 3], 'g', 1));
    harness.restart();

    expect(harness.ask(guarded(guard, request))).toEqual(first);
    expect(harness.ask(guarded({ ...guard, token: 2 }, request))).toEqual({ kind: 'mismatch' });
    expect(harness.ask(guarded({ ...guard, name: 'h' }, request))).toEqual({ kind: 'mismatch' });
    expect(harness.ask(guarded(guard, acquire([1, 2], 'y')))).toEqual({ kind: 'mismatch' });
    expect(harness.ask(request)).toEqual({ kind: 'mismatch' });
  });

  it('that was fenced stays fenced on a retry', () => {
    const harness = held();
    const early = guarded({ name: 'x', token: 2 }, acquire([1, 2], 'y'));
    const first = harness.ask(early);
    harness.ask(acquire([2, 1], 'x'));

    expect([first, harness.ask(early)]).toEqual([fenced, fenced]);
  });

  it('may be an operator command, including closing a session', () => {
    const harness = held();
    harness.open(3);
    harness.ask(acquire([2, 1], 'x'));
    const stolen = harness.ask(guarded(guard, steal([1, 2], 'x')));
    const again = harness.ask(guarded(guard, steal([1, 2], 'x')));
    const closed = harness.ask(guarded(guard, endSession([1, 3], 2)));
    harness.ask(release([1, 4], 'g', 1));
    const late = [forceRelease([1, 5], 'x'), endSession([1, 6], 3)].map((order) => harness.ask(guarded(guard, order)));

    expect(stolen).toMatchObject({ kind: 'granted', token: 3 });
    expect([again, closed]).toEqual([stolen, { kind: 'session-closed' }]);
    expect(late).toEqual([fenced, fenced]);
    expect(harness.table.views.sessions().map(({ session }) => session)).toEqual([1, 3]);
    expect(harness.table.views.inspect('x')?.holders).toMatchObject([{ session: 1, token: 3 }]);
  });

  it('may wrap a session request, but not another guarded request or any other command', () => {
    const inner = downgrade([1, 2, 1], { name: 'w', token: 7 }, 'R');
    const nested = [40, 'h', 3, ...commandTuple(guarded(guard, inner))];

    expect(parseCommand(commandTuple(guarded(guard, inner)))).toEqual(guarded(guard, inner));
    expect(parseCommand(nested)).toMatchObject({ kind: 'malformed', reason: expect.stringContaining('guarded') });
    for (const command of [[3, 1], [4, 1, 0], [1, 'n', 'a'.repeat(32), 1, 'b'], [], [41, 1, 1, 0, 'k', 'v']]) {
      expect(parseCommand([40, 'g', 1, ...command])).toMatchObject({ kind: 'malformed' });
    }
    expect(parseCommand([40, 'g', 0, ...commandTuple(inner)])).toMatchObject({ kind: 'malformed' });
    expect(parseCommand([40, '', 1, ...commandTuple(inner)])).toMatchObject({ kind: 'malformed' });
  });
});
