import { type Configuration, isJoint, membersOf, nodeIdOf } from '../../../raft/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { around, recur } from '../world/fault-plan.ts';
import { deadAfterMs } from './member-conditions.ts';
import type { NodeNemesis } from './nemesis.ts';
import type { NodeSimulation } from './node-simulation.ts';

/** The probability of a fault at each step of a change of members. Replacements are rare, so theirs is higher. */
const chances = { replacement: 0.5, other: 0.15 } as const;

/** A fault that is listed twice is twice as likely. */
const faultsOfLeaders = ['stop', 'stop', 'crash', 'isolation', 'isolation', 'stall', 'damage', 'absence'] as const;
const faultsOfOthers = ['stop', 'crash', 'stall', 'damage', 'damage', 'absence', 'absence'] as const;

type Fault = (typeof faultsOfLeaders)[number];

const isReplacement = ({ learners }: Configuration): boolean => learners.some(({ replaces }) => replaces !== undefined);

/** Faults for runs with an administrator: machines stay away for long, and faults hit changes of members half-way. */
export class MemberFaults {
  readonly #simulation: NodeSimulation;
  readonly #nemesis: NodeNemesis;
  readonly #stream: RandomStream;

  constructor(simulation: NodeSimulation, nemesis: NodeNemesis) {
    this.#simulation = simulation;
    this.#nemesis = nemesis;
    this.#stream = new RandomStream(simulation.conditions.seed, 'faults of members');
  }

  start(): void {
    const simulation = this.#simulation;
    const { administration, faults, safetyMs } = simulation.conditions;
    if (administration === undefined) return;
    if (faults.includes('absences'))
      recur(simulation, this.#stream, { fault: () => this.#loseMachine(), every: around(safetyMs / 4) });
    if (faults.includes('change-points')) simulation.onChangePoint = (leader, next) => this.#changing(leader, next);
  }

  /** Machines are lost, mostly those of voters. Some are replaced at once, by one without the data. */
  #loseMachine(): void {
    const { nodeIds } = this.#simulation;
    const voters = this.#simulation.memberChecker.history.current?.voters.map(({ id }) => nodeIdOf(id)) ?? nodeIds;
    const victim = this.#stream.pick(this.#stream.chance(0.7) ? voters : nodeIds);
    if (this.#stream.chance(0.5)) this.#switchOff(victim);
    else this.#damage(victim);
  }

  /** Returns false if the cluster cannot spare the disk. */
  #damage(nodeId: string): boolean {
    const { machines, diskDamage } = this.#simulation;
    if (machines.damaged.has(nodeId) || !machines.canSpare(nodeId)) return false;
    diskDamage.damage(nodeId, this.#stream);
    this.#nemesis.startLater(nodeId);
    return true;
  }

  /** The machine is away for longer than `deadAfter`. In most runs it returns only in the recovery. */
  #switchOff(nodeId: string): void {
    const simulation = this.#simulation;
    const { machines, cluster } = simulation;
    if (machines.absent.has(nodeId) || !machines.canSpare(nodeId)) return;
    simulation.count('absent machines');
    simulation.trace(nodeId, 'is switched off');
    machines.absent.add(nodeId);
    simulation.kill(nodeId);
    this.#simulation.faults.after(deadAfterMs * this.#stream.between(1, 4), () => {
      if (machines.absent.delete(nodeId) && !cluster.isAlive(nodeId)) this.#nemesis.startLater(nodeId);
    });
  }

  #changing(leader: string, next: Configuration): void {
    const stream = this.#stream;
    if (!stream.chance(isReplacement(next) ? chances.replacement : chances.other)) return;
    const { memberChecker, links, nodeIds } = this.#simulation;
    const members = membersOf(memberChecker.history.current ?? next);
    const newcomers = membersOf(next).filter(({ id }) => !members.some((member) => member.id === id));
    const other = newcomers.length > 0 ? nodeIdOf(stream.pick(newcomers).id) : stream.pick(nodeIds);
    const victim = stream.chance(0.5) ? leader : other;
    const fault = stream.pick<Fault>(victim === leader ? faultsOfLeaders : faultsOfOthers);
    // Before the configuration has left the leader, or during the next round trips.
    const ms = stream.chance(0.5) ? 0 : stream.exponential(links.conditions.delay * 2);
    this.#simulation.faults.after(ms, () => {
      if (this.#simulation.cluster.isAlive(victim)) this.#hit(victim, fault, next);
    });
  }

  #hit(victim: string, fault: Fault, configuration: Configuration): void {
    const simulation = this.#simulation;
    simulation.count('faults during changes');
    switch (fault) {
      case 'stop':
        if (isJoint(configuration)) simulation.count('stops during joint configurations');
        return this.#nemesis.strike(fault, victim);
      case 'crash':
      case 'stall':
        return this.#nemesis.strike(fault, victim);
      case 'isolation':
        simulation.journal.note(victim, 'is isolated');
        return simulation.faults.isolate(victim, this.#stream.exponential(simulation.conditions.safetyMs / 2));
      case 'damage':
        if (this.#damage(victim) && isReplacement(configuration)) simulation.count('disks lost during replacements');
        return;
      case 'absence':
        return this.#switchOff(victim);
      default:
        fault satisfies never;
    }
  }
}
