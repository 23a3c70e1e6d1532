import { type CoreStatus, type MemberChange, membersOf, type ProposalAnswer } from '../../../raft/index.ts';
import type { Founders } from '../../commands/index.ts';
import type { Failure } from '../../gateway/index.ts';
import { areEnoughFounders, tooFewFounders } from './founder-rule.ts';
import { isSettled } from './member-view.ts';

export interface MemberProposalsDeps {
  readonly status: () => CoreStatus;
  readonly founders: () => Founders | undefined;
  /** Whether an entry is awaited that changes who may vote: the founders, or the observers. */
  readonly areVotersFixed: () => boolean;
  /** Passes the change to the core. Returns the id under which `answered` is called. */
  readonly feed: (change: MemberChange) => number;
}

/** `busy`: nothing was proposed, and the caller can try again later. */
export type Proposed = 'proposed' | 'busy' | Failure;

/**
 * The only way in which a leader adds or removes members or gives them votes, whether an administrator, a leaving node or a
 * policy asks for it. So the rules about voters are checked here and nowhere else. The replacement of a lost disk and a new
 * address do not pass here, because they keep the names of the voters.
 */
export class MemberProposals {
  readonly #deps: MemberProposalsDeps;
  #open: { readonly id: number; readonly answered: (answer: ProposalAnswer) => void } | undefined;

  constructor(deps: MemberProposalsDeps) {
    this.#deps = deps;
  }

  /** Whether no change is under way, so that the next one can be planned from the present configuration. */
  get isIdle(): boolean {
    const status = this.#deps.status();
    return this.#open === undefined && status.leads && isSettled(status);
  }

  /** Proposes the change unless a rule forbids it. `answered` is called with the answer of the core. */
  propose(change: MemberChange, answered: (answer: ProposalAnswer) => void = () => undefined): Proposed {
    if (!this.isIdle || (change.kind === 'set-voters' && this.#deps.areVotersFixed())) return 'busy';
    const refusal = this.#refusalOf(change);
    if (refusal !== undefined) return refusal;
    this.#open = { id: this.#deps.feed(change), answered };
    return 'proposed';
  }

  answered(answer: ProposalAnswer): void {
    const open = this.#open;
    if (open?.id !== answer.id) return;
    this.#open = undefined;
    open.answered(answer);
  }

  #refusalOf(change: MemberChange): Failure | undefined {
    const founders = this.#deps.founders();
    if (change.kind !== 'set-voters' || founders === undefined) return undefined;
    const voters = membersOf(this.#deps.status().configuration).filter(({ id }) => change.voters.includes(id));
    return areEnoughFounders(voters, founders) ? undefined : tooFewFounders(voters, founders);
  }
}
