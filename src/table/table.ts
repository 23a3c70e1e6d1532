import {
  type AdminCommand,
  type Answer,
  answers,
  automaticMemberSettings,
  type Command,
  defaultMemberSettings,
  type Emit,
  type ExpireSession,
  type MemberSettings,
  type OpenSession,
  type RaiseLevel,
  type RecordedFounders,
  type SessionId,
  type SessionRequest,
  type Started,
  type TableLimits,
} from '../commands/index.ts';
import { canonicalRows, countersRow, foundersRow, levelRow, memberSettingsRow } from './canonical.ts';
import type { AdminChanges } from './cluster/admin-changes.ts';
import { type Seal, sealRow } from './cluster/seal.ts';
import { allSteps, type Steps } from './collections/steps.ts';
import { scanFacts, type TableFacts } from './facts.ts';
import { invariant } from './invariant.ts';
import { TableRestorer } from './load-rows.ts';
import { Locks } from './locks.ts';
import type { Session } from './records.ts';
import { Registers } from './registers.ts';
import { Requests } from './requests.ts';
import { Restoration } from './restore-backup.ts';
import type { RowTuple } from './row-format/changed-rows.ts';
import type { Ending } from './session-terminator.ts';
import { Sessions } from './sessions.ts';
import { newState, type TableState } from './state.ts';
import { TableReader } from './table-reader.ts';
import type { RunningLimits } from './time-limits.ts';

/**
 * From this level on, a record has the timestamp of its own entry. At level 1, all records after a clock that was ahead
 * have the time of that clock, until the others have reached it.
 */
const ownTimeLevel = 2;

/** Restores a table row by row, so that the caller can read the rows in batches between other work. */
export interface Restoring {
  /** Adds the next row in key order. Throws a `MalformedRowError` if it is invalid. */
  add(row: { readonly key: string; readonly value: unknown }): void;
  /** Returns the restored table. Throws a `MalformedRowError` if the rows contradict each other. Call it once. */
  finish(): Table;
}

/**
 * The replicated lock table. If two tables apply the same commands with the same timestamps and limits, they are equal
 * and emit the same events in the same order. Clocks, restarts and restores have no influence.
 */
export class Table {
  /** Queries of the table, as of the last `apply`. */
  readonly views: TableReader;
  readonly #state: TableState;
  readonly #sessions: Sessions;
  readonly #locks: Locks;
  readonly #requests: Requests;
  readonly #restoration: Restoration;
  #isApplying = false;

  /** `limits` must be equal on all nodes of a cluster. Only `restoring` passes `state`. */
  constructor(limits: TableLimits, state: TableState = newState(limits)) {
    this.#state = state;
    this.views = new TableReader(state);
    this.#sessions = new Sessions(state);
    const locks = new Locks(state);
    this.#locks = locks;
    this.#requests = new Requests(state, locks, this.#sessions);
    this.#restoration = new Restoration(state, locks, new Registers(state));
  }

  /**
   * Begins to restore a table from its `canonicalRows`, or from all its changes applied in order. The caller can spread
   * the work over several turns.
   */
  static restoring(limits: TableLimits): Restoring {
    const restorer = new TableRestorer(limits);
    return {
      add: (row) => restorer.add(row),
      finish: () => new Table(limits, restorer.finish()),
    };
  }

  /**
   * Applies a command that `parseCommand` accepted, at its position in the log. Several commands may have the same
   * index, but it must never fall. `stamp` is the leader's wall clock in milliseconds. It is for display only, and no
   * decision depends on it.
   */
  apply(index: number, stamp: number, command: Command, emit: Emit): void {
    const { counters, changes } = this.#state;
    invariant(!this.#isApplying, 'a listener does not call apply');
    invariant(Number.isSafeInteger(index) && index > 0 && index >= counters.index, 'the log is applied in order');
    invariant(Number.isSafeInteger(stamp) && stamp >= 0, 'a timestamp is a non-negative integer');
    this.#isApplying = true;
    counters.index = index;
    counters.time = this.#state.level >= ownTimeLevel ? stamp : Math.max(counters.time, stamp);
    this.#state.aheadMs = counters.time - stamp;
    changes.hasNewCounters = true;
    this.#apply(command, emit);
    this.#isApplying = false;
  }

  /** The index of the last applied command; 0 before the first. Entries without commands are not counted. */
  get appliedIndex(): number {
    return this.#state.counters.index;
  }

  /** The feature level of the cluster, as of the last applied command. */
  get level(): number {
    return this.#state.level;
  }

  /** How the leader changes the voters by itself. */
  get memberSettings(): MemberSettings {
    const { memberSettings, founders } = this.#state;
    return memberSettings ?? (founders === undefined ? defaultMemberSettings : automaticMemberSettings);
  }

  get adminChanges(): Pick<AdminChanges, 'get' | 'unfinished' | 'forgottenUpTo' | 'lastIndex'> {
    return this.#state.adminChanges;
  }

  /** Who can found a cluster of this fleet. Undefined if the cluster was founded with the option `members`. */
  get founders(): RecordedFounders | undefined {
    return this.#state.founders;
  }

  /** Whether a session was ever opened. */
  get hasHadSessions(): boolean {
    return this.#state.counters.sessions > 0;
  }

  /** The highest id of a session so far; 0 before the first. */
  get lastSession(): SessionId {
    return this.#state.counters.sessions;
  }

  /** Whether the cluster is sealed, and how far a restore has come. */
  get seal(): Readonly<Seal> {
    return this.#state.seal;
  }

  /** Whether no session can be opened until the cluster is unsealed. */
  get isSealed(): boolean {
    const { phase } = this.#state.seal;
    return phase !== 'none' && phase !== 'open';
  }

  /** The maximum hold times, lock delays and times of results that are running. */
  get timeLimits(): RunningLimits {
    return this.#state.timeLimits;
  }

  /** What a backup contains. It reads the whole table. */
  facts(): TableFacts {
    return allSteps(allSteps(this.scanFacts()));
  }

  /** The same in steps; see `scanFacts`. */
  scanFacts(itemsPerStep?: number): Steps<Steps<TableFacts>> {
    return scanFacts(this.#state, itemsPerStep);
  }

  /** The highest fencing token so far; 0 before the first. */
  get lastToken(): number {
    return this.#state.counters.tokens;
  }

  /** Table time in milliseconds; see `Counters`. */
  get time(): number {
    return this.#state.counters.time;
  }

  /**
   * The timestamp of the last applied command in milliseconds. After a restore it is table time until the next command.
   */
  get stamp(): number {
    return this.#state.counters.time - this.#state.aheadMs;
  }

  /** The number of rows that `takeChanges` would return. */
  get changedRows(): number {
    const { tally, hasNewCounters, hasNewLevel, hasNewMemberSettings, hasNewFounders } = this.#state.changes;
    const { isChanged } = this.#state.seal;
    const settings = Number(hasNewLevel) + Number(hasNewMemberSettings) + Number(hasNewFounders) + Number(isChanged);
    return tally.rows + settings + Number(hasNewCounters) + Number(this.#state.adminChanges.isChanged);
  }

  /**
   * The rows that changed since the last call or the restore. The caller must store them durably and in order. If that
   * fails, the table must not be used any more.
   *
   * With `countMax`, it returns about that many and keeps the rest. Commands may be applied between such calls. Once
   * `changedRows` is 0, the rows of all calls together, and only together, give the table of that moment.
   */
  takeChanges(countMax: number = Number.POSITIVE_INFINITY): RowTuple[] {
    const { changes, level, memberSettings, founders, seal, adminChanges } = this.#state;
    const rows: RowTuple[] = [];
    if (changes.hasNewLevel) rows.push(levelRow(level));
    changes.hasNewLevel = false;
    if (changes.hasNewCounters) rows.push(countersRow(this.#state));
    changes.hasNewCounters = false;
    const { runs, limits, floors, registers, sessions, holds, losses, delays, waiters, requests, results } = changes;
    const kinds = [runs, limits, floors, registers, sessions, holds, losses, delays, waiters, requests, results];
    for (const kind of kinds) kind.takeInto(rows, countMax);
    // A checkpoint is complete when the tally is 0, so one that is too low would lose rows.
    const left = kinds.reduce((sum, { length }) => sum + length, 0);
    invariant(left === changes.tally.rows, 'the tally of changed rows is their number');
    if (changes.hasNewMemberSettings && memberSettings !== undefined) rows.push(memberSettingsRow(memberSettings));
    changes.hasNewMemberSettings = false;
    if (changes.hasNewFounders && founders !== undefined) rows.push(foundersRow(founders));
    changes.hasNewFounders = false;
    if (seal.isChanged) rows.push(sealRow(seal));
    seal.isChanged = false;
    if (adminChanges.isChanged) rows.push(...adminChanges.rows);
    adminChanges.isChanged = false;
    return rows;
  }

  /**
   * All rows in key order. Equal tables have equal rows. This reads the whole table, and must be completed before the
   * next `apply`.
   */
  canonicalRows(): Iterable<RowTuple> {
    return canonicalRows(this.#state);
  }

  #apply(command: Command, emit: Emit): void {
    switch (command.kind) {
      case 'started':
        this.#started(command, emit);
        break;
      case 'open':
        this.#open(command, emit);
        break;
      case 'close':
        this.#end(command.session, 'closed', emit);
        break;
      case 'abandon-session':
        this.#end(command.session, 'abandoned', emit);
        break;
      case 'expire':
        this.#expire(command, emit);
        break;
      case 'disconnected':
      case 'absent':
      case 'returned':
        this.#requests.marks.apply(command, emit);
        break;
      case 'hosted':
        this.#sessions.recordHost(command);
        break;
      case 'overdue':
        this.#requests.overdue(command, emit);
        break;
      case 'delay-over':
        this.#requests.endings.delayOver(command, emit);
        break;
      case 'result-over':
        this.#requests.results.expire(command);
        break;
      case 'time-passed':
        this.#state.timeLimits.log(command);
        break;
      default:
        if ('sequence' in command) this.#request(command, emit);
        else this.#administer(command);
    }
  }

  #administer(command: AdminCommand): void {
    switch (command.kind) {
      case 'begin-change':
      case 'complete-change':
        return this.#state.adminChanges.apply(command, this.#state.counters.index);
      case 'raise-level':
        return this.#raiseLevel(command);
      case 'raise-tokens':
        this.#state.counters.tokens = Math.max(this.#state.counters.tokens, command.above);
        return;
      case 'member-settings':
        return this.#setMemberSettings(command);
      case 'founders':
        return this.#recordFounders(command);
      case 'seal':
        return this.#restoration.seal(command.above);
      case 'unseal':
        return this.#restoration.unseal(command.restore);
      case 'restore':
        return this.#restoration.restore(command);
      default:
        command satisfies never;
    }
  }

  #setMemberSettings({ kind: _, ...settings }: Extract<Command, { kind: 'member-settings' }>): void {
    this.#state.memberSettings = settings;
    this.#state.changes.hasNewMemberSettings = true;
  }

  #raiseLevel({ level }: RaiseLevel): void {
    if (level <= this.#state.level) return;
    this.#state.level = level;
    this.#state.changes.hasNewLevel = true;
    for (const hold of this.#state.orphanSession.holds.values()) this.#locks.beginOrphan(hold);
  }

  #recordFounders({ nodeIds, ttlMax, above }: RecordedFounders): void {
    if (this.#state.founders !== undefined) return;
    this.#state.founders = { nodeIds, ttlMax, above };
    this.#state.changes.hasNewFounders = true;
    this.#restoration.raise(above, above);
  }

  #started(command: Started, emit: Emit): void {
    const { node, incarnation, run, boot } = command;
    const isCurrent = this.#sessions.start(command);
    emit({ kind: 'started', node, incarnation, run, boot, isCurrent });
    if (isCurrent) this.#requests.endings.endAll(this.#sessions.endedBy(command), 'superseded', emit);
  }

  /** A sealed cluster gives no answer, so the request is repeated until the cluster is unsealed. */
  #open(command: OpenSession, emit: Emit): void {
    if (this.isSealed) return;
    const { nonce } = command;
    const opening = this.#sessions.open(command);
    if ('refused' in opening) emit({ kind: 'session-refused', nonce, reason: opening.refused });
    else emit({ kind: 'session-opened', session: opening.session.id, nonce, ttlMs: opening.session.ttlMs });
  }

  #expire({ session, version }: ExpireSession, emit: Emit): void {
    const known = this.#state.sessions.get(session);
    // Another command of the session came first in the log. So the session is alive, and the leader's expiry was too
    // late.
    if (known !== undefined && known.version !== version) return;
    this.#end(session, 'expired', emit);
  }

  #end(id: SessionId, end: Ending, emit: Emit): void {
    const session = this.#state.sessions.get(id);
    if (session === undefined) emit({ kind: 'session-ended', session: id, end: 'unknown' });
    else this.#requests.endings.endAll([session], end, emit);
  }

  #request(command: SessionRequest, emit: Emit): void {
    const { session: id, sequence } = command;
    const session = this.#sessions.hear(id);
    const answer = session === undefined ? answers.sessionExpired : this.#answerTo(session, command, emit);
    emit({ kind: 'answered', session: id, sequence, answer });
    this.#requests.marks.afterRequest(command, emit);
  }

  /** Handles every request of a session. Each sequence is executed at most once. */
  #answerTo(session: Session, command: SessionRequest, emit: Emit): Answer {
    this.#sessions.raiseMark(session, command.mark);
    if (command.kind === 'confirm') return this.#sessions.confirm(session, command);
    const known = this.#knownAnswer(session, command);
    if (known !== undefined) return known;
    const answer = this.#requests.execute(session, command, emit);
    this.#sessions.remember(session, command.sequence, { asked: command, answer });
    return answer;
  }

  /** The answer to a request that must not be executed. Undefined if it is new and must be executed. */
  #knownAnswer(session: Session, command: SessionRequest): Answer | undefined {
    const { answersPerSessionMax } = this.#state.limits;
    const earlier = session.requests.get(command.sequence);
    if (earlier !== undefined) return earlier.isRepeatedBy(command) ? earlier.answer : answers.mismatch;
    if (command.sequence <= session.mark) return answers.stale;
    if (!this.#sessions.hasRoom(session, command)) return answers.noRoom(answersPerSessionMax);
    return undefined;
  }
}
