import type { NameRange } from '../commands/index.ts';
import {
  type ClusterEvent,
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

/** What a client may see at the moment. */
export interface Viewer {
  /** `name`: undefined for what belongs to no single lock. */
  maySee(name: string | undefined): boolean;
  /** The names for which `maySee` is true. */
  readonly visibleNames: readonly NameRange[];
  readonly isAdmin: boolean;
}

/**
 * Answers lists, events and losses without the locks that a client may not see. A list does not even read them.
 * Only administrators see the configuration in a status. Its quotas are also for those who may see all locks.
 */
export class VisibleQueries implements Pick<Gateway, 'query'> {
  readonly #node: Pick<Gateway, 'query'>;
  readonly #viewer: Viewer;

  constructor(node: Pick<Gateway, 'query'>, viewer: Viewer) {
    this.#node = node;
    this.#viewer = viewer;
  }

  query(query: Query, done: Done): void {
    if (query.kind === 'losses' && !this.#viewer.maySee(undefined)) return this.#losses(query, done);
    if (query.kind === 'status' && !this.#viewer.isAdmin) return this.#status(query, done);
    if ((query.kind !== 'list' && query.kind !== 'events') || this.#viewer.maySee(undefined)) {
      return this.#node.query(query, done);
    }
    if (query.kind === 'list') return this.#list(query, done);
    this.#node.query(query, (outcome) =>
      done(outcome.ok ? { ...outcome, value: this.#events(outcome.value) } : outcome),
    );
  }

  #status(query: Query, done: Done): void {
    this.#node.query(query, (outcome) => {
      if (!outcome.ok) return done(outcome);
      const status = withoutConfiguration(withoutLeftovers(outcome.value));
      done({ ...outcome, value: this.#viewer.maySee(undefined) ? status : withoutQuotas(status) });
    });
  }

  /** Also checks the answer, because the permissions can change while the list waits. */
  #list(query: ListQuery, done: Done): void {
    this.#node.query({ ...query, within: this.#viewer.visibleNames }, (outcome) => {
      if (!outcome.ok || !Array.isArray(outcome.value)) return done(outcome);
      done({ ...outcome, value: outcome.value.filter(({ name }) => this.#viewer.maySee(name)) });
    });
  }

  /** Reads all that match, so that the counts leave out the hidden ones too. */
  #losses(query: Query & { readonly kind: 'losses' }, done: Done): void {
    this.#node.query({ ...query, limit: Number.MAX_SAFE_INTEGER }, (outcome) => {
      if (!outcome.ok || !hasLosses(outcome.value)) return done(outcome);
      const visible = outcome.value.losses.filter(({ name }) => this.#viewer.maySee(name));
      done({ ...outcome, value: recentLossesOf(visible, query.limit, outcome.value.since) });
    });
  }

  #events(value: unknown): unknown {
    if (!isPage(value)) return value;
    return {
      ...value,
      events: value.events.filter((event) => this.#viewer.maySee('name' in event ? event.name : undefined)),
    };
  }
}

const isPage = (value: unknown): value is EventsAnswer & { readonly events: readonly ClusterEvent[] } =>
  typeof value === 'object' && value !== null && 'events' in value;

const hasLosses = (value: unknown): value is RecentLosses =>
  typeof value === 'object' && value !== null && 'losses' in value;
