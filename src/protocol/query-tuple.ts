/** The formats of queries. */

import { type Codec, mapped, namedUnion, nullable, omitted, record, trailing } from '../commands/codec.ts';
import { comparedPart, type field } from '../commands/index.ts';
import type { EventPosition, Query } from '../gateway/index.ts';
import { count, flag, oneOf, shortText, text } from '../transport/codec/message-fields.ts';

type SentQuery = Exclude<Query, { readonly kind: 'losses' }>;

const name = shortText;
const consistency = oneOf(['linearizable', 'local']);
const backupIdCharsMax = 64;

/** A long text is shortened. If it were refused, its client would repeat the query until it has lost its locks. */
const compared =
  (read: field.Field<string>): field.Field<string> =>
  (value, what) =>
    comparedPart(read(value, what));

const position = mapped(
  record<{ readonly index: number | undefined; readonly place: number }>({ index: nullable(count), place: count }),
  ({ index, place }): EventPosition | undefined => (index === undefined ? undefined : { index, place }),
  (after) => ({ index: after?.index, place: after?.place ?? 0 }),
);

const sentQueries = namedUnion<SentQuery>({
  inspect: { name, consistency },
  register: { name, consistency },
  result: { name, consistency, isUrgent: trailing(flag, (isUrgent) => isUrgent) },
  verify: { name, token: count, consistency },
  list: {
    prefix: compared(text()),
    limit: count,
    after: nullable(compared(text(Number.POSITIVE_INFINITY))),
    consistency,
    within: omitted(),
    holdersMax: omitted(),
  },
  sessions: { consistency },
  'session-page': { after: count, consistency },
  events: { prefix: name, after: position, waitMs: trailing(count), pageBytes: omitted(), followsPage: omitted() },
  status: { prefersLeader: omitted() },
  backup: { backup: text(backupIdCharsMax), from: count, consistency },
  position: { session: count, sequence: count, consistency },
});

export const queryCodec: Codec<Query> = mapped(sentQueries, withTermsRead, withTermsInList);

/**
 * A `list` with the limit 0 does not use `after`. So its `holdersMax` travels there, and so do the terms of a query for losses.
 * A field or kind of their own would need a new feature level.
 */
function withTermsInList(query: Query): SentQuery {
  if (query.kind === 'list' && query.limit === 0 && query.holdersMax !== undefined)
    return { ...query, after: `holders ${query.holdersMax}` };
  if (query.kind !== 'losses') return query;
  const { prefix, isExact, withinMs, limit, consistency } = query;
  const after = `losses ${isExact ? 'name' : 'prefix'} ${limit} ${withinMs ?? 'all'}`;
  return { kind: 'list', prefix, limit: 0, after, consistency };
}

/** The inverse of `withTermsInList`. */
function withTermsRead(query: SentQuery): Query {
  if (query.kind !== 'list' || query.limit !== 0) return query;
  const { prefix, after = '', consistency } = query;
  const [, holdersMax] = /^holders (\d{1,15})$/.exec(after) ?? [];
  if (holdersMax !== undefined) return { ...query, after: undefined, holdersMax: Number(holdersMax) };
  const terms = /^losses (name|prefix) (\d{1,15}) (\d{1,15}|all)$/.exec(after);
  if (terms === null) return query;
  const [, match, limit, within] = terms;
  const withinMs = within === 'all' ? undefined : Number(within);
  return { kind: 'losses', prefix, isExact: match === 'name', withinMs, limit: Number(limit), consistency };
}
