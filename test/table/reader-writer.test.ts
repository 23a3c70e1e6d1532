import { describe, expect, it } from 'vitest';
import {
  acquire,
  acquireAll,
  cancel,
  downgrade,
  harnessWith,
  read,
  readUpgradeable,
  release,
  type TableHarness,
  tokenOf,
  upgrade,
  write,
} from './table-harness.ts';

const holders = (harness: TableHarness): readonly string[] =>
  harness.table.views.inspect('x')?.holders.map(({ session, mode }) => `${mode}${session}`) ?? [];

const queue = (harness: TableHarness): readonly string[] =>
  harness.table.views.inspect('x')?.queue.map(({ session, mode }) => `${mode}${session}`) ?? [];

describe('a reader-writer lock', () => {
  it('is granted to all consecutive readers behind a writer, up to the next writer', () => {
    const harness = harnessWith(6);
    const token = tokenOf(harness.ask(acquireAll([1, 1], write('x'))));
    const requests = [read('x'), readUpgradeable('x'), read('x'), write('x'), read('x')];
    for (const [at, request] of requests.entries()) harness.ask(acquireAll([2 + at, 1], request));

    harness.ask(release([1, 2], 'x', token));

    expect(holders(harness)).toEqual(['R2', 'U3', 'R4']);
    expect(queue(harness)).toEqual(['W5', 'R6']);
  });

  it('is granted to the readers behind a writer that leaves the queue', () => {
    const harness = harnessWith(3);
    harness.ask(acquireAll([1, 1], read('x')));
    harness.ask(acquireAll([2, 1], write('x')));
    harness.ask(acquireAll([3, 1], read('x')));

    harness.ask(cancel([2, 2], 1));

    expect([holders(harness), queue(harness)]).toEqual([['R1', 'R3'], []]);
  });

  it('is granted to the readers behind a writer whose session ends', () => {
    const harness = harnessWith(3);
    harness.ask(acquireAll([1, 1], read('x')));
    harness.ask(acquireAll([2, 1], write('x')));
    harness.ask(acquireAll([3, 1], read('x')));

    harness.apply({ kind: 'close', session: 2 });

    expect(holders(harness)).toEqual(['R1', 'R3']);
  });

  it('refuses a request for another kind of lock, and nothing changes', () => {
    const harness = harnessWith(2);
    harness.ask(acquireAll([1, 1], read('x')));
    const before = JSON.stringify(harness.table.views.inspect('x'));

    const answer = harness.ask(acquire([2, 1], 'x'));

    expect(answer).toEqual({ kind: 'kind-mismatch', name: 'x', is: 'reader-writer' });
    expect(JSON.stringify(harness.table.views.inspect('x'))).toBe(before);
  });
});

describe('an upgrade', () => {
  const setUp = () => {
    const harness = harnessWith(3);
    const reader = tokenOf(harness.ask(acquireAll([1, 1], read('x'))));
    const token = tokenOf(harness.ask(acquireAll([2, 1], readUpgradeable('x'))));
    harness.ask(acquireAll([3, 1], write('x')));
    return { harness, reader, token };
  };

  it('waits at the head of the queue, and gets a new token', () => {
    const { harness, reader, token } = setUp();

    const answer = harness.ask(upgrade([2, 2], { name: 'x', token }));
    const waiting = queue(harness);
    harness.ask(release([1, 2], 'x', reader));

    expect(answer).toEqual({ kind: 'queued' });
    expect(waiting).toEqual(['W2', 'W3']);
    expect(holders(harness)).toEqual(['W2']);
    expect(harness.table.views.inspect('x')?.holders[0]?.token).toBeGreaterThan(token);
    expect(harness.ask(release([2, 3], 'x', token))).toEqual({ kind: 'not-held' });
  });

  it('keeps its queue position across a restart', () => {
    const { harness, token } = setUp();
    harness.ask(upgrade([2, 2], { name: 'x', token }));

    harness.restart();

    expect(queue(harness)).toEqual(['W2', 'W3']);
  });

  it('that is retried gets the same answer, and is not executed again', () => {
    const { harness, reader, token } = setUp();
    harness.ask(upgrade([2, 2], { name: 'x', token }));
    harness.ask(release([1, 2], 'x', reader));
    const first = harness.ask(upgrade([2, 2], { name: 'x', token }));

    const again = harness.ask(upgrade([2, 2], { name: 'x', token }));

    expect(again).toEqual(first);
    expect(holders(harness)).toEqual(['W2']);
  });

  it('keeps the upgradeable read when it is cancelled', () => {
    const { harness, token } = setUp();
    harness.ask(upgrade([2, 2], { name: 'x', token }));

    harness.ask(cancel([2, 3], 2));

    expect([holders(harness), queue(harness)]).toEqual([['R1', 'U2'], ['W3']]);
    expect(harness.table.views.inspect('x')?.holders[1]?.token).toBe(token);
  });

  it('is cancelled when the hold is released, and the writer behind it is next', () => {
    const { harness, reader, token } = setUp();
    harness.ask(upgrade([2, 2], { name: 'x', token }));

    const events = harness.apply(release([2, 3], 'x', token));
    harness.ask(release([1, 2], 'x', reader));

    expect(events).toContainEqual({ kind: 'answered', session: 2, sequence: 2, answer: { kind: 'cancelled' } });
    expect([holders(harness), queue(harness)]).toEqual([['W3'], []]);
  });

  it.each([
    ['a read', read('x')],
    ['a write', write('x')],
  ])('of %s is refused', (_name, request) => {
    const harness = harnessWith(1);
    const token = tokenOf(harness.ask(acquireAll([1, 1], request)));

    expect(harness.ask(upgrade([1, 2], { name: 'x', token }))).toEqual({ kind: 'wrong-mode', mode: request.mode });
  });

  it('of a hold of another session is refused', () => {
    const { harness, token } = setUp();

    expect(harness.ask(upgrade([3, 2], { name: 'x', token }))).toEqual({ kind: 'not-held' });
  });

  it('is forgotten below the mark once its hold ends, and can be restored until then', () => {
    const { harness, reader, token } = setUp();
    harness.ask(upgrade([2, 2], { name: 'x', token }));
    harness.ask(acquireAll([2, 3, 2], read('y')));
    harness.ask(release([1, 2], 'x', reader));

    harness.restart();

    const [hold] = harness.table.views.inspect('x')?.holders ?? [];
    expect(harness.ask(release([2, 4, 3], 'x', hold?.token ?? 0))).toEqual({ kind: 'released' });
    harness.restart();
    expect(harness.ask(upgrade([2, 2], { name: 'x', token }))).toEqual({ kind: 'stale' });
  });
});

describe('a downgrade', () => {
  it('keeps the token and grants compatible waiters', () => {
    const harness = harnessWith(4);
    const token = tokenOf(harness.ask(acquireAll([1, 1], write('x'))));
    harness.ask(acquireAll([2, 1], read('x')));
    harness.ask(acquireAll([3, 1], readUpgradeable('x')));

    const first = harness.ask(downgrade([1, 2], { name: 'x', token }, 'U'));
    const afterFirst = holders(harness);
    harness.ask(downgrade([1, 3], { name: 'x', token }, 'R'));

    expect(first).toEqual({ kind: 'downgraded' });
    expect(afterFirst).toEqual(['U1', 'R2']);
    expect(holders(harness)).toEqual(['R1', 'R2', 'U3']);
    expect(harness.table.views.inspect('x')?.holders[0]?.token).toBe(token);
  });

  it('to a mode that is not weaker is refused', () => {
    const harness = harnessWith(1);
    const token = tokenOf(harness.ask(acquireAll([1, 1], readUpgradeable('x'))));

    expect(harness.ask(downgrade([1, 2], { name: 'x', token }, 'U'))).toEqual({ kind: 'wrong-mode', mode: 'U' });
  });
});
