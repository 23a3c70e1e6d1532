import type { CoreStatus, MemberId } from '../../raft/index.ts';
import type { Command, TableEvent } from '../commands/index.ts';
import { type AdminOutcome, type AdminRequest, type Failure, leaderChanged } from '../gateway/index.ts';
import type { Clock, Logger } from '../platform/index.ts';
import type { Table } from '../table/index.ts';
import type { PeerHealth } from './health/peer-health.ts';
import type { AskPeer } from './health/questions.ts';
import type { Thresholds } from './health/thresholds.ts';
import type { RuntimeOptions } from './options.ts';

/**
 * Something that a node does only while it leads. `LeaderDuties` creates each duty when the node is elected, and closes it
 * when the node steps down. So a duty lives for one term, and never has to ask whether the node still leads.
 *
 * A new leader must first apply the entries of earlier terms. Until then its lock table is out of date, and only
 * `catchingUp` and `close` are called. All methods are synchronous, and `now` is the time of the turn.
 */
export interface Duty {
  /** In place of `turnEnded`, while the leader catches up. For requests that can time out meanwhile. */
  catchingUp?(now: number): void;
  /** Once, when the leader has applied an entry of its own term. From now on the lock table is up to date. */
  caughtUp?(now: number): void;
  /** In each turn, right before the gathered commands are added to the log. */
  flush?(now: number): void;
  /** For each event of the lock table, in the order of the log. */
  onEvent?(event: TableEvent): void;
  /** After each command that the lock table has executed, whatever its answer. */
  executed?(command: Command): void;
  /** At the end of each turn. Every acquire pays for this, so prefer `sweep`. */
  turnEnded?(now: number): void;
  /** Once per heartbeat interval. */
  sweep?(now: number): void;
  /** The last call. It must answer all open requests. Callbacks that the duty has passed to others can still follow. */
  close?(end: LeadershipEnd): void;
}

/** What every duty can use. */
export interface DutyDeps {
  readonly options: RuntimeOptions;
  readonly clock: Pick<Clock, 'now'>;
  readonly logger: Logger;
  readonly electionTimeoutMs: number;
  readonly thresholds: Thresholds;
  readonly health: PeerHealth;
  readonly status: () => CoreStatus;
  readonly table: () => Table;
  /** Adds a command to the next log entry. `refused` is called if the command certainly did not enter the log. */
  readonly propose: (command: Command, refused: () => void) => void;
  /** Sends a request to another member, whatever its role. */
  readonly askMember: (member: MemberId, request: AdminRequest, done: (outcome: AdminOutcome) => void) => void;
  /** Like `askMember`, for a question about the health of that member. */
  readonly askPeer: AskPeer;
  /** Requests a turn. */
  readonly wake: () => void;
}

export type LeadershipEnd = 'stepped-down' | 'stopped';

/** The answers to requests that are still open when leadership ends. */
export const failureAtEnd: Readonly<Record<LeadershipEnd, Failure>> = {
  'stepped-down': leaderChanged,
  stopped: { code: 'CONNECTION', text: 'this node has stopped: try again on another node' },
};
