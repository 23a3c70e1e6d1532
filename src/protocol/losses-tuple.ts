import type { Consistency, LossesQuery, Query } from '../gateway/index.ts';
import type { Value } from '../transport/index.ts';

type ListQuery = Query & { readonly kind: 'list' };
type Losses = LossesQuery & { readonly consistency: Consistency };

/**
 * The query for losses travels as a `list` with the limit 0, and has its terms in the place of `after`, which such a list
 * does not use. Nodes of release 0.3.0 announce the same feature level, and would end the connection at a new kind of query.
 * This one they answer with an array.
 */
export function lossesTuple({ prefix, isExact, withinMs, limit, consistency }: Losses): readonly Value[] {
  return ['list', prefix, 0, `losses ${isExact ? 'name' : 'prefix'} ${limit} ${withinMs ?? 'all'}`, consistency];
}

/** The query for losses that this list stands for, or else the list itself. */
export function lossesOrList(list: ListQuery): Query {
  const { prefix, after = '', consistency } = list;
  const terms = list.limit === 0 ? /^losses (name|prefix) (\d{1,15}) (\d{1,15}|all)$/.exec(after) : null;
  if (terms === null) return list;
  const [, match, limit, within] = terms;
  const withinMs = within === 'all' ? undefined : Number(within);
  return { kind: 'losses', prefix, isExact: match === 'name', withinMs, limit: Number(limit), consistency };
}
