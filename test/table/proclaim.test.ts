import { describe, expect, it } from 'vitest';
import { parseCommand } from '../../src/commands/index.ts';
import {
  acquire,
  acquireAll,
  acquireWith,
  exclusive,
  proclaim,
  read,
  release,
  rowsOf,
  TableHarness,
  tokenOf,
} from './table-harness.ts';

const setUp = () => {
  const harness = new TableHarness();
  harness.open(1);
  harness.open(2);
  const token = tokenOf(harness.ask(acquireWith({ metadata: 'a' }, undefined, [1, 1], exclusive('x'))));
  const shown = (name = 'x') => harness.table.views.inspect(name)?.holders.map(({ metadata }) => metadata);
  return { harness, token, hold: { name: 'x', token }, shown };
};

describe('a proclamation', () => {
  it('replaces the metadata of the hold, and emits an event', () => {
    const { harness, token, hold, shown } = setUp();

    const events = harness.apply(proclaim([1, 2], hold, 'b'));

    expect(events).toEqual([
      { kind: 'proclaimed', name: 'x', session: 1, token, metadata: 'b' },
      { kind: 'answered', session: 1, sequence: 2, answer: { kind: 'proclaimed' } },
    ]);
    expect(shown()).toEqual(['b']);
  });

  it('is accepted only from the holder, with the right token and name', () => {
    const { harness, token, hold, shown } = setUp();

    const answers = [
      harness.ask(proclaim([2, 1], hold, 'b')),
      harness.ask(proclaim([1, 2], { name: 'y', token }, 'b')),
      harness.ask(proclaim([1, 3], { name: 'x', token: token + 1 }, 'b')),
    ];

    expect(answers).toEqual([{ kind: 'not-held' }, { kind: 'not-held' }, { kind: 'not-held' }]);
    expect(shown()).toEqual(['a']);
  });

  it('is refused for a released hold, and does not affect the next holder', () => {
    const { harness, token, hold, shown } = setUp();
    harness.ask(acquireWith({ metadata: 'next' }, undefined, [2, 1], exclusive('x')));
    harness.ask(release([1, 2], 'x', token));

    expect(harness.ask(proclaim([1, 3], hold, 'late'))).toEqual({ kind: 'not-held' });
    expect(shown()).toEqual(['next']);
  });

  it('is executed once, however often it is retried', () => {
    const { harness, hold, shown } = setUp();
    harness.ask(proclaim([1, 2], hold, 'b'));
    harness.ask(proclaim([1, 3], hold, 'c'));

    const again = harness.apply(proclaim([1, 2], hold, 'b'));
    const other = harness.ask(proclaim([1, 3], hold, 'd'));

    expect(again).toEqual([{ kind: 'answered', session: 1, sequence: 2, answer: { kind: 'proclaimed' } }]);
    expect(other).toEqual({ kind: 'mismatch' });
    expect(shown()).toEqual(['c']);
  });

  it('survives a checkpoint and a restart, for holds acquired with or without options', () => {
    const { harness, hold, shown } = setUp();
    const plain = tokenOf(harness.ask(acquire([2, 1], 'plain')));
    harness.checkpoint();
    harness.ask(proclaim([1, 2], hold, 'b'));
    harness.ask(proclaim([2, 2], { name: 'plain', token: plain }, 'c'));
    const before = rowsOf(harness.table);

    harness.restart();

    expect(rowsOf(harness.table)).toEqual(before);
    expect([shown(), shown('plain')]).toEqual([['b'], ['c']]);
    expect(harness.ask(release([2, 3], 'plain', plain))).toEqual({ kind: 'released' });
  });

  it('does not affect the next holder of a plain lock', () => {
    const { harness } = setUp();
    const plain = tokenOf(harness.ask(acquire([2, 1], 'plain')));
    harness.ask(proclaim([2, 2], { name: 'plain', token: plain }, 'c'));
    harness.ask(acquire([1, 2], 'plain'));

    harness.ask(release([2, 3], 'plain', plain));

    expect(harness.table.views.inspect('plain')?.holders).toMatchObject([{ session: 1, metadata: null }]);
    expect(harness.table.views.inspect('plain')?.waiting).toBe(0);
  });

  it('on one lock of a request for several does not affect the others', () => {
    const { harness, shown } = setUp();
    const request = acquireWith({ metadata: 'all' }, undefined, [2, 1], [exclusive('p'), read('q')]);
    const token = tokenOf(harness.ask(request));

    harness.ask(proclaim([2, 2], { name: 'p', token }, 'mine'));

    expect([shown('p'), shown('q')]).toEqual([['mine'], ['all']]);
  });

  it('works for a read hold too', () => {
    const { harness, shown } = setUp();
    const token = tokenOf(harness.ask(acquireAll([2, 1], read('r'))));

    expect(harness.ask(proclaim([2, 2], { name: 'r', token }, 'c'))).toEqual({ kind: 'proclaimed' });
    expect(shown('r')).toEqual(['c']);
  });
});

it.each([
  ['a value of 1,025 bytes', [30, 1, 2, 1, 'x', 1, 'm'.repeat(1_025)]],
  ['a value that is not a string', [30, 1, 2, 1, 'x', 1, 5]],
  ['a value that is not well formed', [30, 1, 2, 1, 'x', 1, '\ud800']],
  ['no value', [30, 1, 2, 1, 'x', 1]],
  ['no token', [30, 1, 2, 1, 'x', 0, 'm']],
  ['an invalid name', [30, 1, 2, 1, '$x', 1, 'm']],
  ['a mark that is not below its sequence', [30, 1, 2, 2, 'x', 1, 'm']],
])('a proclamation with %s is malformed', (_, tuple) => {
  expect(parseCommand(tuple)).toMatchObject({ kind: 'malformed' });
});
