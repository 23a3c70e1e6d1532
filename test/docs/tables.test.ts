import { describe, expect, it } from 'vitest';
import { decodeEvents } from '../../src/api/queries/events.ts';
import { defaultTableLimits } from '../../src/commands/index.ts';
import { membersOf, textsOf } from './declarations.ts';
import { document, rowsOf, sectionOf } from './markdown.ts';

/** The inline code in the first cells of a table, without arguments: `lead(leadership, stop)` is `lead`. */
const firstCells = (path: string, heading: string): readonly string[] =>
  rowsOf(sectionOf(document(path), heading))
    .filter((_, at, rows) => rows[at + 1]?.[0]?.startsWith('---') !== true)
    .flatMap(([first = '']) => [...first.matchAll(/`(\w[\w-]*)[^`]*`/g)].map((match) => match[1] ?? ''));

const sorted = (texts: readonly string[]): readonly string[] => [...texts].sort();

describe('the table', () => {
  it('of acquire options has each of them, and no other', () => {
    const documented = firstCells('docs/locks.md', '## Acquire options');

    expect(sorted(documented)).toEqual(sorted([...membersOf('AcquireOptions'), ...membersOf('ReentrantOptions')]));
  });

  it('of election options has each of them, and no other', () => {
    const documented = firstCells('docs/leader-election.md', '## Options of `run`');

    expect(sorted(documented)).toEqual(sorted(membersOf('RunOptions')));
  });

  it('of loss reasons has each of them, and no other', () => {
    const causes = rowsOf(sectionOf(document('docs/errors.md'), '## Why a lock was lost')).slice(2);
    const documented = new Set(causes.map(([, reason = '']) => reason.replaceAll('`', '')));

    expect(sorted([...documented])).toEqual(sorted(textsOf('LossReason')));
  });

  it('of events has kinds that a client understands', () => {
    const documented = firstCells('docs/events.md', '# Events');
    const errorOf = (kind: string): string => {
      try {
        decodeEvents({ events: [{ kind }], next: { index: 0, place: 0 } });
        return '';
      } catch (error) {
        return String(error instanceof Error ? (error.cause ?? error) : error);
      }
    };

    expect(documented.length).toBeGreaterThan(10);
    expect(documented.filter((kind) => errorOf(kind) === errorOf('no-such-kind'))).toEqual([]);
  });

  it('of limits has each limit of the lock table beside what it limits', () => {
    const rows = rowsOf(sectionOf(document('docs/limits.md'), '## Cluster limits'));
    const documented = rows
      .filter(([, , error]) => error === '`LIMIT_EXCEEDED`')
      .map(([limit = '', what = '']) => [what.replace(/^\[(.*?)\].*/, '$1'), Number(limit.replaceAll(',', ''))]);

    expect(Object.fromEntries(documented)).toEqual({
      sessions: defaultTableLimits.sessionsMax,
      'holds of one session': defaultTableLimits.holdsPerSessionMax,
      'waiting requests of one session': defaultTableLimits.waitersPerSessionMax,
      'stored answers of one session': defaultTableLimits.answersPerSessionMax,
      locks: defaultTableLimits.locksMax,
      'sticky holds': defaultTableLimits.stickyMax,
      leases: defaultTableLimits.leasesMax,
      registers: defaultTableLimits.registersMax,
      'bytes in the names and values of all registers': defaultTableLimits.registerBytesMax,
    });
  });
});
