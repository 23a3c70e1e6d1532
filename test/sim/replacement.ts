import type { Configuration, Member, MemberId } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import { type CoreSimulation, memberNamed } from './core-simulation.ts';
import type { Nemesis } from './nemesis.ts';
import type { Process } from './process.ts';

/** Replaces members, one at a time. Some have lost their disk and some are healthy. */
export class Replacement {
  readonly #simulation: CoreSimulation;
  readonly #nemesis: Nemesis;
  readonly #stream: RandomStream;
  /** Whether another change of members is in progress. */
  mustWait: () => boolean = () => false;
  #underway: { readonly victim: MemberId; readonly successor: Process } | undefined;

  constructor(simulation: CoreSimulation, nemesis: Nemesis) {
    this.#simulation = simulation;
    this.#nemesis = nemesis;
    this.#stream = new RandomStream(simulation.conditions.seed, 'replacement');
  }

  /** Whether a replacement is in progress. */
  get isUnderway(): boolean {
    return this.#underway !== undefined;
  }

  start(): void {
    const { every } = this.#simulation.conditions;
    if (every.replacement === undefined || this.#nemesis.isOver) return;
    this.#simulation.time.at(this.#stream.exponential(every.replacement), () => {
      this.begin();
      this.start();
    });
  }

  /** Begins a replacement now, unless another change is in progress. */
  begin(): void {
    if (this.isUnderway || this.mustWait()) return;
    const configuration = upToDateLeader(this.#simulation)?.status?.configuration;
    if (configuration === undefined || this.#nemesis.isOver || !isSettled(configuration)) return;
    const victim = this.#stream.pick(configuration.voters).id;
    const [slot, incarnation] = victim.split('.');
    const member = memberNamed(`${slot}.${Number(incarnation) + 1}`);
    if (this.#simulation.processes.has(member.id)) return;
    // With two voters, none can be missing. With three or more, one may lose its disk until it is replaced.
    // That does not apply while another one stays away, or the replacement would mostly wait for it.
    const isLost = configuration.voters.length > 2 && !this.#nemesis.keepsAnyDown && this.#stream.chance(0.5);
    if (isLost) this.#nemesis.destroy(victim);
    const successor = this.#simulation.add(member, { voters: [], outgoing: [], learners: [] });
    this.#underway = { victim, successor };
    this.#ask();
  }

  /** Requests the replacement until it is complete, because a later leader may not have the entry. */
  #ask(): void {
    if (this.#underway === undefined) return;
    const { victim, successor } = this.#underway;
    const { leader, conditions, time, requests } = this.#simulation;
    const known = leader?.status?.configuration;
    // Until the last step is committed, a later leader may still need the former voters.
    const isCommitted = leader?.status !== undefined && leader.status.configIndex <= leader.status.commitIndex;
    if (known !== undefined && isVoter(known, successor.id) && isSettled(known) && isCommitted) {
      this.#finish(victim);
      return;
    }
    const isAsked = known?.learners.some(({ id }) => id === successor.id) === true;
    if (leader !== undefined && !isAsked) requests.replace(leader, successor, { replaces: victim, settle: () => {} });
    time.at(conditions.electionTimeout * 2, () => this.#ask());
  }

  #finish(victim: MemberId): void {
    this.#underway = undefined;
    this.#simulation.checker.count('replacements');
    // Half of the replaced members continue to run. They must not disturb the cluster.
    if (this.#stream.chance(0.5)) this.#nemesis.destroy(victim);
  }
}

const isVoter = ({ voters }: Configuration, id: MemberId): boolean => voters.some((voter: Member) => voter.id === id);

/**
 * The leader, unless a later one has committed entries. A paused or isolated leader can outlast its successor, and
 * still count members that have left or lost their disk. A fault chosen from its voters could take the majority away.
 */
export function upToDateLeader({ leader, checker }: CoreSimulation): Process | undefined {
  return (leader?.status?.term ?? 0) >= checker.committedTerm ? leader : undefined;
}

/** Whether no membership change is in progress. */
export const isSettled = ({ outgoing, learners }: Configuration): boolean =>
  outgoing.length === 0 && learners.length === 0;
