import { levelHold } from '../../commands/index.ts';
import { type PageLimits, type Query, type QueryOutcome, sealedCluster, wholeSession } from '../../gateway/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';
import type { Steps, Table } from '../../table/index.ts';
import { EventPolls } from '../events/event-polls.ts';
import type { NodeLimits } from '../options.ts';
import type { Applier } from '../state/applier.ts';
import { BackupPages } from '../state/backup-pages.ts';
import type { LimitClock } from '../time-limits/limit-clock.ts';
import { isExpensive, QuerySlices, type QuerySlicesDeps } from './query-slices.ts';
import type { ReadBarriers } from './read-barriers.ts';

interface QueriedReplica {
  readonly applier: Applier;
  readonly limitClock: LimitClock;
  /** Also true in a new cluster whose seal is not applied yet. */
  readonly isSealed: boolean;
}

type TableQuery = Exclude<Query, { readonly kind: 'status' | 'events' }>;

interface PendingQuery {
  readonly query: TableQuery;
  readonly done: (outcome: QueryOutcome) => void;
  /** Fails the query when its time limit has passed. */
  readonly timer: Timer;
}

/** How long to wait before a refused read is repeated: there is no leader at the moment, or it has just changed. */
const retryMs = 50;

/** The most unanswered queries. More are refused at once. */
const openMax = 10_000;

/** Answers queries about the lock table. By default a quorum first confirms that the answer will be current. */
export class Queries {
  /** Queries for events, which need no quorum. */
  readonly events: EventPolls;
  readonly #backups: BackupPages;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #slices: QuerySlices;
  /** Copying the table for a backup can take many seconds, so it has its own queue. Lists and later pages do not wait for it. */
  readonly #copySlices: QuerySlices;
  readonly #limits: NodeLimits;
  readonly #open = new Set<PendingQuery>();
  /** Unanswered queries for which no read is under way, with the time from which on they can be read. */
  #waiting: { readonly asked: PendingQuery; readonly from: number }[] = [];

  constructor(clock: Clock, timeoutMs: number, slices: QuerySlicesDeps, limits: NodeLimits) {
    this.events = new EventPolls(clock, limits.pages.events);
    this.#backups = new BackupPages(clock, limits.pages.backupBytes);
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#slices = new QuerySlices(slices);
    this.#copySlices = new QuerySlices(slices);
    this.#limits = limits;
  }

  /** How many expensive queries wait for their turn. */
  get backlog(): number {
    return this.#slices.backlog + this.#copySlices.backlog;
  }

  ask(query: TableQuery, done: (outcome: QueryOutcome) => void): void {
    if (this.#open.size >= openMax) {
      const failure = { code: 'OVERLOADED', text: `${openMax} queries are already waiting` } as const;
      return this.#clock.soon(() => done({ ok: false, failure }));
    }
    const timedOut = query.consistency === 'local' ? stillBlank : tooLate;
    const timer = this.#clock.after(this.#timeoutMs, () => this.#settle(asked, timedOut));
    const asked: PendingQuery = { query, done, timer };
    this.#open.add(asked);
    this.#waiting.push({ asked, from: this.#clock.now() });
  }

  /** Starts all queries that are due, with one read for all linearizable ones. Call it within a turn. */
  flush(now: number, reads: ReadBarriers, replica: QueriedReplica): void {
    this.#slices.advance();
    this.#copySlices.advance();
    if (this.#waiting.length > 0) this.#flushDue(now, reads, replica);
  }

  #flushDue(now: number, reads: ReadBarriers, replica: QueriedReplica): void {
    if (!this.#waiting.some(({ from }) => from <= now)) return;
    const due = this.#waiting.filter(({ asked, from }) => from <= now && this.#open.has(asked));
    this.#waiting = this.#waiting.filter(({ from }) => from > now);
    const answerInTurn = (asked: PendingQuery): void => {
      if (!isExpensive(asked.query)) return this.#answer(asked, replica);
      // The time limit is for the quorum, which has done its part.
      asked.timer.cancel();
      const slices = beginsBackup(asked.query) ? this.#copySlices : this.#slices;
      if (this.#open.has(asked)) slices.add(this.#answerInSteps(asked, replica));
    };
    const linearizable: PendingQuery[] = [];
    for (const { asked } of due) {
      if (asked.query.consistency === 'local') answerInTurn(asked);
      else linearizable.push(asked);
    }
    if (linearizable.length === 0) return;
    reads.ask(now, (outcome) => {
      if (outcome.ok) return reads.whenApplied(outcome.index, () => linearizable.forEach(answerInTurn));
      const from = this.#clock.now() + retryMs;
      for (const asked of linearizable) this.#waiting.push({ asked, from });
    });
  }

  *#answerInSteps(asked: PendingQuery, replica: QueriedReplica): Steps<void> {
    const { query } = asked;
    if (beginsBackup(query) && !replica.isSealed) {
      if (isBehind(query, replica.applier.table)) return this.#settle(asked, behind);
      yield* this.#backups.take(query.backup, replica.applier, this.#limits.factsPerStep);
    }
    while (query.kind === 'list' && !replica.isSealed) {
      // Each step asks for the table again, because a snapshot may have replaced it.
      if (replica.applier.table.views.prepareList(this.#limits.namesPerStep)) break;
      yield;
    }
    this.#answer(asked, replica);
  }

  #answer(asked: PendingQuery, replica: QueriedReplica): void {
    const { query } = asked;
    if (replica.isSealed && !isKnownWhileSealed(query)) return this.#settle(asked, sealed);
    const present = Math.round(this.#clock.wall());
    const { pages } = this.#limits;
    const value = query.kind === 'backup' ? this.#backups.read(query) : answerTo(query, replica, present, pages);
    this.#settle(asked, { ok: true, value, appliedIndex: replica.applier.head.position.index });
  }

  /** Fails all unanswered queries. */
  close(outcome: QueryOutcome & { readonly ok: false }): void {
    for (const asked of [...this.#open]) this.#settle(asked, outcome);
    this.events.close(outcome);
    this.#backups.close();
    this.#slices.close();
    this.#copySlices.close();
  }

  #settle(asked: PendingQuery, outcome: QueryOutcome): void {
    if (!this.#open.delete(asked)) return;
    asked.timer.cancel();
    asked.done(outcome);
  }
}

const beginsBackup = (query: Query): query is Query & { readonly kind: 'backup'; readonly from: 0 } =>
  query.kind === 'backup' && query.from === 0;

const tooLate: QueryOutcome = {
  ok: false,
  failure: {
    code: 'CONNECTION',
    text: 'no leader with a quorum confirmed the read in time; ask with consistency "local" for this node\'s own view',
  },
};

/** A member answers a local query in its next turn, so only a node without a lock table lets one time out. */
const stillBlank: QueryOutcome = {
  ok: false,
  failure: {
    code: 'CONNECTION',
    text: 'this node is blank, and has no locks to show until it is a member: see its status',
  },
};

/** What a restore has not brought back yet must not look as if it had never been there. */
const sealed: QueryOutcome = { ok: false, failure: sealedCluster };

/**
 * Whether this node may lag behind the beginning of its cluster. Its counters would then be those before a restore. A
 * quorum has confirmed the others.
 */
const isBehind = ({ consistency }: Query & { readonly kind: 'backup' }, { seal, hasHadSessions }: Table): boolean =>
  consistency === 'local' && seal.phase === 'none' && !hasHadSessions;

const behind: QueryOutcome = {
  ok: false,
  failure: { code: 'CONNECTION', text: 'this node does not know of any session yet, so there is nothing to back up' },
};

/** Whether the level is held is not part of a backup. */
const isKnownWhileSealed = (query: TableQuery): boolean =>
  query.kind === 'losses' ||
  query.kind === 'sessions' ||
  query.kind === 'session-page' ||
  (query.kind === 'inspect' && query.name === levelHold.name);

/** `present`: wall clock of this node, in milliseconds. */
function answerTo(
  query: Exclude<TableQuery, { readonly kind: 'backup' }>,
  { applier, limitClock }: QueriedReplica,
  present: number,
  pages: PageLimits,
): unknown {
  const { table, lossMemory } = applier;
  switch (query.kind) {
    case 'losses':
      return lossMemory.read(query, present);
    case 'inspect':
      return table.views.inspect(query.name, present, limitClock) ?? null;
    case 'list':
      return table.views.list(query, present, limitClock);
    case 'sessions':
      return table.views.sessions(present);
    case 'session-page':
      return table.views.sessionPage(query.after, pages.sessions, present);
    case 'register':
      return table.views.register(query.name) ?? null;
    case 'result':
      return table.views.result(query.name) ?? null;
    case 'verify':
      return table.views.isCurrent(query);
    case 'position':
      if (query.sequence === wholeSession) return table.views.presenceOf(query.session) === undefined ? null : true;
      return table.views.positionOf(query.session, query.sequence);
    default:
      return query satisfies never;
  }
}
