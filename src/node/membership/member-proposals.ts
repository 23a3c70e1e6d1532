import { type Input, type MemberChange, membersOf, type ProposalAnswer } from '../../../raft/index.ts';
import type { Founders, MemberSettings } from '../../commands/index.ts';
import type { Failure } from '../../gateway/index.ts';
import type { DutyDeps } from '../duty.ts';
import type { Fitness } from '../fitness/fitness.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import type { ChangeRecords } from './change-records.ts';
import { areEnoughFounders, refusalOfOthers, tooFewFounders } from './founder-rule.ts';
import { isSettled } from './member-view.ts';

/** What the duties that change the members can use. */
export interface MembershipDeps extends DutyDeps {
  readonly settings: () => MemberSettings;
  readonly founders: () => Founders | undefined;
  readonly members: Pick<PeerRegistry, 'joinRequestOf' | 'moved'>;
  readonly fitness: Pick<Fitness, 'isStopping' | 'sickness'>;
  readonly proposals: MemberProposals;
  /** Checks no rule, so it is only for changes that keep the names of the voters. Others go through `proposals`. */
  readonly proposeChange: ProposeChange;
}

/** Passes a change of the configuration to the core. `done` gets its answer in the next turn, unless the node stops. */
export type ProposeChange = (change: ConfigurationChange, done: (answer: ProposalAnswer) => void) => void;

type ConfigurationChange = WithoutId<
  Extract<Input, { readonly kind: 'change-members' | 'replace' | 'update-address' }>
>;

type WithoutId<Proposal> = Proposal extends unknown ? Omit<Proposal, 'id'> : never;

type MemberProposalsDeps = Pick<MembershipDeps, 'options' | 'status' | 'table' | 'proposeChange'>;

/** `busy`: nothing was proposed, and the caller can try again later. */
export type Proposed = 'proposed' | 'busy' | Failure;

/**
 * The only way in which a leader adds or removes members or gives them votes, whether an administrator, a leaving node or a
 * policy asks for it. So the rules about voters are checked here and nowhere else. The replacement of a lost disk and a new
 * address do not pass here, because they keep the names of the voters.
 */
export class MemberProposals {
  readonly #deps: MemberProposalsDeps;
  readonly #records: Pick<ChangeRecords, 'settle'>;
  readonly #areVotersFixed: () => boolean;
  #isAsked = false;

  /** `areVotersFixed`: whether an entry is awaited that changes who may vote: the founders, or the observers. */
  constructor(deps: MemberProposalsDeps, records: Pick<ChangeRecords, 'settle'>, areVotersFixed: () => boolean) {
    this.#deps = deps;
    this.#records = records;
    this.#areVotersFixed = areVotersFixed;
  }

  /** Whether no change is under way, so that the next one can be planned from the present configuration. */
  get isIdle(): boolean {
    const status = this.#deps.status();
    return !this.#isAsked && status.leads && isSettled(status);
  }

  /** Proposes the change unless a rule forbids it. `done` is called with the answer of the core. */
  propose(change: MemberChange, done: (answer: ProposalAnswer) => void = () => undefined): Proposed {
    if (!this.isIdle || (change.kind === 'set-voters' && this.#areVotersFixed())) return 'busy';
    if (!this.#records.settle()) return 'busy';
    const refusal = this.#refusalOf(change);
    if (refusal !== undefined) return refusal;
    this.#isAsked = true;
    this.#deps.proposeChange({ kind: 'change-members', change }, (answer) => {
      this.#isAsked = false;
      done(answer);
    });
    return 'proposed';
  }

  #refusalOf(change: MemberChange): Failure | undefined {
    const { founders } = this.#deps.table();
    if (change.kind !== 'set-voters' || founders === undefined) return undefined;
    const { configuration } = this.#deps.status();
    const voters = membersOf(configuration).filter(({ id }) => change.voters.includes(id));
    const refusal = this.#deps.options.onlyFoundersVote
      ? refusalOfOthers(configuration.voters, voters, founders)
      : undefined;
    if (refusal !== undefined) return refusal;
    return areEnoughFounders(voters, founders) ? undefined : tooFewFounders(voters, founders);
  }
}
