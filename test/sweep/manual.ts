import { readFileSync } from 'node:fs';

/** Something that a rule would refuse, but the manual allows. A test looks for each quote in its page. */
export const exceptions = {
  outlivesSession: {
    page: 'errors.md',
    quote:
      'Only returned handles, sticky holds, leases, lock delays, kept results, and requests shared with other callers remain.',
  },
  attachedWithoutHandle: {
    page: 'locks-in-detail.md',
    quote:
      'After a timeout or abort with the outcome `applied` or `unknown`, your session may have the hold without a handle.',
  },
  failsWhenDisconnected: {
    page: 'backup.md',
    quote: 'If it is interrupted, its outcome is `unknown`.',
  },
  refusesTransfer: {
    page: 'administration.md',
    quote: 'the leader refuses the transfer',
  },
  startsLate: {
    page: 'events.md',
    quote: 'It fails with an `EventsLostError` if a session of its client ends before that',
  },
  ownsAgain: {
    page: 'partitions.md',
    quote: 'both signals abort with a `LockLostError`, and the worker joins again by itself.',
  },
} as const;

export type Exception = keyof typeof exceptions;

/** Programs and tests both run in the root of the repository. */
export const pageOf = (name: string): string => readFileSync(`docs/${name}`, 'utf8');

let outcomes: ReadonlyMap<string, readonly string[]> | undefined;

/** The outcomes that the table of codes in docs/errors.md lists for this code. Undefined if it has no row. */
export function listedOutcomes(code: string): readonly string[] | undefined {
  outcomes ??= new Map(
    [...pageOf('errors.md').matchAll(/^\| `([A-Z_]+)` \| `\w+` \| ([^|]+) \|/gm)].map(([, name = '', cell = '']) => [
      name,
      cell === 'all three' ? ['applied', 'not-applied', 'unknown'] : cell.replaceAll('`', '').split(', '),
    ]),
  );
  return outcomes.get(code);
}
