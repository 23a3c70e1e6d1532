import {
  type ClusterEvent,
  defaultPageLimits,
  type EventsAnswer,
  type Gateway,
  type Query,
  type QueryOutcome,
  type RecentLosses,
  recentLossesOf,
  withoutConfiguration,
  withoutLeftovers,
  withoutQuotas,
} from '../gateway/index.ts';

type Done = (outcome: QueryOutcome) => void;
type ListQuery = Query & { readonly kind: 'list' };

/**
 * Answers lists, events and losses without the locks that a client may not see. It gets as many rows as it asked for, if
 * there are so many, because a shorter page means the end of the list.
 * Only administrators see the configuration in a status. Its quotas are also for those who may see all locks.
 */
export class VisibleQueries implements Pick<Gateway, 'query'> {
  readonly #node: Pick<Gateway, 'query' | 'pages'>;
  readonly #maySee: (name: string | undefined) => boolean;
  readonly #isAdmin: () => boolean;

  constructor(node: Pick<Gateway, 'query' | 'pages'>, maySee: (name: string | undefined) => boolean, isAdmin: () => boolean) {
    this.#isAdmin = isAdmin;
    this.#node = node;
    this.#maySee = maySee;
  }

  query(query: Query, done: Done): void {
    if (query.kind === 'losses' && !this.#maySee(undefined)) return this.#losses(query, done);
    if (query.kind === 'status' && !this.#isAdmin()) return this.#status(query, done);
    if ((query.kind !== 'list' && query.kind !== 'events') || this.#maySee(undefined)) {
      return this.#node.query(query, done);
    }
    if (query.kind === 'list' && query.limit === 0) return this.#one(query, done);
    if (query.kind === 'list') return this.#list(query, [], done);
    this.#node.query(query, (outcome) =>
      done(outcome.ok ? { ...outcome, value: this.#events(outcome.value) } : outcome),
    );
  }

  #status(query: Query, done: Done): void {
    this.#node.query(query, (outcome) => {
      if (!outcome.ok) return done(outcome);
      const status = withoutConfiguration(withoutLeftovers(outcome.value));
      done({ ...outcome, value: this.#maySee(undefined) ? status : withoutQuotas(status) });
    });
  }

  #one(query: ListQuery, done: Done): void {
    const isVisible = this.#maySee(query.prefix);
    this.#node.query(query, (outcome) => done(outcome.ok && !isVisible ? { ...outcome, value: [] } : outcome));
  }

  #list(query: ListQuery, found: readonly unknown[], done: Done): void {
    // Many rows may be hidden, so each step reads at least a full page.
    const limit = Math.max((this.#node.pages ?? defaultPageLimits).listRows, query.limit);
    this.#node.query({ ...query, limit }, (outcome) => {
      if (!outcome.ok || !isList(outcome.value)) return done(outcome);
      const rows = [...found, ...outcome.value.filter((row) => this.#maySee(nameOf(row)))];
      const after = nameOf(outcome.value.at(-1));
      if (rows.length >= query.limit || outcome.value.length < limit || after === undefined) {
        return done({ ...outcome, value: rows.slice(0, query.limit) });
      }
      // The first step was as current as requested. The others read the same table or a later one.
      this.#list({ ...query, after, consistency: 'local' }, rows, done);
    });
  }

  /** Reads all that match, so that the counts leave out the hidden ones too. */
  #losses(query: Query & { readonly kind: 'losses' }, done: Done): void {
    this.#node.query({ ...query, limit: Number.MAX_SAFE_INTEGER }, (outcome) => {
      if (!outcome.ok || !hasLosses(outcome.value)) return done(outcome);
      const visible = outcome.value.losses.filter(({ name }) => this.#maySee(name));
      done({ ...outcome, value: recentLossesOf(visible, query.limit, outcome.value.since) });
    });
  }

  #events(value: unknown): unknown {
    if (!isPage(value)) return value;
    return { ...value, events: value.events.filter((event) => this.#maySee('name' in event ? event.name : undefined)) };
  }
}

const isList = (value: unknown): value is readonly unknown[] => Array.isArray(value);

const isPage = (value: unknown): value is EventsAnswer & { readonly events: readonly ClusterEvent[] } =>
  typeof value === 'object' && value !== null && 'events' in value;

const hasLosses = (value: unknown): value is RecentLosses =>
  typeof value === 'object' && value !== null && 'losses' in value;

const nameOf = (row: unknown): string | undefined => {
  if (typeof row !== 'object' || row === null || !('name' in row)) return undefined;
  return typeof row.name === 'string' ? row.name : undefined;
};
