import { type CoreStatus, type MemberId, nodeIdOf } from '../../../raft/index.ts';
import { servedLevel } from '../../commands/index.ts';
import { type AdminRequest, awaitsLevel, type Failure } from '../../gateway/index.ts';
import { Backoff, LoggedReasons } from '../../platform/index.ts';
import type { DutyDeps } from '../duty.ts';
import type { Fitness } from '../fitness/fitness.ts';

interface LevelRiseDeps extends DutyDeps {
  readonly fitness: Pick<Fitness, 'reachesMajority'>;
}

/**
 * In election timeouts. The pause after an answer doubles from `min` to `max`. `unanswered`: when a request counts as lost.
 * `max` is short, because it adds to the session TTL for which a restarted voter of a fleet declines to lead: see `ReturnWait`.
 */
const pauseTimeouts = { min: 0.5, max: 1, unanswered: 10 } as const;

/**
 * Brings a cluster to `servedLevel`, because its stored data can be of a lower level:
 *
 *   1. A leader raises the level as soon as it has caught up, despite a freeze and absent members. All members that can
 *      connect know that level, so no node loses its way back.
 *   2. A follower asks its leader to. A leader that does not take step 1 refuses while a member is down.
 *   3. After such a refusal, a voter asks for the leadership, and goes on with step 1.
 *
 * This is no `Duty`, because a follower acts too.
 */
export class LevelRise {
  readonly #deps: LevelRiseDeps;
  readonly #level: number;
  readonly #pauses: Backoff;
  readonly #logged = new LoggedReasons();
  /** The term in which this node has proposed the raise. */
  #proposedIn: number | undefined;
  /** The raise is proposed again after the next sweep. */
  #isRefusedByCore = false;
  #askedIn: number | undefined;
  #asksForLeadership = false;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #refusal: string | undefined;

  constructor(deps: LevelRiseDeps) {
    const { options, electionTimeoutMs: ms } = deps;
    this.#deps = deps;
    this.#level = options.servedLevel ?? servedLevel;
    this.#pauses = new Backoff({ minMs: pauseTimeouts.min * ms, maxMs: pauseTimeouts.max * ms });
  }

  /** Whether the lock table of this node is below the level. */
  get isPending(): boolean {
    return this.#deps.table().level < this.#level;
  }

  /** Why this node opens no session for its process; undefined if it does. */
  get wait(): Failure | undefined {
    return this.isPending ? awaitsLevel(this.#deps.table().level, this.#refusal) : undefined;
  }

  get asksForLeadership(): boolean {
    return this.#asksForLeadership && this.isPending;
  }

  /** Call it at the end of each turn in which this node leads and has caught up. */
  lead(term: number): void {
    if (this.#proposedIn === term || this.#isRefusedByCore || !this.isPending) return;
    this.#proposedIn = term;
    this.#deps.propose({ kind: 'raise-level', level: this.#level }, () => {
      this.#proposedIn = undefined;
      this.#isRefusedByCore = true;
    });
    this.#deps.wake();
  }

  /** Call it once per heartbeat interval, in every role. */
  sweep({ role, leader, term }: CoreStatus, now: number): void {
    this.#isRefusedByCore = false;
    if (!this.isPending || role === 'leader' || leader === undefined) return;
    // A leader that knows more raises the level by itself, and the request would take it beyond a freeze.
    if (this.#deps.health.of(leader).hello?.levels?.max !== this.#level) return;
    if (term !== this.#askedIn) this.#pauses.reset();
    else if (now < this.#pausedUntil) return;
    this.#askedIn = term;
    this.#ask(leader, { kind: 'level' }, ({ code, text }) => {
      if (code === 'UPGRADE_PENDING' && this.isPending) this.#refused(leader, term, text);
    });
  }

  #refused(leader: MemberId, term: number, text: string): void {
    const { status, table, fitness, logger } = this.#deps;
    this.#refusal = text;
    if (this.#logged.admit(text)) logger.warn({}, `this node is not ready: ${awaitsLevel(table().level, text).text}`);
    const { self, configuration } = status();
    // A transfer to a node that cannot win the election would only keep the cluster from its work.
    if (!configuration.voters.some(({ id }) => id === self) || !fitness.reachesMajority) return;
    this.#ask(leader, { kind: 'transfer', term, to: nodeIdOf(self) });
  }

  #ask(leader: MemberId, request: AdminRequest, failed?: (failure: Failure) => void): void {
    const { askMember, clock, electionTimeoutMs } = this.#deps;
    this.#asksForLeadership = request.kind === 'transfer';
    this.#pausedUntil = clock.now() + pauseTimeouts.unanswered * electionTimeoutMs;
    askMember(leader, request, (outcome) => {
      this.#pausedUntil = clock.now() + this.#pauses.next();
      if (!outcome.ok) failed?.(outcome.failure);
    });
  }
}
