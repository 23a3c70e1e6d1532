import { type Configuration, isJoint, type MemberChange, type MemberId } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import type { CoreSimulation } from './core-simulation.ts';
import type { Nemesis } from './nemesis.ts';
import { type Replacement, upToDateLeader } from './replacement.ts';

/** Takes the vote from members, which keep running, and gives it back later. Only one change at a time. */
export class VoterChanges {
  readonly #simulation: CoreSimulation;
  readonly #nemesis: Nemesis;
  readonly #replacement: Replacement;
  readonly #stream: RandomStream;
  /** Former voters, in the order in which they left. */
  readonly #former: MemberId[] = [];
  #wanted: readonly MemberId[] | undefined;

  constructor(simulation: CoreSimulation, nemesis: Nemesis, replacement: Replacement) {
    this.#simulation = simulation;
    this.#nemesis = nemesis;
    this.#replacement = replacement;
    this.#stream = new RandomStream(simulation.conditions.seed, 'voters');
    replacement.mustWait = () => this.isUnderway;
  }

  get isUnderway(): boolean {
    return this.#wanted !== undefined;
  }

  start(): void {
    const { conditions, time } = this.#simulation;
    if (!conditions.faults.includes('voters') || this.#nemesis.isOver) return;
    time.at(this.#stream.exponential(conditions.electionTimeout * 6), () => {
      if (this.#wanted === undefined && !this.#replacement.isUnderway) this.#begin();
      this.start();
    });
  }

  #begin(): void {
    const configuration = upToDateLeader(this.#simulation)?.status?.configuration;
    if (configuration === undefined || this.#nemesis.isOver || !isPlain(configuration)) return;
    const voters = configuration.voters.map(({ id }) => id);
    const [returning] = this.#former;
    if (returning !== undefined && (voters.length === 1 || this.#stream.chance(0.6))) {
      this.#former.shift();
      this.#wanted = [...voters, returning];
    } else if (voters.length > 1) {
      const leaving = this.#stream.pick(voters);
      this.#former.push(leaving);
      this.#wanted = voters.filter((id) => id !== leaving);
    }
    this.#ask();
  }

  /** Requests the next step until the change is committed, because a later leader may not have the entry. */
  #ask(): void {
    const wanted = this.#wanted;
    if (wanted === undefined) return;
    const { time, conditions, requests, checker } = this.#simulation;
    const leader = upToDateLeader(this.#simulation);
    const status = leader?.status;
    if (leader !== undefined && status !== undefined && isPlain(status.configuration)) {
      const voters = status.configuration.voters.map(({ id }) => id);
      const isDone = voters.length === wanted.length && voters.every((id) => wanted.includes(id));
      if (isDone && status.configIndex <= status.commitIndex) {
        this.#wanted = undefined;
        checker.count('voter changes');
        return;
      }
      if (!isDone) requests.change(leader, this.#nextChange(status.configuration, wanted));
    }
    time.at(conditions.electionTimeout, () => this.#ask());
  }

  #nextChange({ voters, learners }: Configuration, wanted: readonly MemberId[]): MemberChange {
    const known = new Set([...voters, ...learners].map(({ id }) => id));
    const newcomer = wanted.find((id) => !known.has(id));
    const member = newcomer === undefined ? undefined : this.#simulation.processes.get(newcomer)?.member;
    return member === undefined ? { kind: 'set-voters', voters: wanted } : { kind: 'add-learner', member };
  }
}

/** Whether no change of voters is in progress. */
const isPlain = (configuration: Configuration): boolean =>
  !isJoint(configuration) && configuration.learners.every(({ replaces }) => replaces === undefined);
