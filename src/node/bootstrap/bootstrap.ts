import type { CoreStatus, MemberId } from '../../../raft/index.ts';
import {
  type Command,
  type CommandFilter,
  type Founders,
  fleetTtlMsMax,
  type SessionId,
  type TableEvent,
} from '../../commands/index.ts';
import type { AdminOutcome, AdminRequest } from '../../gateway/index.ts';
import type { Table } from '../../table/index.ts';
import { clockToken } from '../clock-token.ts';
import type { LevelledRequest } from '../levels/levelled-changes.ts';
import type { RuntimeOptions } from '../options.ts';
import { FounderRecord } from './founder-record.ts';
import { ReturnWait } from './return-wait.ts';

interface BootstrapDeps {
  readonly options: RuntimeOptions;
  readonly table: () => Table;
  readonly status: () => CoreStatus;
  /** This process has formed the cluster. */
  readonly isFounder: boolean;
  /** The founders in the stored log, which the table shows only once there is a leader. */
  readonly loggedFounders: Founders | undefined;
  /** Identifies this process. */
  readonly boot: string;
  readonly ask: (request: LevelledRequest, done: (outcome: AdminOutcome) => void) => void;
  readonly askMember: (member: MemberId, request: AdminRequest, done: (outcome: AdminOutcome) => void) => void;
}

/**
 * What the leader of a new or returning cluster does before the first session: it seals the cluster, records the founders,
 * and waits for the sessions of another cluster to end. This is no `Duty`, because a follower must
 * watch too, and because the waits go on when a node is elected again.
 */
export class Bootstrap {
  readonly #deps: BootstrapDeps;
  readonly #seal: FirstSeal | undefined;
  readonly #founders: FounderRecord | undefined;
  readonly #wait: ReturnWait;

  constructor(deps: BootstrapDeps) {
    const { options, table, status, isFounder, ask } = deps;
    const { clock, logger, founders } = options;
    this.#deps = deps;
    if (options.isSealed === true) this.#seal = new FirstSeal(deps);
    this.#wait = new ReturnWait({
      clock,
      table,
      ttlMsMax: () => this.#fleet?.ttlMax ?? fleetTtlMsMax,
      boot: deps.boot,
      hasFormed: isFounder,
      askMember: deps.askMember,
      isFounder: founders?.nodeIds.includes(options.nodeId) === true,
      raise: (done) => ask({ kind: 'tokens', above: clockToken(options) }, done),
    });
    if (founders !== undefined) {
      this.#founders = new FounderRecord({
        founders,
        table,
        status,
        record: (record, done) => ask({ kind: 'founders', founders: record }, done),
        failed: ({ text }) => logger.warn({}, `the founders of this cluster are not recorded yet: ${text}`),
      });
    }
  }

  /** Undefined unless this is the cluster of a fleet. A member of one can also have been started with `members`. */
  get #fleet(): Founders | undefined {
    const { options, table, loggedFounders } = this.#deps;
    return options.founders ?? table().founders ?? loggedFounders;
  }

  /** Only a fleet founds another cluster by itself. */
  get #return(): ReturnWait | undefined {
    return this.#fleet && this.#wait;
  }

  /** Whether clients must ask again later for a session. */
  get opensNoSession(): boolean {
    return this.#seal?.isPending === true || this.#founders?.isAwaited === true || this.#return?.isPending === true;
  }

  /** Whether this process has formed a cluster whose first members all have `sealed`, and the seal is not applied yet. */
  get awaitsSeal(): boolean {
    return this.#deps.isFounder && this.#seal?.isPending === true;
  }

  /** Whether this node would let sessions wait if it became the leader now, although the present one may not. */
  hasJustReturned(now: number): boolean {
    return this.#return?.wouldWait(now) === true;
  }

  /** The commands that wait at the leader for a later turn; undefined if none does. */
  get delayed(): CommandFilter | undefined {
    if (this.#return?.servesAll !== false) return undefined;
    return (command) => 'sequence' in command && !this.serves(command.session);
  }

  /** Whether the leader may acknowledge the heartbeats of this session. */
  serves(session: SessionId): boolean {
    return this.#return?.serves(session) ?? true;
  }

  /** See `ReturnWait.answerTo`. */
  answerTo(request: AdminRequest): AdminOutcome | undefined {
    return this.#return?.answerTo(request);
  }

  /** Whether the voters must stay as they are for the moment. */
  get fixesVoters(): boolean {
    return this.#founders?.fixesVoters === true;
  }

  executed(command: Command): void {
    this.#wait.executed(command);
  }

  onEvent(event: TableEvent): void {
    this.#wait.onEvent(event);
  }

  /** Call it at the end of each turn in which this node leads. */
  lead(): void {
    this.#seal?.lead();
  }

  /** Call it once per heartbeat interval. */
  sweep(now: number): void {
    this.#seal?.sweep();
    if (this.#fleet === undefined) this.#wait.sweepWithoutFounders(this.#deps.status(), now);
    else this.#wait.sweep(this.#deps.status(), now);
    if (this.#deps.status().leads) this.#founders?.sweep(now);
  }
}

/**
 * Seals a new cluster before its first session, if its nodes were started with `sealed`. The seal is part of the lock table,
 * so a new leader has it too. The leader tries it once per heartbeat interval.
 */
class FirstSeal {
  readonly #deps: Pick<BootstrapDeps, 'table' | 'ask'>;
  #state: 'idle' | 'asked' | 'paused' = 'idle';

  constructor(deps: Pick<BootstrapDeps, 'table' | 'ask'>) {
    this.#deps = deps;
  }

  /** Whether sessions must wait, so that nothing is granted before. */
  get isPending(): boolean {
    const { seal, hasHadSessions } = this.#deps.table();
    return seal.phase === 'none' && !hasHadSessions;
  }

  /** Call it at the end of each turn in which this node leads. */
  lead(): void {
    if (this.#state !== 'idle' || !this.isPending) return;
    this.#state = 'asked';
    this.#deps.ask({ kind: 'seal' }, () => {
      this.#state = 'paused';
    });
  }

  /** Call it once per heartbeat interval. */
  sweep(): void {
    if (this.#state === 'paused') this.#state = 'idle';
  }
}
