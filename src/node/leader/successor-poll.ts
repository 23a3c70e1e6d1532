import type { MemberId } from '../../../raft/index.ts';
import type { AdminOutcome } from '../../gateway/index.ts';
import type { DutyDeps } from '../duty.ts';
import { describeMember, type FaultOf } from '../health/faults.ts';
import type { SuccessorCriteria } from '../health/questions.ts';

interface SuccessorPollDeps extends Pick<DutyDeps, 'askPeer'> {
  /** Voters other than this node. */
  readonly among: readonly MemberId[];
  /** The strictest first. */
  readonly criteria: readonly SuccessorCriteria[];
  /** Why the voter cannot become leader, whatever it would say. */
  readonly obstacleOf: FaultOf;
  /** Says that the voter answers slowly. A follower does not know that of itself, unless it probes its links. */
  readonly sicknessOf: FaultOf;
  /** Called after `ask`, and after each answer. */
  readonly changed: () => void;
}

/** A voter and the position of the criteria that it meets. A lower rank is better. */
interface Candidacy {
  readonly voter: MemberId;
  readonly rank: number;
}

/** Asks voters which criteria they meet. All questions leave at once, so that a silent voter holds up none of them. */
export class SuccessorPoll {
  readonly #deps: SuccessorPollDeps;
  readonly #unanswered = new Set<Candidacy>();
  readonly #refusals = new Map<MemberId, string>();
  #best: Candidacy | undefined;

  constructor(deps: SuccessorPollDeps) {
    this.#deps = deps;
  }

  /** The first voter that has agreed to the strictest criteria so far. */
  get best(): MemberId | undefined {
    return this.#best?.voter;
  }

  /** Whether no missing answer can change `best`. */
  get isDecided(): boolean {
    return [...this.#unanswered].every((candidacy) => !this.#beatsBest(candidacy));
  }

  /** Why each voter cannot become leader, if there is no `best`. */
  get reasons(): readonly string[] {
    return this.#deps.among.map((voter) => this.#refusals.get(voter) ?? describeMember(voter, { cause: 'silent' }));
  }

  /** Asks all voters that owe no answer. */
  ask(): void {
    const { among, obstacleOf, changed } = this.#deps;
    const owing = new Set([...this.#unanswered].map(({ voter }) => voter));
    for (const voter of among.filter((each) => !owing.has(each))) {
      const obstacle = obstacleOf(voter);
      if (obstacle === undefined) this.#askVoter(voter);
      else this.#refusals.set(voter, describeMember(voter, obstacle));
    }
    changed();
  }

  #askVoter(voter: MemberId): void {
    const { criteria, sicknessOf, askPeer } = this.#deps;
    const sickness = sicknessOf(voter);
    for (const [rank, wanted] of criteria.entries()) {
      if (sickness !== undefined && wanted.delayMax !== undefined) {
        this.#refusals.set(voter, describeMember(voter, sickness));
      } else {
        const candidacy = { voter, rank };
        this.#unanswered.add(candidacy);
        askPeer(voter, { kind: 'can-take-over', ...wanted }, (answer) => this.#onAnswer(candidacy, answer));
      }
    }
  }

  #onAnswer(candidacy: Candidacy, answer: AdminOutcome): void {
    this.#unanswered.delete(candidacy);
    if (answer.ok && this.#beatsBest(candidacy)) this.#best = candidacy;
    if (!answer.ok && answer.failure.code !== 'CONNECTION') this.#refusals.set(candidacy.voter, answer.failure.text);
    this.#deps.changed();
  }

  #beatsBest({ rank }: Candidacy): boolean {
    return this.#best === undefined || rank < this.#best.rank;
  }
}
