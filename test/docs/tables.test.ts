import { describe, expect, it } from 'vitest';
import { defaultTableLimits } from '../../src/commands/index.ts';
import { decodeEvents } from '../../src/queries/events.ts';
import { membersOf, textsOf } from './declarations.ts';
import { document, rowsOf, sectionOf } from './markdown.ts';

/** What stands in backticks in the first cells of a table, without arguments: `lead(leadership, stop)` is `lead`. */
const firstCells = (path: string, heading: string): readonly string[] =>
  rowsOf(sectionOf(document(path), heading))
    .filter((_, at, rows) => rows[at + 1]?.[0]?.startsWith('---') !== true)
    .flatMap(([first = '']) => [...first.matchAll(/`(\w[\w-]*)[^`]*`/g)].map((match) => match[1] ?? ''));

const sorted = (texts: readonly string[]): readonly string[] => [...texts].sort();

describe('the table', () => {
  it('of acquire options has each of them, and no other', () => {
    const told = firstCells('docs/acquire-options.md', '# Acquire options');

    expect(sorted(told)).toEqual(sorted([...membersOf('AcquireOptions'), ...membersOf('ReentrantOptions')]));
  });

  it('of election options has each of them, and no other', () => {
    const told = firstCells('docs/leader-election.md', '## `run`: lead again and again');

    expect(sorted(told)).toEqual(sorted(membersOf('RunOptions')));
  });

  it('of loss reasons has each of them, and no other', () => {
    expect(sorted(firstCells('docs/errors.md', '## Why a lock was lost'))).toEqual(sorted(textsOf('LossReason')));
  });

  it('of events has kinds that a client understands', () => {
    const told = firstCells('docs/events.md', '# Events');
    const complaintOf = (kind: string): string => {
      try {
        decodeEvents({ events: [{ kind }], next: { index: 0, place: 0 } });
        return '';
      } catch (error) {
        return String(error instanceof Error ? (error.cause ?? error) : error);
      }
    };

    expect(told.length).toBeGreaterThan(10);
    expect(told.filter((kind) => complaintOf(kind) === complaintOf('no-such-kind'))).toEqual([]);
  });

  it('of limits matches the values in the code', () => {
    const { text } = sectionOf(document('docs/configuration.md'), '## Cluster limits');
    const { holdsPerSessionMax, waitersPerSessionMax, sessionsMax, locksMax, stickyMax, registersMax } =
      defaultTableLimits;
    const numbers = [holdsPerSessionMax, waitersPerSessionMax, sessionsMax, locksMax, stickyMax, registersMax];

    for (const number of numbers) expect(text).toContain(number.toLocaleString('en-US'));
  });
});
