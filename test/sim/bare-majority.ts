import { type Configuration, decodeConfiguration, isJoint, isVoter, type Member, membersOf } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import type { CoreSimulation } from './core-simulation.ts';
import type { Nemesis } from './nemesis.ts';
import type { Process } from './process.ts';
import { Violation } from './violation.ts';
import type { Workload } from './workload.ts';

/**
 * The deadline, in election timeouts on the slowest clock. It grows with the log, because a leader outside the majority keeps its
 * slow disk and links, and may have to write and send each entry alone.
 */
const timeoutsAllowed = { base: 200, perEntry: 5 };

/** After each such number of them, the exception of G11 is looked for. */
const exceptionTimeouts = 30;

const writesServed = 3;

/** What happens to a member outside the majority, besides the faults that it has already. */
const lastingFaults = ['none', 'crash', 'crash', 'pause', 'stall', 'isolate', 'deaf', 'mute', 'mesh'] as const;

/**
 * Checks rule L7, the guarantee G11: a connected majority serves, whatever the other members do. Only a bare majority is
 * healed, and all other faults stay.
 *
 * Two configurations can matter: the committed one, and that in the newest log of the healed members, because its owner
 * votes for no other. A majority is healed in each, and in both halves of a joint one.
 */
export class BareMajority {
  readonly #simulation: CoreSimulation;
  readonly #nemesis: Nemesis;
  readonly #workload: Workload;
  readonly #stream: RandomStream;
  readonly #healed = new Set<Process>();
  /** For each leader that has a write without an answer, the term of that write. */
  readonly #writing = new Map<Process, number>();
  /** The newest configuration that any member has applied. */
  #committed: { readonly index: number; readonly configuration: Configuration };
  #served = 0;

  /** Call it before the first step of the simulation. */
  constructor(simulation: CoreSimulation, nemesis: Nemesis, workload: Workload) {
    this.#simulation = simulation;
    this.#nemesis = nemesis;
    this.#workload = workload;
    this.#stream = new RandomStream(simulation.conditions.seed, 'majority');
    const voters = [...simulation.processes.values()].map(({ member }) => member);
    this.#committed = { index: 0, configuration: { voters, outgoing: [], learners: [] } };
    simulation.onApplied.push((_member, { kind, index, payload }) => {
      if (kind !== 'configuration' || index <= this.#committed.index) return;
      this.#committed = { index, configuration: decodeConfiguration(payload) };
    });
  }

  check(): void {
    const { time, conditions, processes } = this.#simulation;
    this.#nemesis.freeze();
    const order = this.#order();
    this.#healMajorities(order);
    this.#count();
    for (const process of processes.values()) if (!this.#healed.has(process)) this.#harm(process);
    // A leader with a slow disk also replicates entries that it has only in memory, and the next write waits behind them.
    const end = Math.max(...order.map(({ disk, status }) => Math.max(disk.log.last.index, status?.lastIndex ?? 0)));
    const slowest = conditions.electionTimeout / 0.8;
    const timeouts = timeoutsAllowed.base + timeoutsAllowed.perEntry * end;
    const deadline = time.now + timeouts * slowest;
    let exceptionAt = time.now + exceptionTimeouts * slowest;
    while (this.#served < writesServed) {
      this.#healMajorities(order);
      if (time.now > exceptionAt) {
        this.#healBesideLostPromotion(order);
        exceptionAt += exceptionTimeouts * slowest;
      }
      if (time.now > deadline) {
        const names = [...this.#healed].map(({ id }) => id).join(' ');
        throw new Violation('L7', `the majority ${names} does not serve within ${timeouts} election timeouts`);
      }
      this.#write();
      this.#simulation.runUntil(time.now + slowest / 5);
    }
  }

  /** Who is healed first. In half of the runs, it is the member with the oldest log, and then those that came last. */
  #order(): readonly Process[] {
    const members = [...this.#simulation.processes.values()].filter(({ id }) => !this.#nemesis.isGone(id));
    if (this.#stream.chance(0.5)) {
      const ranked = members.map((process) => ({ process, rank: this.#stream.unit() }));
      return ranked.sort((one, other) => one.rank - other.rank).map(({ process }) => process);
    }
    const voters = members.filter(({ id }) => isVoter(this.#committed.configuration, id));
    return [...new Set([...voters.sort(byLog).slice(0, 1), ...members.toReversed()])];
  }

  #healMajorities(order: readonly Process[]): void {
    for (let before = -1; before < this.#healed.size;) {
      before = this.#healed.size;
      for (const configuration of [this.#committed.configuration, this.#newest()?.status?.configuration]) {
        this.#healMajority(configuration?.voters ?? [], order);
        this.#healMajority(configuration?.outgoing ?? [], order);
      }
    }
  }

  /**
   * The exception of G11. The newest log of a voter has a joint configuration that a later leader has dropped. It promotes a
   * learner whose log is of that later term. So the learner refuses its vote, and cannot campaign either.
   */
  #healBesideLostPromotion(order: readonly Process[]): void {
    const votes = ({ id, status }: Process): boolean => status !== undefined && isVoter(status.configuration, id);
    const candidate = [...this.#healed].filter(votes).sort(byLog).at(-1);
    if (candidate?.status === undefined || !isJoint(candidate.status.configuration)) return;
    const { configuration, configIndex } = candidate.status;
    const refuses = (learner: Process): boolean =>
      !votes(learner) &&
      learner.disk.log.last.term > candidate.disk.log.last.term &&
      (learner.status?.configIndex ?? configIndex) < configIndex;
    const isBlocked = [...this.#healed].some(
      (process) => configuration.voters.some(({ id }) => id === process.id) && refuses(process),
    );
    if (isBlocked) this.#healMajority(configuration.voters, order, refuses);
  }

  #healMajority(voters: readonly Member[], order: readonly Process[], refuses = (_: Process) => false): void {
    const ids = new Set(voters.map(({ id }) => id));
    const hasMajority = (): boolean =>
      [...this.#healed].filter((process) => ids.has(process.id) && !refuses(process)).length * 2 > ids.size;
    for (const process of order) {
      if (hasMajority()) return;
      if (!ids.has(process.id) || this.#healed.has(process) || this.#nemesis.isGone(process.id)) continue;
      this.#healed.add(process);
      this.#nemesis.heal(process);
    }
  }

  /** The healed member with the most up-to-date log. */
  #newest(): Process | undefined {
    return [...this.#healed].sort(byLog).at(-1);
  }

  #harm(process: Process): void {
    const { network, processes } = this.#simulation;
    const fault = this.#stream.pick(lastingFaults);
    if (fault === 'crash') process.crash();
    if (fault === 'pause') process.pause();
    if (fault === 'stall') process.disk.stall(Number.MAX_SAFE_INTEGER);
    const isCut = (shape: 'deaf' | 'mute'): boolean =>
      fault === shape || fault === 'isolate' || (fault === 'mesh' && this.#stream.chance(0.5));
    for (const other of processes.keys()) {
      if (isCut('deaf')) network.cut(other, process.id);
      if (isCut('mute')) network.cut(process.id, other);
    }
  }

  /** Any leader may serve, also one outside the majority: each of its commits needs a member of the majority. */
  #write(): void {
    for (const process of this.#simulation.up) {
      const { status } = process;
      if (status?.role !== 'leader' || this.#writing.get(process) === status.term) continue;
      this.#writing.set(process, status.term);
      this.#workload.write(process, (isDone) => {
        this.#writing.delete(process);
        if (isDone) this.#served += 1;
      });
    }
  }

  #count(): void {
    const { checker } = this.#simulation;
    const newest = this.#newest()?.status;
    checker.count('bare majorities');
    if (newest !== undefined && isJoint(newest.configuration)) checker.count('bare majorities of joint configurations');
    const knowsAll = ({ status }: Process): boolean =>
      [...this.#healed].every(
        ({ id }) => status === undefined || membersOf(status.configuration).some((member) => member.id === id),
      );
    if (![...this.#healed].every(knowsAll)) checker.count('bare majorities with strangers');
  }
}

/** The least up-to-date log first. */
const byLog = ({ disk: { log: one } }: Process, { disk: { log: other } }: Process): number =>
  one.last.term - other.last.term || one.last.index - other.last.index;
