import type { LockInspection, LockList, SessionList } from '../api/queries/index.ts';
import type { NodeStatus } from '../gateway/index.ts';
import { type Clock, raceClock } from '../platform/index.ts';
import type { LockDetails, LockPage, Overview, SessionPage } from './answers.ts';
import { awaitedLocks, type LockRange } from './awaited-locks.ts';
import { ClusterRecord } from './cluster-record.ts';
import { FreshValue } from './fresh-value.ts';
import { healthOf, membersOf } from './health.ts';
import { LongWaitSearch } from './long-waits.ts';
import { holderOf, partitionsAt, type SessionTtls, waiterOf } from './parties.ts';
import { RefusedRequest } from './refusal.ts';
import { lossesAt } from './remembered-losses.ts';
import type { WatchedProvider } from './watched-provider.ts';

/** How long viewers share an answer, in milliseconds. */
const overviewAges = { usualMs: 1_000, longestMs: 1_500 };
const sessionsAges = { usualMs: 3_000, longestMs: 10_000 };

/** How long a quorum may take to confirm a lock before the node answers alone, in milliseconds. */
const quorumMsMax = 1_000;

/** How long the first answer waits for the events that are stored, in milliseconds. */
const readingMsMax = 1_000;

/** More sessions are not read again only to find the TTL of a new one. */
const rereadSessionsMax = 5_000;

const pageMax = 100;
const eventsMax = 50;

const stillReading = 'Stored events are being read, so some waits may not be shown yet.';

const local = { consistency: 'local' } as const;

type ReadSessions = SessionList & Pick<SessionPage, 'readAt'>;

/** Answers the queries of the page. */
export class Dashboard {
  readonly #provider: WatchedProvider;
  readonly #clock: Clock;
  readonly #canOperate: boolean;
  readonly #record: ClusterRecord;
  readonly #overview: FreshValue<Overview>;
  readonly #sessions: FreshValue<ReadSessions>;
  #mayInspect = false;

  constructor(provider: WatchedProvider, clock: Clock, options: { readonly canOperate: boolean }) {
    this.#provider = provider;
    this.#clock = clock;
    this.#canOperate = options.canOperate;
    this.#record = new ClusterRecord(provider, clock);
    this.#overview = new FreshValue(clock, overviewAges, () => this.#readOverview());
    this.#sessions = new FreshValue(clock, sessionsAges, () => this.#readSessions());
  }

  /** The state of the cluster. All viewers of the same second get the same one. */
  async overview(): Promise<Overview> {
    this.#record.want();
    await this.#record.whenRead(readingMsMax);
    return this.#overview.get();
  }

  /** The next answers show a change that was just made. */
  forgetAnswers(): void {
    this.#overview.expire();
    this.#sessions.expire();
  }

  /** The locks whose names begin with `prefix` and come after `after`, by name, and the losses of such locks. */
  async locks(prefix: string, after: string | undefined, which: 'all' | 'awaited' = 'all'): Promise<LockPage> {
    const status = await this.#statusWithTable();
    const range = { prefix, after, limit: pageMax + 1 };
    const [{ locks, appliedIndex }, losses] = await Promise.all([
      which === 'all' ? this.#provider.list({ ...local, ...range }) : this.#awaited(range, status),
      prefix === '' ? null : lossesAt(this.#provider, { prefix }),
    ]);
    const ttls = await this.#ttlsFor(locks);
    return {
      asOf: this.#record.status.asOf(appliedIndex),
      hasMore: locks.length > pageMax,
      remark: which === 'all' ? '' : this.#record.isReading ? stillReading : this.#record.waitsRemark,
      losses,
      locks: locks.slice(0, pageMax).map(({ name, kind, limit, holders, waiting, lockDelay }) => {
        const [first] = holders;
        const holder = first === undefined ? null : holderOf(first, limit, ttls);
        return {
          name,
          kind,
          limit,
          partitions: partitionsAt(limit),
          holder,
          holding: holders.length,
          waiting,
          lockDelay,
        };
      }),
    };
  }

  /** One lock with its queue, its losses and its newest events. */
  async lock(name: string): Promise<LockDetails> {
    this.#record.want();
    const [lock] = await Promise.all([this.#inspect(name), this.#record.whenRead(readingMsMax)]);
    const [ttls, losses] = await Promise.all([this.#ttlsFor([lock]), lossesAt(this.#provider, { name })]);
    const { kind, limit, lockDelay, holders, queue, waiting, appliedIndex } = lock;
    const events = this.#record.history.of(name, eventsMax + 1);
    return {
      name,
      kind,
      limit,
      partitions: partitionsAt(limit),
      losses,
      lockDelay,
      waiting,
      canOperate: this.#canOperate,
      asOf: this.#record.status.asOf(appliedIndex),
      holders: holders.slice(0, pageMax).map((holder) => holderOf(holder, limit, ttls)),
      holding: holders.length,
      queue: queue.slice(0, pageMax).map((waiter) => waiterOf(waiter, limit)),
      events: events.slice(0, eventsMax),
      hasMoreEvents: events.length > eventsMax,
      eventsSince: this.#record.history.since ?? null,
    };
  }

  /** Sessions whose label, node or number contains `search`. */
  async sessions(search: string): Promise<SessionPage> {
    await this.#statusWithTable();
    const { sessions, appliedIndex, readAt } = await this.#sessions.get();
    const searchText = search.toLowerCase();
    const hasText = (text: string | null): boolean => text?.toLowerCase().includes(searchText) === true;
    const matching =
      search === ''
        ? sessions
        : sessions.filter(({ session, label, node }) => hasText(label) || hasText(node) || hasText(String(session)));
    return {
      asOf: this.#record.status.asOf(appliedIndex),
      canOperate: this.#canOperate,
      sessions: matching.slice(0, pageMax),
      readAt,
      matching: matching.length,
    };
  }

  /** Call it before reading the lock table: a read would wait while no node answers, or the node is blank. */
  async #statusWithTable(): Promise<NodeStatus> {
    const status = await this.#record.status.read();
    if (status.members.length > 0) return status;
    throw new RefusedRequest(503, `node ${status.nodeId} knows no cluster, so it cannot show locks or sessions`);
  }

  async #awaited(range: LockRange, { appliedIndex }: NodeStatus): Promise<LockList> {
    this.#record.want();
    await this.#record.whenRead(readingMsMax);
    return { locks: await awaitedLocks(this.#provider, this.#record.waits, range), appliedIndex };
  }

  async #readOverview(): Promise<Overview> {
    const { members } = await this.#record.status.read();
    if (members.length > 0) await this.#checkPermission();
    const { waits, waitsRemark } = this.#record;
    const search = new LongWaitSearch(this.#provider, waits);
    const now = this.#clock.wall();
    const longWaits = members.length > 0 ? await search.find(now, (locks) => this.#ttlsFor(locks)) : [];
    // The search can take long, and the health must be that of the present.
    const status = await this.#record.status.read();
    return {
      asOf: this.#record.status.asOf(status.appliedIndex),
      isReading: this.#record.isReading,
      node: status.nodeId,
      health: healthOf(status, this.#record.status.leaderlessMs),
      waits: longWaits,
      awaited: members.length > 0 ? waits.names.length : 0,
      waitsRemark,
      contention: this.#record.contentionAt(now),
      ...this.#record.timeline,
      watchedSince: this.#record.status.startedAt,
      members: membersOf(status, this.#record.status.stored),
    };
  }

  /** Rejects if the provider may inspect nothing. It gets no events then, which would look like a quiet cluster. */
  async #checkPermission(): Promise<void> {
    if (!this.#mayInspect) await this.#provider.list({ ...local, limit: 1 });
    this.#mayInspect = true;
  }

  /** Those that wait most come first, then those that hold most. */
  async #readSessions(): Promise<ReadSessions> {
    const list = await this.#provider.sessions(local);
    for (const session of list.sessions) this.#record.sessions.add(session);
    const sessions = list.sessions.toSorted(
      (a, b) => b.waiters - a.waiters || b.holds - a.holds || a.session - b.session,
    );
    return { ...list, sessions, readAt: Math.round(this.#clock.wall()) };
  }

  /**
   * Finds the TTLs of the sessions that hold these locks. Events tell most of them. The others are in the list of all
   * sessions, which is slow to read in a large fleet, and may be older than a session.
   */
  async #ttlsFor(locks: readonly Pick<LockInspection, 'holders'>[]): Promise<SessionTtls> {
    const known = this.#record.sessions;
    const holders = locks.flatMap((lock) => lock.holders);
    const areAllKnown = (): boolean =>
      holders.every(({ session }) => session === 0 || known.ttlMsOf(session) !== undefined);
    if (areAllKnown()) return known;
    const { sessions } = await this.#sessions.get();
    if (sessions.length > rereadSessionsMax || areAllKnown()) return known;
    this.#sessions.expire();
    await this.#sessions.get();
    return known;
  }

  /** A quorum confirms the answer if there is one. */
  async #inspect(name: string): Promise<LockInspection> {
    const { leader } = await this.#statusWithTable();
    if (leader === undefined) return this.#provider.inspect(name, local);
    const confirmed = this.#provider.inspect(name).catch(() => undefined);
    return (await raceClock(this.#clock, quorumMsMax, confirmed)) ?? this.#provider.inspect(name, local);
  }
}
