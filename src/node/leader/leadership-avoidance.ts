import type { CoreStatus, LogIndex, Term } from '../../../raft/index.ts';
import { Backoff } from '../../platform/index.ts';
import type { DutyDeps } from '../duty.ts';
import { isSettled } from '../membership/member-view.ts';
import type { LeaderTransfers, TransferEnd } from './leader-transfers.ts';

interface LeadershipAvoidanceDeps extends Pick<DutyDeps, 'electionTimeoutMs' | 'logger'> {
  /** Whether this leader waits before it opens sessions. Another one would begin that wait anew. */
  readonly isBeginning: () => boolean;
}

/** The pause after a transfer, in election timeouts. It doubles with each one whose successor did not last. */
const pauseTimeouts = { min: 2, max: 256 } as const;

/** A successor has lasted if this node has followed for so many election timeouts. */
const lastingTimeouts = 30;

/**
 * The option `avoidLeadership`: while this node leads, it looks for a successor once per election timeout. Leadership
 * cannot circle among nodes with the option, because they decline it. A successor may also fail, or hand leadership back
 * because its disk is full or its process is busy. Then the pauses between transfers grow.
 */
export class LeadershipAvoidance {
  readonly #deps: LeadershipAvoidanceDeps;
  /** The end of the log at the last look. A voter that has not reached it since is too slow to lead. */
  #lastLook: { readonly term: Term; readonly lastIndex: LogIndex; readonly at: number } | undefined;
  readonly #pauses: Backoff;
  #pausedUntil = 0;
  #ledAt = 0;
  /** The term for which the log says why this node still leads. */
  #explained: Term | undefined;

  constructor(deps: LeadershipAvoidanceDeps) {
    const { electionTimeoutMs } = deps;
    this.#deps = deps;
    this.#pauses = new Backoff({
      minMs: pauseTimeouts.min * electionTimeoutMs,
      maxMs: pauseTimeouts.max * electionTimeoutMs,
    });
  }

  /** Call it once per heartbeat interval, in every role. `transfers`: those of this term, if this node leads. */
  sweep(status: CoreStatus, transfers: LeaderTransfers | undefined, now: number): void {
    const { electionTimeoutMs, isBeginning } = this.#deps;
    if (transfers === undefined || !status.leads) return this.#follow(status, now);
    this.#ledAt = now;
    const { term, lastIndex, progress, configuration } = status;
    const before = this.#lastLook?.term === term ? this.#lastLook : undefined;
    if (before !== undefined && now - before.at < electionTimeoutMs) return;
    this.#lastLook = { term, lastIndex, at: now };
    if (before === undefined || now < this.#pausedUntil) return;
    if (transfers.isUnderWay || !isSettled(status) || isBeginning()) return;
    const among = progress
      .filter(({ id, match }) => match >= before.lastIndex && configuration.voters.some((voter) => voter.id === id))
      .map(({ id }) => id);
    if (among.length > 0) transfers.start({ among, mayAvoid: false }, now, (end) => this.#ended(end, term));
  }

  #follow({ leader }: CoreStatus, now: number): void {
    if (leader === undefined || now - this.#ledAt < lastingTimeouts * this.#deps.electionTimeoutMs) return;
    this.#pauses.reset();
    this.#pausedUntil = 0;
  }

  #ended(end: TransferEnd, term: Term): void {
    const { logger } = this.#deps;
    if (end.kind !== 'declined') this.#pausedUntil = this.#ledAt + this.#pauses.next();
    if (end.kind === 'handed-on') return logger.info({}, 'this node avoids leadership, and has handed it on');
    if (this.#explained !== term) logger.info({}, `this node avoids leadership, but ${end.failure.text}`);
    this.#explained = term;
  }
}
