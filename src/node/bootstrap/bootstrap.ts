import type { CoreStatus, MemberId } from '../../../raft/index.ts';
import type { CommandFilter } from '../../commands/index.ts';
import { type Command, type Founders, fleetTtlMsMax, type SessionId, type TableEvent } from '../../commands/index.ts';
import type { AdminOutcome, AdminRequest } from '../../gateway/index.ts';
import type { Table } from '../../table/index.ts';
import type { LevelledRequest } from '../levels/levelled-changes.ts';
import type { RuntimeOptions } from '../options.ts';
import { FirstSeal } from './first-seal.ts';
import { FirstTokens } from './first-tokens.ts';
import { FounderRecord } from './founder-record.ts';
import { ReturnWait } from './return-wait.ts';

interface ClusterBeginningsDeps {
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

/** What the leader of a new cluster does before the first session: it seals it, chooses the first token, and records founders. */
export class ClusterBeginnings {
  readonly #deps: ClusterBeginningsDeps;
  readonly #tokens: FirstTokens | undefined;
  readonly #seal: FirstSeal | undefined;
  readonly #founders: FounderRecord | undefined;
  readonly #wait: ReturnWait;

  constructor(deps: ClusterBeginningsDeps) {
    const { options, table, status, isFounder, ask } = deps;
    const { clock, logger, founders } = options;
    this.#deps = deps;
    if (options.isSealed === true) {
      this.#seal = new FirstSeal({
        table,
        seal: (done) => ask({ kind: 'seal' }, done),
        failed: ({ text }) => logger.warn({}, `this new cluster waits until it can be sealed: ${text}`),
      });
    }
    this.#wait = new ReturnWait({
      clock,
      table,
      ttlMax: () => this.#fleet?.ttlMax ?? fleetTtlMsMax,
      boot: deps.boot,
      hasFormed: isFounder,
      askMember: deps.askMember,
      isFounder: founders?.nodeIds.includes(options.nodeId) === true,
      raise: (above, done) => ask({ kind: 'tokens', above }, done),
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
    // The record of the founders raises the tokens, too.
    if (options.hasTimedTokens === true && founders === undefined) {
      this.#tokens = new FirstTokens({
        table,
        wall: () => clock.wall(),
        raise: (above, done) => ask({ kind: 'tokens', above }, done),
        failed: ({ text }) => logger.warn({}, `this new cluster begins with token 1: ${text}`),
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
    if (this.#tokens?.isPending === true) return ({ kind }) => kind === 'open';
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
    this.#tokens?.lead();
    this.#seal?.lead();
  }

  /** Call it once per heartbeat interval. */
  sweep(now: number): void {
    this.#tokens?.sweep();
    this.#seal?.sweep();
    if (this.#fleet === undefined) this.#wait.sweepWithoutFounders(this.#deps.status(), now);
    else this.#wait.sweep(this.#deps.status(), now);
    if (this.#deps.status().leads) this.#founders?.sweep(now);
  }
}
