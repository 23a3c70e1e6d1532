import type { LockInspection, LockList, SessionList } from '../api/queries/index.ts';
import { isHalted } from '../diagnosis/index.ts';
import type { NodeStatus } from '../gateway/index.ts';
import { type Clock, raceClock } from '../platform/index.ts';
import type { LockDetails, LockPage, Overview, SessionPage } from './answers.ts';
import { awaitedLocks, type LockRange } from './awaited-locks.ts';
import { ClusterRecord } from './cluster-record.ts';
import { hasCode } from './error-codes.ts';
import { FreshValue } from './fresh-value.ts';
import { healthOf, membersOf, needsCheckup } from './health.ts';
import { LongWaitSearch } from './long-waits.ts';
import { holderOf, partitionsAt, type SessionTtls, waiterOf } from './parties.ts';
import { RefusedRequest } from './refusal.ts';
import { lossesAt } from './remembered-losses.ts';
import { checkupOf, startWaitOf, type WatchedProvider } from './watched-provider.ts';

/** How long viewers share an answer, in milliseconds. */
const overviewAges = { usualMs: 1_000, longestMs: 1_500 };
const sessionsAges = { usualMs: 3_000, longestMs: 10_000 };

/** How long a quorum may take to confirm a lock before the node answers alone, in milliseconds. */
const quorumMsMax = 1_000;

/** How long the first answer waits for the events that are stored, in milliseconds. */
const readingMsMax = 1_000;

/** How long the node may take for an answer from its own memory, in milliseconds. */
const answerMsMax = 2_000;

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
  #record: ClusterRecord;
  readonly #overview: FreshValue<Overview>;
  readonly #sessions: FreshValue<ReadSessions>;

  constructor(provider: WatchedProvider, clock: Clock, options: { readonly canOperate: boolean }) {
    this.#provider = provider;
    this.#clock = clock;
    this.#canOperate = options.canOperate;
    this.#record = new ClusterRecord(provider, clock);
    this.#overview = new FreshValue(clock, overviewAges, () => this.#readOverview());
    this.#sessions = new FreshValue(clock, sessionsAges, () => this.#readSessions());
  }

  /** The state of the cluster. All viewers of the same second get the same one. */
  overview(): Promise<Overview> {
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

  /** One lock with its queue, its losses and its newest events, and why `request` waits, or else the longest waiter. */
  async lock(name: string, request?: string): Promise<LockDetails> {
    const status = await this.#statusWithTable();
    const [lock] = await Promise.all([this.#inspect(name, status), this.#readEvents()]);
    const [ttls, losses, explained] = await Promise.all([
      this.#ttlsFor([lock]),
      lossesAt(this.#provider, { name }),
      this.#newSearch().explain(lock, request),
    ]);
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
      explained,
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
    if (this.#hasTable(status)) return status;
    const state = status.members.length === 0 ? 'knows no cluster' : 'does not serve';
    throw new RefusedRequest(503, `node ${status.nodeId} ${state}, so it cannot show locks or sessions`);
  }

  #hasTable(status: NodeStatus): boolean {
    return status.members.length > 0 && !isHalted(status) && startWaitOf(this.#provider) === undefined;
  }

  async #awaited(range: LockRange, { appliedIndex }: NodeStatus): Promise<LockList> {
    await this.#readEvents();
    return { locks: await awaitedLocks(this.#provider, this.#record.waits, range), appliedIndex };
  }

  async #readOverview(): Promise<Overview> {
    const hasTable = this.#hasTable(await this.#record.status.read());
    if (hasTable) await this.#readEvents();
    const record = this.#record;
    const waits = hasTable ? await this.#newSearch().find((locks) => this.#ttlsFor(locks)) : [];
    // The search can take long, and the health must be that of the present.
    const status = await record.status.read();
    const checkup = needsCheckup(status)
      ? await raceClock(this.#clock, answerMsMax, checkupOf(this.#provider, status))
      : undefined;
    const asOf = record.status.asOf(status.appliedIndex);
    return {
      asOf,
      hasTable,
      isReading: hasTable && record.isReading,
      node: status.nodeId,
      health: healthOf(status, record.status.leaderlessMs, { checkup, startWait: startWaitOf(this.#provider) }),
      waits,
      awaited: hasTable ? record.waits.size : 0,
      waitsRemark: record.waitsRemark,
      contention: record.contentionAt(asOf.now),
      ...record.timeline,
      watchedSince: record.status.startedAt,
      members: membersOf(status, record.status.stored),
    };
  }

  #newSearch(): LongWaitSearch {
    const { waits, isReading, waitsRemark } = this.#record;
    const isPartial = isReading || waitsRemark !== '';
    return new LongWaitSearch(this.#provider, { waits, isPartial, now: this.#clock.wall() });
  }

  /**
   * Resolves when the record is up to date, or soon in any case. Rejects unless the provider may inspect everything: nodes leave
   * out the events that it may not see, which would look like a quiet cluster. Rules can change at any time.
   */
  async #readEvents(): Promise<void> {
    // No rule but that for all names covers a lock of this name.
    const allowed = this.#provider.inspect('*', local).catch((error: unknown) => {
      if (hasCode(error, 'PERMISSION_DENIED')) this.#forgetEvents();
      throw error;
    });
    const answer = await raceClock(this.#clock, answerMsMax, allowed);
    if (answer === undefined) throw new RefusedRequest(503, 'the cluster does not answer');
    this.#record.want();
    await this.#record.whenRead(readingMsMax);
  }

  /** Events may have been left out without a sign. So they are read anew, once that is allowed. */
  #forgetEvents(): void {
    if (!this.#record.hasBegun) return;
    this.#record.close();
    this.#record = new ClusterRecord(this.#provider, this.#clock);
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
  async #inspect(name: string, { leader }: NodeStatus): Promise<LockInspection> {
    if (leader === undefined) return this.#provider.inspect(name, local);
    const confirmed = this.#provider.inspect(name).catch(() => undefined);
    return (await raceClock(this.#clock, quorumMsMax, confirmed)) ?? this.#provider.inspect(name, local);
  }
}
