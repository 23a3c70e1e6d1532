import { describe, expect, it } from 'vitest';
import {
  acquire,
  acquireAll,
  cancel,
  changeLimit,
  exclusive,
  harnessWith,
  permits,
  read,
  release,
  type TableHarness,
  tokenOf,
  write,
} from './table-harness.ts';

const holders = (harness: TableHarness, name: string): readonly number[] =>
  harness.table.views.inspect(name)?.holders.map(({ session }) => session) ?? [];

const queue = (harness: TableHarness, name: string): readonly number[] =>
  harness.table.views.inspect(name)?.queue.map(({ session }) => session) ?? [];

describe('a request for several locks', () => {
  it('gets one token per part, in order, from the command that grants it', () => {
    const harness = harnessWith(1);

    const events = harness.apply(acquireAll([1, 1], [exclusive('a'), permits('s', 2, 3), read('r')]));

    expect(events.map((event) => (event.kind === 'granted' ? [event.name, event.token] : event.kind))).toEqual([
      ['a', 1],
      ['s', 2],
      ['r', 3],
      'answered',
    ]);
    expect(events.at(-1)).toMatchObject({ answer: { kind: 'granted', token: 1 } });
  });

  it.each(['a', 'b', 'c'])('gets nothing while only %s has an incompatible holder', (name) => {
    const harness = harnessWith(2);
    const held = ['a', 'b', 'c'].map((each) => (each === name ? write(each) : read(each)));
    harness.ask(acquireAll([1, 1], held));

    expect(harness.ask(acquireAll([2, 1], ['a', 'b', 'c'].map(read), false))).toEqual({ kind: 'busy' });
  });

  it('enters all queues atomically, so two such requests never deadlock', () => {
    const harness = harnessWith(3);
    const [a, b] = [exclusive('a'), exclusive('b')];
    const token = tokenOf(harness.ask(acquire([1, 1], 'b')));
    harness.ask(acquireAll([2, 1], [a, b]));
    harness.ask(acquireAll([3, 1], [b, a]));

    harness.ask(release([1, 2], 'b', token));
    const first = [holders(harness, 'a'), holders(harness, 'b'), queue(harness, 'a'), queue(harness, 'b')];
    harness.apply({ kind: 'close', session: 2 });

    expect(first).toEqual([[2], [2], [3], [3]]);
    expect([holders(harness, 'a'), holders(harness, 'b')]).toEqual([[3], [3]]);
  });

  it('holds no part until it holds all, and is not overtaken meanwhile', () => {
    const harness = harnessWith(3);
    const token = tokenOf(harness.ask(acquire([1, 1], 'b')));
    harness.ask(acquireAll([2, 1], [exclusive('a'), exclusive('b')]));

    const behind = harness.ask(acquire([3, 1], 'a'));
    const meanwhile = [holders(harness, 'a'), queue(harness, 'a')];
    harness.ask(release([1, 2], 'b', token));

    expect(behind).toEqual({ kind: 'queued' });
    expect(meanwhile).toEqual([[], [2, 3]]);
    expect([holders(harness, 'a'), queue(harness, 'a')]).toEqual([[2], [3]]);
  });

  it('unblocks compatible waiters on its other locks when it is granted', () => {
    const harness = harnessWith(3);
    const token = tokenOf(harness.ask(acquire([1, 1], 'a')));
    harness.ask(acquireAll([2, 1], [exclusive('a'), read('r')]));
    harness.ask(acquireAll([3, 1], read('r')));

    harness.ask(release([1, 2], 'a', token));

    expect(holders(harness, 'r')).toEqual([2, 3]);
  });

  it('leaves all queues when it is cancelled, and unblocks the waiters behind it', () => {
    const harness = harnessWith(4);
    harness.ask(acquire([1, 1], 'a'));
    harness.ask(acquireAll([2, 1], [exclusive('a'), write('r'), exclusive('c')]));
    harness.ask(acquireAll([3, 1], read('r')));
    harness.ask(acquire([4, 1], 'c'));

    harness.ask(cancel([2, 2], 1));

    expect([queue(harness, 'a'), holders(harness, 'r'), holders(harness, 'c')]).toEqual([[], [3], [4]]);
    expect(harness.table.views.counts()).toMatchObject({ holds: 3, waiters: 0 });
  });

  it('leaves all queues when its session ends', () => {
    const harness = harnessWith(3);
    harness.ask(acquire([1, 1], 'a'));
    harness.ask(acquireAll([2, 1], [exclusive('a'), write('r')]));
    harness.ask(acquireAll([3, 1], read('r')));

    harness.apply({ kind: 'close', session: 2 });

    expect([queue(harness, 'a'), holders(harness, 'r')]).toEqual([[], [3]]);
  });

  it('keeps its queue positions across a restart, and is granted as a whole', () => {
    const harness = harnessWith(3);
    const token = tokenOf(harness.ask(acquire([1, 1], 'b')));
    harness.ask(acquireAll([2, 1], [exclusive('a'), exclusive('b')]));
    harness.ask(acquireAll([3, 1], [exclusive('b'), exclusive('a')]));

    harness.restart();
    harness.ask(release([1, 2], 'b', token));
    harness.restart();

    expect([holders(harness, 'a'), holders(harness, 'b'), queue(harness, 'a')]).toEqual([[2], [2], [3]]);
  });

  it('is refused as a whole: nothing changes for any part', () => {
    const harness = harnessWith(2, { holdsPerSessionMax: 2, locksMax: 3 });
    harness.ask(acquireAll([1, 1], permits('s', 1, 2)));
    const before = JSON.stringify(harness.table.views.list());

    const answers = [
      [exclusive('a'), exclusive('s')],
      [exclusive('a'), permits('s', 1, 3)],
      [exclusive('a'), exclusive('b'), permits('s', 1, 2)],
    ].map((parts, at) => harness.ask(acquireAll([2, at + 1], parts)));
    const tooMany = harness.ask(acquireAll([1, 2], [exclusive('a'), exclusive('b')]));

    expect([...answers, tooMany]).toEqual([
      { kind: 'kind-mismatch', name: 's', is: 'semaphore' },
      { kind: 'semaphore-limit', name: 's', limit: 2 },
      { kind: 'limit-exceeded', limit: 'holds per session', max: 2 },
      { kind: 'limit-exceeded', limit: 'holds per session', max: 2 },
    ]);
    expect(JSON.stringify(harness.table.views.list())).toBe(before);
  });

  it('is taken out of all queues when one of its semaphores becomes too small for it', () => {
    const harness = harnessWith(3);
    harness.ask(acquireAll([1, 1], permits('s', 1, 3)));
    harness.ask(acquireAll([2, 1], [exclusive('a'), permits('s', 3, 3)]));
    harness.ask(acquire([3, 1], 'a'));

    harness.ask(changeLimit([1, 2], 's', 2));

    expect([holders(harness, 'a'), queue(harness, 's')]).toEqual([[3], []]);
  });

  it('is executed once, however often it is retried', () => {
    const harness = harnessWith(1);
    const parts = [exclusive('a'), exclusive('b')];
    const first = harness.ask(acquireAll([1, 1], parts));

    const again = harness.ask(acquireAll([1, 1], parts));
    const other = harness.ask(acquireAll([1, 1], [...parts].reverse()));

    expect(again).toEqual(first);
    expect(other).toEqual({ kind: 'mismatch' });
    expect(harness.table.views.counts().tokens).toBe(2);
  });
});
