import { describe, expect, it } from 'vitest';
import type { Part } from '../../src/commands/index.ts';
import {
  acquireAll,
  exclusive,
  permits,
  read,
  readUpgradeable,
  release,
  TableHarness,
  tokenOf,
  write,
} from './table-harness.ts';

const kinds: readonly (readonly [string, readonly Part[]])[] = [
  ['an exclusive lock', [exclusive('x')]],
  ['a read', [read('x')]],
  ['an upgradeable read', [readUpgradeable('x')]],
  ['a write', [write('x')]],
  ['permits', [permits('x', 2, 3)]],
  ['several locks', [exclusive('x'), write('y')]],
];

const twoSessions = (): TableHarness => {
  const harness = new TableHarness();
  harness.open(1);
  harness.open(2);
  return harness;
};

const listed = (harness: TableHarness): string => JSON.stringify(harness.table.views.list());

describe.each(kinds)('%s', (_kind, parts) => {
  it('is not released by another session, under another name, or with a guessed token', () => {
    const harness = twoSessions();
    const token = tokenOf(harness.ask(acquireAll([1, 1], parts)));
    const before = listed(harness);

    const answers = [
      harness.ask(release([2, 1], 'x', token)),
      harness.ask(release([1, 2], 'z', token)),
      harness.ask(release([1, 3], 'x', token + 7)),
    ];

    expect(answers).toEqual(Array(3).fill({ kind: 'not-held' }));
    expect(listed(harness)).toBe(before);
  });

  it('is not released by a late or repeated release of a former hold of the same session', () => {
    const harness = twoSessions();
    const former = tokenOf(harness.ask(acquireAll([1, 1], parts)));
    for (const [at, { name }] of parts.entries()) harness.ask(release([1, 2 + at], name, former + at));
    harness.ask(acquireAll([1, 10], parts));
    const before = listed(harness);

    harness.ask(release([1, 2], 'x', former));
    const late = harness.ask(release([1, 11], 'x', former));

    expect(late).toEqual({ kind: 'not-held' });
    expect(listed(harness)).toBe(before);
  });

  it('is not affected by the end of the session that held it before', () => {
    const harness = twoSessions();
    const former = tokenOf(harness.ask(acquireAll([1, 1], parts)));
    for (const [at, { name }] of parts.entries()) harness.ask(release([1, 2 + at], name, former + at));
    harness.ask(acquireAll([2, 1], parts));
    const before = listed(harness);

    const events = harness.apply({ kind: 'close', session: 1 });

    expect(events.map(({ kind }) => kind)).toEqual(['session-ended']);
    expect(listed(harness)).toBe(before);
  });

  it('is granted once, however often its request is retried, and freed by one release', () => {
    const harness = twoSessions();
    const first = harness.ask(acquireAll([1, 1], parts));
    const before = listed(harness);

    const again = harness.ask(acquireAll([1, 1], parts));
    const afterRetry = listed(harness);
    const token = tokenOf(first);
    for (const [at, { name }] of parts.entries()) harness.ask(release([1, 2 + at], name, token + at));

    expect(again).toEqual(first);
    expect(afterRetry).toBe(before);
    expect(harness.table.views.counts().holds).toBe(0);
  });
});
