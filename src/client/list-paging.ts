import type { Query, QueryOutcome } from '../gateway/index.ts';

export type ListQuery = Query & { readonly kind: 'list' };

type Done = (outcome: QueryOutcome) => void;

/**
 * Gets a long list in pages. Each page has the requested consistency, but they are read at different times.
 * `appliedIndex` is the lowest index of all pages. If a page fails, the whole query fails.
 */
export function listAllPages(query: ListQuery, pageRows: number, ask: (page: ListQuery, done: Done) => void, done: Done): void {
  const rows: unknown[] = [];
  let appliedIndex = Number.POSITIVE_INFINITY;
  const askAfter = (after: string | undefined): void => {
    const limit = Math.min(pageRows, query.limit - rows.length);
    ask({ ...query, after, limit }, (outcome) => {
      // A value that is not a list is reported by the caller, which validates the result.
      if (!outcome.ok || !isList(outcome.value)) return done(outcome);
      const page = outcome.value;
      rows.push(...page);
      appliedIndex = Math.min(appliedIndex, outcome.appliedIndex);
      const last = nameOf(page.at(-1));
      const isComplete = page.length < limit || rows.length >= query.limit || last === undefined;
      if (isComplete) done({ ok: true, value: rows, appliedIndex });
      else askAfter(last);
    });
  };
  askAfter(query.after);
}

const isList = (value: unknown): value is readonly unknown[] => Array.isArray(value);

const nameOf = (row: unknown): string | undefined => {
  if (typeof row !== 'object' || row === null || !('name' in row)) return undefined;
  return typeof row.name === 'string' ? row.name : undefined;
};
