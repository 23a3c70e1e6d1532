import {
  firstLevel,
  type HoldName,
  type MemberSettings,
  manySessionsLevel,
  type RecordedFounders,
  type SessionId,
  type TableLimits,
} from '../commands/index.ts';
import { AdminChanges } from './cluster/admin-changes.ts';
import type { NodeRun } from './cluster/node-runs.ts';
import { noSeal, type Seal } from './cluster/seal.ts';
import { PagedMap } from './collections/paged-map.ts';
import { OwnerIndex } from './owner-index.ts';
import {
  type Lock,
  type LockDelay,
  type LockRecord,
  noSessionId,
  type RequestRecord,
  type Revocation,
  Session,
} from './records.ts';
import {
  floorForm,
  noRegisters,
  type Register,
  type RegisterRows,
  registerForm,
  type VersionFloor,
} from './register-rows.ts';
import { type Result, type ResultRows, resultForm } from './result-rows.ts';
import { ChangedRows, type RowTally } from './row-format/changed-rows.ts';
import { claimForms, delayForm, limitForm, lossForm, requestForm, runForm, sessionForm } from './rows.ts';
import { SiblingSessions } from './sibling-sessions.ts';
import { TimeLimits } from './time-limits.ts';

/** Counters. All but the time never fall. */
export interface Counters {
  /** The index of the last applied entry; 0 before the first. */
  index: number;
  /**
   * Table time in milliseconds. For display only; no decision depends on it. At level 1 it is the highest timestamp of a
   * leader so far, from level 2 on that of the newest entry.
   */
  time: number;
  /** The last fencing token. One counter serves all locks, and it is never reset. */
  tokens: number;
  /** The arrival number of the last waiter. */
  arrivals: number;
  /** The id of the last session. */
  sessions: SessionId;
}

/** The complete state of the lock table. `Table` and its parts change it, and the views read it. */
export interface TableState {
  readonly limits: TableLimits;
  readonly counters: Counters;
  /** The feature level of the cluster. It never falls. */
  level: number;
  /** Undefined until they are first set. */
  memberSettings: MemberSettings | undefined;
  readonly adminChanges: AdminChanges;
  /** Undefined if the cluster was founded with the option `members`. */
  founders: RecordedFounders | undefined;
  readonly locks: PagedMap<Lock>;
  /** In order of their ids. */
  readonly sessions: Map<SessionId, Session>;
  readonly sessionsByNonce: Map<string, Session>;
  readonly siblings: SiblingSessions;
  /** The sessions that are disconnected or absent, in no particular order. */
  readonly marked: Set<SessionId>;
  /** Not a real session. It contains the leases, and the sticky holds whose sessions have ended, in no particular order. */
  readonly orphanSession: Session;
  readonly runs: Map<string, NodeRun>;
  readonly owners: OwnerIndex;
  readonly registers: RegisterRows;
  readonly results: ResultRows;
  readonly timeLimits: TimeLimits;
  /** The delays of all locks that have one. */
  readonly delayed: Set<LockDelay>;
  readonly totals: Totals;
  readonly changes: Changes;
  /**
   * How many milliseconds table time is ahead of the timestamp of the current entry. It is positive if an earlier
   * leader's clock was ahead. It is not stored. Records that contain table time also contain this value, so that views
   * can show the timestamp of the entry itself.
   */
  aheadMs: number;
  /** Whether the cluster is sealed until a restore. */
  readonly seal: Seal;
}

/** Totals, kept separately so that they need no counting. */
export interface Totals {
  holds: number;
  waiters: number;
  /** Sticky holds and sticky waiters. */
  sticky: number;
  leases: number;
}

/** The rows that the next checkpoint must write. */
export interface Changes {
  readonly tally: Readonly<RowTally>;
  readonly runs: ChangedRows<NodeRun>;
  readonly limits: ChangedRows<Lock>;
  readonly sessions: ChangedRows<Session>;
  readonly holds: ChangedRows<LockRecord>;
  readonly losses: ChangedRows<Revocation>;
  readonly waiters: ChangedRows<LockRecord>;
  readonly requests: ChangedRows<RequestRecord>;
  readonly registers: ChangedRows<Register>;
  readonly floors: ChangedRows<VersionFloor>;
  readonly delays: ChangedRows<LockDelay>;
  readonly results: ChangedRows<Result>;
  hasNewCounters: boolean;
  hasNewLevel: boolean;
  hasNewMemberSettings: boolean;
  hasNewFounders: boolean;
}

const noChanges = (tally: RowTally): Changes => ({
  tally,
  runs: new ChangedRows(runForm, tally),
  limits: new ChangedRows(limitForm, tally),
  sessions: new ChangedRows(sessionForm, tally),
  holds: new ChangedRows(claimForms.hold, tally),
  losses: new ChangedRows(lossForm, tally),
  waiters: new ChangedRows(claimForms.waiter, tally),
  requests: new ChangedRows(requestForm, tally),
  registers: new ChangedRows(registerForm, tally),
  floors: new ChangedRows(floorForm, tally),
  delays: new ChangedRows(delayForm, tally),
  results: new ChangedRows(resultForm, tally),
  hasNewCounters: false,
  hasNewLevel: false,
  hasNewMemberSettings: false,
  hasNewFounders: false,
});

/** The state before the first command. */
export const newState = (limits: TableLimits): TableState => ({
  limits,
  counters: { index: 0, time: 0, tokens: 0, arrivals: 0, sessions: 0 },
  level: firstLevel,
  memberSettings: undefined,
  adminChanges: new AdminChanges(),
  founders: undefined,
  locks: new PagedMap(),
  sessions: new Map(),
  sessionsByNonce: new Map(),
  siblings: new SiblingSessions(),
  marked: new Set(),
  orphanSession: new Session({ id: noSessionId, nonce: '', ttlMs: 0, home: undefined, label: '', openedAt: 0 }),
  runs: new Map(),
  owners: new OwnerIndex(),
  registers: noRegisters(),
  results: { byName: new Map(), bytes: 0 },
  timeLimits: new TimeLimits(),
  delayed: new Set(),
  totals: { holds: 0, waiters: 0, sticky: 0, leases: 0 },
  changes: noChanges({ rows: 0 }),
  aheadMs: 0,
  seal: noSeal(),
});

/** How many sessions the cluster can have at its feature level. */
export function sessionLimitOf({ level, limits }: TableState): number {
  return level < manySessionsLevel ? Math.min(limits.earlySessionsMax, limits.sessionsMax) : limits.sessionsMax;
}

/** Finds a current hold of any session. Undefined if it never existed, or was released, lost or upgraded. */
export function findHold(
  { locks, sessions, orphanSession }: Pick<TableState, 'locks' | 'sessions' | 'orphanSession'>,
  { name, token }: HoldName,
): LockRecord | undefined {
  const lock = locks.get(name);
  if (lock === undefined) return undefined;
  // A semaphore may have millions of holders. In that case a search by session is faster.
  if (lock.holders.length > sessions.size) {
    let hold = orphanSession.holds.get(token);
    for (const { holds } of sessions.values()) {
      if (hold !== undefined) break;
      hold = holds.get(token);
    }
    return hold?.lock === lock ? hold : undefined;
  }
  for (const hold of lock.holders) if (hold.token === token) return hold;
  return undefined;
}
