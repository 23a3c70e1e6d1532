import type { CoreStatus, LogIndex, Term } from '../../../raft/index.ts';
import type { Logger } from '../../platform/index.ts';
import { isSettled } from '../membership/member-view.ts';
import type { LeaderTransfers, TransferEnd } from './leader-transfers.ts';

interface LeadershipAvoidanceDeps {
  readonly transfers: Pick<LeaderTransfers, 'start' | 'isUnderWay'>;
  readonly electionTimeout: number;
  readonly logger: Logger;
  /** Whether this leader waits before it opens sessions. Another one would begin that wait anew. */
  readonly isBeginning: () => boolean;
}

/** The pause after a transfer, in election timeouts. It doubles with each one whose successor did not last. */
const pauses = { min: 2, max: 256 } as const;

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
  #pause: number = pauses.min;
  #pausedUntil = 0;
  #ledAt = 0;
  /** The term for which the log says why this node still leads. */
  #explained: Term | undefined;

  constructor(deps: LeadershipAvoidanceDeps) {
    this.#deps = deps;
  }

  /** Call it once per heartbeat interval, in every role. */
  sweep(status: CoreStatus, now: number): void {
    const { transfers, electionTimeout, isBeginning } = this.#deps;
    if (!status.leads) return this.#follow(status, now);
    this.#ledAt = now;
    const { term, lastIndex, progress, configuration } = status;
    const before = this.#lastLook?.term === term ? this.#lastLook : undefined;
    if (before !== undefined && now - before.at < electionTimeout) return;
    this.#lastLook = { term, lastIndex, at: now };
    if (before === undefined || now < this.#pausedUntil) return;
    if (transfers.isUnderWay || !isSettled(status) || isBeginning()) return;
    const among = progress
      .filter(({ id, match }) => match >= before.lastIndex && configuration.voters.some((voter) => voter.id === id))
      .map(({ id }) => id);
    if (among.length > 0) transfers.start({ among, mayAvoid: false }, now, (end) => this.#ended(end, term));
  }

  #follow({ leader }: CoreStatus, now: number): void {
    if (leader === undefined || now - this.#ledAt < lastingTimeouts * this.#deps.electionTimeout) return;
    this.#pause = pauses.min;
    this.#pausedUntil = 0;
  }

  #ended(end: TransferEnd, term: Term): void {
    const { logger, electionTimeout } = this.#deps;
    if (end.kind !== 'declined') {
      this.#pausedUntil = this.#ledAt + this.#pause * electionTimeout;
      this.#pause = Math.min(pauses.max, 2 * this.#pause);
    }
    if (end.kind === 'handed-on') return logger.info({}, 'this node avoids leadership, and has handed it on');
    if (this.#explained !== term) logger.info({}, `this node avoids leadership, but ${end.failure.text}`);
    this.#explained = term;
  }
}
