import type { CoreStatus, Entry } from '../../../raft/index.ts';
import type { Presence, SessionId, TableEvent } from '../../../src/commands/index.ts';
import type { Table } from '../../../src/table/index.ts';
import type { SimulatedCluster } from '../../../src/testing/index.ts';
import type { MemoryDisk } from '../../../storage/index.ts';
import { HeartbeatObserver } from '../world/heartbeat-observer.ts';

export const absenceEvents = [
  'waiters that were disconnected',
  'waiters that were passed over',
  'waiters that returned in time',
  'waiters that returned late',
] as const;

export type AbsenceEvent = (typeof absenceEvents)[number];

export interface AbsenceReports {
  count(event: AbsenceEvent): void;
  starves(text: string): void;
  /** Given if the network is fast and loses nothing. Only then is there a limit on how long a waiter keeps its turn. */
  readonly heartbeatIntervalMs?: number | undefined;
}

interface Mark {
  presence: Presence | undefined;
  wasPassedOver: boolean;
  isWaiting: boolean;
  /** For how long it has kept its turn under one working leader. */
  keptMs: number;
  /** The rounds that have ended in this term. */
  rounds: number;
  /** The last index in any log when the present round began. */
  roundAfter: number | undefined;
}

interface History {
  last: Pick<Entry, 'index' | 'term'>;
  readonly marks: Map<SessionId, Mark>;
  /** The highest index that any log has had. */
  loggedIndex: number;
}

/** One round for earlier marks that are under way, one for the return, and one in case the core refuses its proposal. */
const roundsMax = 3;

/** The second of grace and two roll calls, plus the sweeps that begin or repeat them. */
const turnMax = { ms: 1_500, heartbeats: 4 };

/**
 * Counts what happens to disconnected waiters, and checks that no live one starves. Faults can delay a return for any time, so
 * it counts rounds: a heartbeat of the marked session is acknowledged, and then an entry that was logged later is executed.
 * It also checks the converse: under a working leader, a disconnected waiter soon loses its turn.
 */
export class AbsenceChecker {
  readonly #reports: AbsenceReports;
  /** By cluster id. */
  readonly #histories = new Map<string | undefined, History>();
  /** By node: the disk that it has opened, which a fault may have taken from its place since. */
  readonly #disks = new Map<string, MemoryDisk | undefined>();

  /** Watches the nodes that start from now on. `observerOf` must be set already, and return a new observer for each. */
  constructor(cluster: SimulatedCluster, reports: AbsenceReports) {
    const [start, observerOf] = [cluster.start.bind(cluster), cluster.observerOf];
    this.#reports = reports;
    cluster.observerOf = (nodeId) => {
      const observer = observerOf(nodeId);
      if (observer === undefined) throw new Error(`${nodeId} has no observer`);
      this.#disks.set(nodeId, cluster.disks.get(nodeId));
      const applied = observer.applied.bind(observer);
      observer.applied = (entry, events, table, losses) => {
        applied(entry, events, table, losses);
        this.#applied(this.#historyAt(nodeId), entry, events, table);
      };
      const asked = observer.asked.bind(observer);
      let askedAt = Number.NEGATIVE_INFINITY;
      observer.asked = (effects, status) => {
        asked(effects, status);
        const history = this.#historyAt(nodeId);
        history.loggedIndex = Math.max(history.loggedIndex, status.lastIndex);
        if (history.marks.size === 0 || status.role !== 'leader' || status.term !== history.last.term) return;
        const now = cluster.clock(nodeId).now();
        this.#led(history, status, { now, ms: now - askedAt });
        askedAt = now;
      };
      return observer;
    };
    cluster.start = (nodeId) => {
      const runtime = start(nodeId);
      const disconnected = runtime.disconnected.bind(runtime);
      runtime.disconnected = (session, listener) => {
        disconnected(session, listener);
        // It was back for a moment, so its second begins again.
        const mark = this.#historyAt(nodeId).marks.get(session);
        if (mark !== undefined) mark.keptMs = 0;
      };
      new HeartbeatObserver(runtime, {
        received: () => undefined,
        acknowledged: ({ session }) => this.#acknowledged(nodeId, session),
      });
      return runtime;
    };
  }

  #historyAt(nodeId: string): History {
    const clusterId = this.#disks.get(nodeId)?.image.identity?.clusterId;
    const history = this.#histories.get(clusterId) ?? { last: { index: 0, term: 0 }, marks: new Map(), loggedIndex: 0 };
    this.#histories.set(clusterId, history);
    return history;
  }

  /** A leader works if it runs and hears all members. Time in which it waits for a commit does not count. */
  #led({ marks, last }: History, status: CoreStatus, { now, ms }: { readonly now: number; readonly ms: number }): void {
    const { heartbeatIntervalMs } = this.#reports;
    if (heartbeatIntervalMs === undefined) return;
    const silences = status.progress.map(({ id, contactAt }) => (id === status.self ? 0 : now - contactAt));
    // An idle leader may leave out every second heartbeat.
    const works = Math.max(ms, ...silences) < 2.5 * heartbeatIntervalMs;
    for (const [session, mark] of marks) {
      if (!works || !mark.isWaiting || mark.presence !== 'disconnected') mark.keptMs = 0;
      else if (status.lastIndex === last.index) mark.keptMs += ms;
      if (mark.keptMs > turnMax.ms + turnMax.heartbeats * heartbeatIntervalMs)
        this.#reports.starves(
          `the disconnected session ${session} has kept its turn for ${Math.round(mark.keptMs)} ms`,
        );
    }
  }

  #acknowledged(nodeId: string, session: SessionId): void {
    const { marks, loggedIndex } = this.#historyAt(nodeId);
    const mark = marks.get(session);
    if (mark !== undefined) mark.roundAfter ??= loggedIndex;
  }

  #applied(history: History, entry: Entry, events: readonly TableEvent[], { views }: Table): void {
    const { marks, last } = history;
    if (entry.index <= last.index) return;
    history.last = entry;
    for (const session of views.markedSessions()) {
      if (marks.has(session)) continue;
      marks.set(session, {
        presence: 'disconnected',
        wasPassedOver: false,
        isWaiting: true,
        keptMs: 0,
        rounds: 0,
        roundAfter: undefined,
      });
      this.#reports.count('waiters that were disconnected');
    }
    for (const [session, mark] of marks) {
      const wasAbsent = mark.presence === 'absent';
      mark.presence = views.presenceOf(session);
      if (mark.presence === 'present') this.#reports.count(`waiters that returned ${wasAbsent ? 'late' : 'in time'}`);
      mark.isWaiting = views.isWaiting(session);
      if (entry.term !== last.term) Object.assign(mark, { rounds: 0, keptMs: 0 });
      if (mark.presence === 'present' || mark.presence === undefined) marks.delete(session);
      else this.#countRound(session, mark, entry);
    }
    if (marks.size > 0) this.#countPassed(marks, events, views);
  }

  #countRound(session: SessionId, mark: Mark, { index }: Entry): void {
    if (index <= (mark.roundAfter ?? index)) return;
    mark.roundAfter = undefined;
    mark.rounds += 1;
    if (mark.rounds > roundsMax)
      this.#reports.starves(`session ${session} is alive, and still ${mark.presence} at ${index}`);
  }

  /** Counts the absent sessions that are at the head of a queue whose lock has gone to another. */
  #countPassed(marks: History['marks'], events: readonly TableEvent[], views: Table['views']): void {
    for (const event of events) {
      if (event.kind !== 'granted') continue;
      for (const { session, disconnected } of views.inspect(event.name)?.queue ?? []) {
        if (disconnected !== 'passed-over') break;
        const mark = marks.get(session);
        if (mark?.wasPassedOver !== false) continue;
        mark.wasPassedOver = true;
        this.#reports.count('waiters that were passed over');
      }
    }
  }
}
