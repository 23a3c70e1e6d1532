import { type CoreStatus, type MemberId, membersOf } from '../../../raft/index.ts';
import { type Command, isLapsing, type SessionId, type TableEvent } from '../../commands/index.ts';
import { type AdminOutcome, type AdminRequest, servesAllQuestion } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { Table } from '../../table/index.ts';

interface ReturnWaitDeps {
  readonly clock: Clock;
  /** The longest session TTL, in milliseconds. */
  readonly ttlMsMax: () => number;
  /** Identifies this process in its command `started`. */
  readonly boot: string;
  /** Whether `founders` names this node. While it runs, no other cluster can be founded. */
  readonly isFounder: boolean;
  /** Whether this process has formed the cluster. */
  readonly hasFormed: boolean;
  readonly table: () => Table;
  /** Raises the tokens to the value of the clock. */
  readonly raise: (done: (outcome: AdminOutcome) => void) => void;
  /** Sends a request to another member, whatever its role. */
  readonly askMember: (member: MemberId, request: AdminRequest, done: (outcome: AdminOutcome) => void) => void;
}

type Status = Pick<CoreStatus, 'self' | 'leader' | 'leads' | 'configuration'>;

/** A reading of both clocks. Only the time of day runs on while the machine is suspended. */
interface Moment {
  readonly now: number;
  readonly wall: number;
}

/**
 * A leader that serves all sessions and has granted nothing executes the question as a raise of the tokens, and may step down
 * meanwhile. A member that does not serve all sessions answers with another failure.
 */
const meansYes = (answer: AdminOutcome): boolean => answer.ok || answer.failure.kind === 'leader-changed';

/**
 * Keeps the sessions of two clusters of one fleet from being alive at the same time. After a time in which this node has not
 * seen its cluster at work, the founders may have run another cluster on other disks, and nothing on these disks would show
 * that. So as a leader, this node
 *
 *   1. opens no session until the sessions of that cluster have ended, and it has raised the tokens above theirs;
 *   2. serves only sessions that lapse. If their processes still use them, the break was too short for another cluster.
 *      The others expire, because a process takes no grant, however old, without an acknowledged heartbeat.
 *
 * There was no such break in a rolling restart or a failover. Rule 1 ends when another leader opens a session after the
 * start of this node. Rule 2 ends when any other member says that it serves all sessions.
 *
 * `test/models/founders.pml` checks these rules.
 */
export class ReturnWait {
  readonly #deps: ReturnWaitDeps;
  /**
   * `started`: the entries that are applied now were written after the start of this node. `away`: they may be from before
   * a break.
   */
  #state: 'behind' | 'started' | 'away' | 'over';
  #servesAll: boolean;
  /** Since when this node has known leaders without a long break. */
  #led: { readonly since: number } | undefined;
  /** When this node last knew a leader. For one that is not a founder, a break can also begin with its start. */
  #ledAt: Moment | undefined;
  #isRaising = false;
  /** The members whose answers are awaited. */
  readonly #asked = new Set<MemberId>();

  constructor(deps: ReturnWaitDeps) {
    this.#deps = deps;
    this.#state = deps.hasFormed ? 'over' : 'behind';
    this.#servesAll = deps.hasFormed;
    if (!deps.isFounder) this.#ledAt = { now: deps.clock.now(), wall: deps.clock.wall() };
  }

  /** Whether this node must open no session if it leads. */
  get isPending(): boolean {
    return this.#state !== 'over' || this.#wasAway;
  }

  /** Whether this node would let sessions wait if it became the leader now. */
  wouldWait(now: number): boolean {
    if (!this.servesAll || this.#wasAway) return true;
    return this.#state !== 'over' && now - (this.#led?.since ?? now) < this.#deps.ttlMsMax();
  }

  /** Whether this node, if it leads, also serves the sessions that do not lapse. */
  get servesAll(): boolean {
    return this.#servesAll && (this.#deps.isFounder || !this.#wasAway);
  }

  /** Whether this node, if it leads, may acknowledge the heartbeats of this session and execute its requests. */
  serves(session: SessionId): boolean {
    return this.servesAll || this.#lapses(session);
  }

  /** Answers the question of another member, in every role. Undefined if the request must be executed like any other. */
  answerTo(request: AdminRequest): AdminOutcome | undefined {
    if (request.kind !== 'tokens' || request.asksIfServesAll !== true) return undefined;
    if (this.servesAll) return this.#deps.table().lastToken === 0 ? undefined : { ok: true };
    return { ok: false, failure: { code: 'CONNECTION', text: 'the cluster has only just come back: try again' } };
  }

  executed(command: Command): void {
    if (command.kind !== 'started' || command.boot !== this.#deps.boot) return;
    if (this.#state === 'behind') this.#state = 'started';
  }

  onEvent(event: TableEvent): void {
    if (this.#state !== 'started' || event.kind !== 'session-opened') return;
    this.#state = 'over';
    this.#servesAll = true;
  }

  /**
   * Call it in place of `sweep` while the cluster has no founders. Such a cluster has no breaks, so a node that has caught up
   * with it need not wait when it is converted.
   */
  sweepWithoutFounders(status: Status, now: number): void {
    if (status.leader === undefined || this.#state === 'behind') return;
    this.#state = 'over';
    this.#servesAll = true;
    this.#ledAt = { now, wall: this.#deps.clock.wall() };
  }

  /** Call it once per heartbeat interval, in every role. */
  sweep(status: Status, now: number): void {
    if (this.#wasAway) this.#beginAgain();
    if (status.leader === undefined) return;
    this.#led ??= { since: now };
    this.#ledAt = { now, wall: this.#deps.clock.wall() };
    if (status.leads) this.#servesAll ||= this.#hasNoSessionToEnd;
    if (!this.#servesAll) return this.#askMembers(status);
    if (this.#state === 'over' || !status.leads || this.#isRaising) return;
    if (now - this.#led.since >= this.#deps.ttlMsMax()) this.#raiseTokens();
  }

  get #wasAway(): boolean {
    const { isFounder, ttlMsMax, clock } = this.#deps;
    if (this.#ledAt === undefined || (isFounder && this.#state === 'over')) return false;
    return Math.max(clock.now() - this.#ledAt.now, clock.wall() - this.#ledAt.wall) >= ttlMsMax();
  }

  #beginAgain(): void {
    this.#state = 'away';
    this.#led = undefined;
    if (!this.#deps.isFounder) this.#servesAll = false;
  }

  #lapses(session: SessionId): boolean {
    const known = this.#deps.table().views.session(session);
    return known !== undefined && isLapsing(known.nonce);
  }

  /** A cluster that is being converted from `members` has no protection before it has recorded its founders. */
  get #hasNoSessionToEnd(): boolean {
    const { founders, views } = this.#deps.table();
    return founders === undefined || [...views.sessionIds()].every((session) => this.#lapses(session));
  }

  #askMembers({ self, configuration }: Status): void {
    // Until the founders are recorded, a leader serves all sessions without asking.
    if (this.#deps.table().founders === undefined) return;
    const led = this.#led;
    for (const { id } of membersOf(configuration)) {
      if (id === self || this.#asked.has(id)) continue;
      this.#asked.add(id);
      this.#deps.askMember(id, servesAllQuestion, (answer) => {
        this.#asked.delete(id);
        if (meansYes(answer) && led === this.#led) this.#servesAll = true;
      });
    }
  }

  #raiseTokens(): void {
    const led = this.#led;
    this.#isRaising = true;
    this.#deps.raise(({ ok }) => {
      this.#isRaising = false;
      if (ok && led === this.#led) this.#state = 'over';
    });
  }
}
