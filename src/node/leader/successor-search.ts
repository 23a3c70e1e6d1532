import type { CoreStatus, LogIndex, MemberId, Term } from '../../../raft/index.ts';
import { Backoff } from '../../platform/index.ts';
import type { DutyDeps } from '../duty.ts';
import type { Fitness, TransferPlan } from '../fitness/fitness.ts';
import { isSettled } from '../membership/member-view.ts';
import type { LeaderTransfers, TransferEnd } from './leader-transfers.ts';

interface SuccessorSearchDeps extends Pick<DutyDeps, 'electionTimeoutMs' | 'logger'> {
  readonly fitness: Pick<Fitness, 'plan'>;
  /** Whether this leader waits before it opens sessions. Another one would begin that wait anew. */
  readonly isBeginning: () => boolean;
}

/**
 * In election timeouts. `every`: how often the voters are asked. `min` and `max`: the pause after a transfer, which doubles
 * with each one that failed or whose successor did not last. `quiet`: how long a search goes on before the log says why.
 */
const paces = {
  sick: { every: 0.2, min: 0.25, max: 16, quiet: 5 },
  avoiding: { every: 1, min: 2, max: 256, quiet: 0 },
} as const;

type Urgency = keyof typeof paces;

/** A successor has lasted if this node has followed for this many election timeouts. */
const lastingTimeouts = 30;

/** Where the log of this leader has ended. */
interface LogMark {
  readonly term: Term;
  readonly at: number;
  readonly lastIndex: LogIndex;
  /** The same an election timeout earlier. A voter that has not reached it is too slow to lead. */
  readonly earlierIndex: LogIndex | undefined;
}

/** Looks for a fitter leader, for as long as this node leads and is unfit. */
export class SuccessorSearch {
  readonly #deps: SuccessorSearchDeps;
  readonly #pauses: Readonly<Record<Urgency, { readonly backoff: Backoff; until: number }>>;
  #mark: LogMark | undefined;
  #ledAt = 0;
  #searchesSince: number | undefined;
  /** For each urgency, the term for which the log says why this node still leads. */
  readonly #explained = new Map<Urgency, Term>();

  constructor(deps: SuccessorSearchDeps) {
    const backoffOf = ({ min, max }: (typeof paces)[Urgency]): Backoff =>
      new Backoff({ minMs: min * deps.electionTimeoutMs, maxMs: max * deps.electionTimeoutMs });
    this.#deps = deps;
    this.#pauses = {
      sick: { backoff: backoffOf(paces.sick), until: 0 },
      avoiding: { backoff: backoffOf(paces.avoiding), until: 0 },
    };
  }

  /** Call it once per heartbeat interval, in every role. `transfers`: those of this term, if this node leads. */
  sweep(status: CoreStatus, transfers: LeaderTransfers | undefined, now: number): void {
    const { electionTimeoutMs, fitness, isBeginning } = this.#deps;
    if (transfers === undefined || !status.leads) return this.#follow(status, now);
    this.#ledAt = now;
    const { earlierIndex } = this.#markLog(status, now);
    const { plan } = fitness;
    this.#searchesSince = plan && (this.#searchesSince ?? now);
    if (plan === undefined || transfers.isUnderWay || !isSettled(status)) return;
    const urgency = urgencyOf(plan);
    if (urgency === 'avoiding' && (earlierIndex === undefined || isBeginning())) return;
    const pause = this.#pauses[urgency];
    const among = votersAt(earlierIndex ?? 0, status);
    if (now < pause.until || among.length === 0) return;
    pause.until = now + paces[urgency].every * electionTimeoutMs;
    transfers.start(among, plan, (end) => this.#onEnd(end, plan, status.term));
  }

  #markLog({ term, lastIndex }: CoreStatus, now: number): LogMark {
    const former = this.#mark?.term === term ? this.#mark : undefined;
    if (former !== undefined && now - former.at < this.#deps.electionTimeoutMs) return former;
    this.#mark = { term, at: now, lastIndex, earlierIndex: former?.lastIndex };
    return this.#mark;
  }

  #follow({ leader }: CoreStatus, now: number): void {
    this.#searchesSince = undefined;
    if (leader === undefined || now - this.#ledAt < lastingTimeouts * this.#deps.electionTimeoutMs) return;
    for (const pause of Object.values(this.#pauses)) {
      pause.backoff.reset();
      pause.until = 0;
    }
  }

  #onEnd(end: TransferEnd, plan: TransferPlan, term: Term): void {
    const { logger, electionTimeoutMs } = this.#deps;
    const urgency = urgencyOf(plan);
    const pause = this.#pauses[urgency];
    if (end.kind !== 'declined') pause.until = this.#ledAt + pause.backoff.next();
    if (end.kind === 'transferred' || this.#explained.get(urgency) === term) return;
    const searchedMs = this.#ledAt - (this.#searchesSince ?? this.#ledAt);
    if (searchedMs < paces[urgency].quiet * electionTimeoutMs) return;
    this.#explained.set(urgency, term);
    logger.info({}, `this node ${plan.reason}, but ${end.failure.text}`);
  }
}

const urgencyOf = ({ kind }: TransferPlan): Urgency => (kind === 'avoiding' ? 'avoiding' : 'sick');

/** The other voters whose logs have reached `index`. */
const votersAt = (index: LogIndex, { progress, configuration }: CoreStatus): readonly MemberId[] =>
  progress
    .filter(({ id, match }) => match >= index && configuration.voters.some((voter) => voter.id === id))
    .map(({ id }) => id);
