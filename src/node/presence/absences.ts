import { type MemberId, memberId } from '../../../raft/index.ts';
import {
  absenceLevel,
  type Command,
  type MarkSessions,
  markedPerCommandMax,
  type SessionId,
  type TableEvent,
} from '../../commands/index.ts';
import type { SessionHeartbeat } from '../../gateway/index.ts';
import type { Duty, DutyDeps } from '../duty.ts';
import type { Disconnect, RollCallReply } from './messages.ts';
import { RollCall, type RollCallDeps } from './roll-call.ts';

export interface AbsencesDeps
  extends RollCallDeps,
    Pick<DutyDeps, 'table' | 'clock' | 'electionTimeoutMs' | 'propose' | 'wake'> {}

/** How long a disconnected session keeps its turn, in milliseconds. */
const graceMs = 1_000;

/** With more recent suspects than this, roll calls wait for the next sweep, so that a crowd shares few log entries. */
const promptSuspectsMax = 8;

/** How long requests wait for a roll call at most, in election timeouts. */
const delayTimeoutsMax = 0.25;

/** A session that may be attached nowhere. */
interface Suspect {
  /** When this leader learned of it. */
  readonly since: number;
  /** The serial of the last disconnect that each member has reported. */
  readonly reports: Map<MemberId, number>;
}

/**
 * Logs which waiting sessions are disconnected, and which have returned. For example:
 *
 *   1. A client is killed. Its node reports that the connection has ended.
 *   2. That proves nothing, because the client may have moved. So the leader asks all members for the session.
 *   3. None has it, and it waits for a lock. The leader logs `disconnected`.
 *   4. The leader asks again at each sweep. After a second it logs `absent`, and if a member has the session, `returned`.
 *
 * A process that runs a node has nobody to report it, so step 1 is that its node has gone. The other clients of that node
 * are not suspected. A wrong mark only costs a waiter its turn, and the next acknowledged heartbeat removes it.
 */
export class Absences implements Duty {
  readonly #deps: AbsencesDeps;
  readonly #suspects = new Map<SessionId, Suspect>();
  /** The sessions that live in the process of a node. */
  readonly #hosted = new Set<SessionId>();
  /** Sessions that were found, until the table is sure to have no mark of them. */
  readonly #found = new Set<SessionId>();
  #call: RollCall | undefined;
  #isCallDue = false;
  #recentSuspects = 0;
  /** Commands that were proposed and not executed yet. Decisions wait for them, because they read the table. */
  #undecided = 0;
  /** The sessions of the last roll call whose `disconnected` the core has refused, as it does while the disk has stalled. */
  #refused: SessionId[] = [];
  #hasCaughtUp = false;
  #delaysUntil: number | undefined;
  #flushedAt = Number.NEGATIVE_INFINITY;

  constructor(deps: AbsencesDeps) {
    this.#deps = deps;
    this.#delayFor(deps.table().views.sessionIds());
  }

  /**
   * Whether the commands of sessions must wait for a roll call. If the process of a node was a waiter, a release that was
   * made during the election or the takeover would otherwise grant it the lock.
   */
  get delaysRequests(): boolean {
    return this.#delaysUntil !== undefined;
  }

  catchingUp(now: number): void {
    if (this.#isDelayOver(now)) this.#endDelay();
  }

  /** The marks that `flush` has proposed in this turn are in the log by now. */
  turnEnded(): void {
    if (!this.delaysRequests) return;
    const isCalling = this.#isCallDue || this.#call !== undefined;
    if (!isCalling || this.#isDelayOver(this.#flushedAt)) this.#endDelay();
  }

  /** Marks of earlier leaders get the whole second again, because clients cannot attach without a leader. */
  caughtUp(now: number): void {
    const { views } = this.#deps.table();
    this.#hasCaughtUp = true;
    for (const session of views.sessionIds()) this.#readHost(session);
    for (const session of views.markedSessions()) this.#suspect(session, now);
    this.#checkHosts();
  }

  /** A member repeats a disconnect until it is acknowledged, so that it also reaches the next leader. */
  reported(from: MemberId, disconnects: readonly Disconnect[]): void {
    const now = this.#deps.clock.now();
    const settled: Disconnect[] = [];
    for (const [session, serial] of disconnects) {
      const reports = this.#suspects.get(session)?.reports ?? new Map<MemberId, number>();
      if (this.#hasCaughtUp && this.#deps.table().views.presenceOf(session) === undefined) {
        settled.push([session, serial]);
      } else if (reports.get(from) !== serial) {
        this.#suspects.set(session, { since: now, reports: reports.set(from, serial) });
        this.#call?.exclude(session);
        this.#callPromptly();
      } else if (this.#hasCaughtUp && (this.#isMarked(session) || !this.#matters(session, now))) {
        settled.push([session, serial]);
      }
    }
    if (settled.length > 0) this.#deps.sendPresence(from, { kind: 'disconnect-acks', disconnects: settled });
  }

  replied(from: MemberId, reply: RollCallReply): void {
    this.#clear(this.#call?.replied(from, reply) ?? []);
    this.#deps.wake();
  }

  /** A recent suspect without a mark is left to the roll call: its heartbeat may be older than its disconnect. */
  beatsAcknowledged(beats: readonly SessionHeartbeat[]): void {
    if (this.#suspects.size === 0) return;
    const now = this.#deps.clock.now();
    const sessions = beats.map(({ session }) => session);
    const back = sessions.filter((session) => this.#isMarked(session) || this.#isOverdue(session, now));
    this.#clear(back);
    if (back.length > 0) this.#deps.wake();
  }

  /** The port of a member has begun to refuse connections. */
  peerRefused(): void {
    if (this.#hasCaughtUp) this.#checkHosts();
    else this.#delayFor(this.#deps.table().views.sessionIds());
  }

  onEvent(event: TableEvent): void {
    if (event.kind === 'answered') {
      // The request may have been under way when its connection ended.
      if (event.answer.kind === 'queued' && this.#suspects.has(event.session)) this.#callPromptly();
    } else if (event.kind === 'session-opened') this.#readHost(event.session);
    else if (event.kind === 'session-ended') this.#hosted.delete(event.session);
    else if (event.kind === 'started') this.#checkHosts();
  }

  executed(command: Command): void {
    if (command.kind === 'hosted') return this.#readHost(command.session);
    if (command.kind !== 'disconnected' && command.kind !== 'absent' && command.kind !== 'returned') return;
    this.#undecided -= 1;
    this.#deps.wake();
  }

  /** A release that is repeated just after a stall must not pass the marks that were refused in it. */
  beforeProposing(): void {
    if (this.#refused.length === 0) return;
    const stillMissing = this.#refused.splice(0).filter((session) => this.#suspects.has(session));
    this.#log('disconnected', stillMissing);
  }

  flush(now: number): void {
    this.#flushedAt = now;
    if (this.#undecided > 0) return;
    if (this.#found.size > 0) this.#logReturns();
    if (this.#call?.isComplete(now) === true) this.#finishCall(this.#call);
    else if (this.#isDelayOver(now) && this.#call?.hasMajority === true) this.#finishEarly(this.#call);
    if (this.#isCallDue && this.#call === undefined) this.#startCall(now);
  }

  sweep(now: number): void {
    const { views } = this.#deps.table();
    this.#recentSuspects = 0;
    for (const session of this.#suspects.keys()) {
      if (views.presenceOf(session) === undefined) this.#suspects.delete(session);
      else if (!this.#isOverdue(session, now)) this.#recentSuspects += 1;
    }
    if (this.#call === undefined) this.#startCall(now);
    else this.#call.ask();
  }

  #checkHosts(): void {
    this.#delayFor(this.#hosted);
    this.#callNow();
  }

  /** Delays requests if one of these sessions has lost its host, and could still be granted a lock. */
  #delayFor(sessions: Iterable<SessionId>): void {
    const { table, clock, electionTimeoutMs } = this.#deps;
    const { level, views } = table();
    const needsMark = (session: SessionId): boolean =>
      views.isWaiting(session) && !this.#isMarked(session) && this.#hasLostHost(session);
    const unmarked = level < absenceLevel ? [] : [...sessions].filter(needsMark);
    if (unmarked.length === 0) return;
    this.#delaysUntil ??= clock.now() + delayTimeoutsMax * electionTimeoutMs;
    // The call that asks for them must not wait behind an earlier one.
    if (!unmarked.every((session) => this.#call?.missing.has(session))) this.#call = undefined;
  }

  #isDelayOver(now: number): boolean {
    return now >= (this.#delaysUntil ?? Number.POSITIVE_INFINITY);
  }

  #endDelay(): void {
    this.#delaysUntil = undefined;
    this.#deps.wake();
  }

  #callPromptly(): void {
    this.#recentSuspects += 1;
    if (this.#recentSuspects <= promptSuspectsMax) this.#callNow();
  }

  #callNow(): void {
    if (this.#deps.table().level < absenceLevel) return;
    this.#isCallDue = true;
    this.#deps.wake();
  }

  #startCall(now: number): void {
    const { level, views } = this.#deps.table();
    this.#isCallDue = false;
    if (level < absenceLevel) return;
    const sessions = new Set([...this.#suspects.keys()].filter((session) => this.#matters(session, now)));
    for (const session of this.#hosted) {
      if (views.isWaiting(session) && this.#hasLostHost(session)) sessions.add(session);
    }
    if (sessions.size === 0) return;
    this.#call = new RollCall(this.#deps, sessions, now);
    this.#call.ask();
  }

  /** Clients are left to the next call, because they may have moved to a member that has not replied. */
  #finishEarly(call: RollCall): void {
    for (const session of call.missing) if (!this.#hasLostHost(session)) call.exclude(session);
    this.#finishCall(call);
  }

  #finishCall(call: RollCall): void {
    const { views } = this.#deps.table();
    const disconnected: SessionId[] = [];
    const absent: SessionId[] = [];
    this.#call = undefined;
    this.#refused = [];
    for (const session of call.missing) {
      if (this.#hasLostHost(session, (member) => call.isGone(member))) this.#suspect(session, call.startedAt);
      if (!this.#suspects.has(session) || !views.isWaiting(session)) continue;
      const presence = views.presenceOf(session);
      if (presence === 'present') disconnected.push(session);
      const hasLostTurn = this.#isTakenOver(session) || this.#isOverdue(session, call.startedAt);
      if (presence !== 'absent' && hasLostTurn) absent.push(session);
    }
    this.#log('disconnected', disconnected);
    this.#log('absent', absent);
  }

  #suspect(session: SessionId, since: number): void {
    if (!this.#suspects.has(session)) this.#suspects.set(session, { since, reports: new Map() });
  }

  /** These sessions are connected. */
  #clear(sessions: readonly SessionId[]): void {
    const acks = new Map<MemberId, Disconnect[]>();
    for (const session of sessions) {
      for (const [member, serial] of this.#suspects.get(session)?.reports ?? []) {
        if (!acks.has(member)) acks.set(member, []);
        acks.get(member)?.push([session, serial]);
      }
      this.#suspects.delete(session);
      this.#call?.exclude(session);
      this.#found.add(session);
    }
    for (const [member, disconnects] of acks) this.#deps.sendPresence(member, { kind: 'disconnect-acks', disconnects });
  }

  #logReturns(): void {
    for (const session of this.#found) if (!this.#isMarked(session)) this.#found.delete(session);
    this.#log('returned', [...this.#found]);
  }

  #log(kind: MarkSessions['kind'], sessions: readonly SessionId[]): void {
    for (let from = 0; from < sessions.length; from += markedPerCommandMax) {
      const command = { kind, sessions: sessions.slice(from, from + markedPerCommandMax) };
      this.#undecided += 1;
      this.#deps.propose(command, () => {
        this.#undecided -= 1;
        if (kind === 'disconnected') this.#refused.push(...command.sessions);
      });
    }
  }

  /** Whether to ask for this suspect. One that waits for nothing is left alone after its second, until it does. */
  #matters(session: SessionId, now: number): boolean {
    return !this.#isOverdue(session, now) || this.#isMarked(session) || this.#deps.table().views.isWaiting(session);
  }

  #isOverdue(session: SessionId, now: number): boolean {
    return now - (this.#suspects.get(session)?.since ?? now) >= graceMs;
  }

  #isMarked(session: SessionId): boolean {
    return (this.#deps.table().views.presenceOf(session) ?? 'present') !== 'present';
  }

  #readHost(session: SessionId): void {
    const host = this.#deps.table().views.hostOf(session);
    if (host === undefined) this.#hosted.delete(session);
    else this.#hosted.add(session);
  }

  /** Whether the session lives in the process of a node that has gone, or that another process has taken over. */
  #hasLostHost(session: SessionId, isGone = (member: MemberId) => this.#deps.connections.isRefusedBy(member)): boolean {
    const host = this.#deps.table().views.hostOf(session);
    return host !== undefined && (this.#isTakenOver(session) || isGone(memberId(host.node, host.incarnation)));
  }

  /** Whether the session's node has started again. The queue has waited for that already, so no grace follows. */
  #isTakenOver(session: SessionId): boolean {
    const host = this.#deps.table().views.hostOf(session);
    if (host === undefined) return false;
    const { incarnation, run } = this.#deps.table().views.runOf(host.node) ?? host;
    return incarnation !== host.incarnation || run > host.run;
  }
}
