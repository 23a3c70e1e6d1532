import { type Configuration, isJoint, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import { atVictim, catalogue, disconnectWaiters } from '../world/catalogue.ts';
import {
  around,
  between,
  type Dose,
  type FaultPlan,
  followPlan,
  inject,
  logUniform,
  mostlyLeader,
} from '../world/fault-plan.ts';
import type { ClusterHistory } from './cluster-history.ts';
import { DiskFaults } from './disk-faults.ts';
import type { FleetConditions } from './fleet-conditions.ts';
import type { FleetSimulation } from './fleet-simulation.ts';
import { FolderFaults } from './folder-faults.ts';
import { namesOnMachineOf, replaceByForce } from './machines.ts';
import { processesMax } from './platform.ts';

/** Founders that do not exist. */
const nobody = { x: 'x:7400', y: 'y:7400' };

/** Starts all faults of a run: those of processes and disks, of the network and discovery, and of operators. */
export class FleetFaults {
  readonly #fleet: FleetSimulation;
  readonly #conditions: FleetConditions;
  /** Those that can also hit a change of members. One that is listed twice is twice as likely. */
  readonly #aimed: readonly Dose[];

  constructor(fleet: FleetSimulation, conditions: FleetConditions) {
    this.#fleet = fleet;
    this.#conditions = conditions;
    const [writes, lies, fire] = [
      fleet.stream('kept writes'),
      fleet.stream('lies'),
      fleet.stream('changes under fire'),
    ];
    const [plan, disks, truth] = [this.#plan(), new DiskFaults(fleet), fleet.discover];
    const loss = { fault: atVictim(({ stream }, name) => disks.lose(name, stream)) };
    const { restarts, pauses } = plan;
    this.#aimed = [
      restarts,
      restarts,
      pauses,
      loss,
      loss,
      plan['long-downs'],
      plan['lost-processes'],
      plan['hanging-disks'],
    ];
    fleet.faults.endAt = fleet.now + conditions.faultsMs;
    fleet.keptWrites = () => writes.int(0, 2);
    followPlan(fleet, plan);
    new FolderFaults(fleet);
    disconnectWaiters(fleet, 5_000);
    if (fleet.has('founded')) this.#forbidFounding(fleet.stream('founded'));
    if (fleet.has('lies'))
      fleet.discover = () => (!fleet.faults.isOver && lies.chance(0.6) ? this.#falsify(truth(), lies) : truth());
    fleet.listeners.push({ proposed: (cluster, configuration) => this.#strike(cluster, configuration, fire) });
  }

  #plan() {
    const fleet = this.#fleet;
    const victim = mostlyLeader(fleet, 0, (name) => fleet.isUp(name));
    const ofNodes = { victim, clientShare: 0 };
    const hang = atVictim((strike, name) => {
      const canHang = fleet.cluster.isAlive(name) && fleet.faults.stallMsOf(name) === 0;
      if (canHang) catalogue.stall({ ...strike, victim: () => name });
    });
    return {
      restarts: { fault: catalogue.crashOrStop, every: around(15_000), lasts: around(2_000), victim },
      // Mostly for longer than the leader waits for a voter.
      'long-downs': { fault: catalogue.crashOrStop, every: around(60_000), lasts: between(50_000, 130_000), victim },
      pauses: { fault: catalogue.pause, every: around(25_000), lasts: logUniform(500, 100_000), ...ofNodes },
      suspends: { fault: catalogue.suspend, every: around(40_000), lasts: logUniform(500, 30_000), ...ofNodes },
      threads: {
        fault: catalogue.blockSide,
        every: (stream, lastedMs = 0) => lastedMs + stream.exponential(3_000),
        lasts: logUniform(fleet.ttlMs / 5, 8 * fleet.ttlMs),
      },
      'hanging-disks': { fault: hang, every: around(25_000), lasts: logUniform(1_000, 150_000), victim },
      sicknesses: { fault: catalogue.infect, every: around(30_000), lasts: between(10_000, 80_000) },
      partitions: { fault: catalogue.partition, every: around(25_000), lasts: logUniform(1_500, 130_000) },
      resets: { fault: catalogue.resetLink, every: around(5_000) },
      connections: { fault: catalogue.blockConnections, every: around(25_000), lasts: logUniform(1_000, 30_000) },
      'slow-accepts': { fault: catalogue.acceptSlowly, every: around(30_000), lasts: logUniform(3_000, 60_000) },
      'leader-transfers': { fault: catalogue.transfer, every: around(10_000) },
      'lost-processes': {
        fault: atVictim((_, name) => this.#lose(name)),
        every: around(60_000),
        victim: (stream) => stream.pick(fleet.names),
      },
      growth: { fault: ({ stream }) => this.#grow(stream), every: around(50_000) },
      shrinking: { fault: ({ stream }) => this.#shrink(stream), every: around(50_000) },
      machines: { fault: ({ stream }) => this.#failMachine(stream), every: around(60_000) },
      'wrong-founders': { fault: ({ stream }) => this.#mistakeFounders(stream), every: around(40_000) },
      policies: { fault: ({ stream }) => this.#setPolicy(stream), every: around(80_000) },
    } satisfies FaultPlan;
  }

  /** A change of members takes milliseconds, so random times would hardly ever hit one. Hits the leader or a newcomer. */
  #strike(cluster: ClusterHistory, configuration: Configuration, stream: RandomStream): void {
    if (!this.#fleet.has('changes-under-fire') || !stream.chance(0.3)) return;
    const fleet = this.#fleet;
    const { nearMs, writeMs } = this.#conditions;
    const settled = cluster.committed.voters.map(({ id }) => id);
    const newcomers = membersOf(configuration).flatMap(({ id }) => (settled.includes(id) ? [] : [nodeIdOf(id)]));
    const target =
      newcomers.length > 0 && stream.chance(isJoint(configuration) ? 0.3 : 0.7) ? stream.pick(newcomers) : undefined;
    this.#fleet.faults.after(stream.between(0, 3 * nearMs + 2 * writeMs), () => {
      const name = target ?? fleet.leader();
      if (name !== undefined && fleet.isUp(name))
        inject(fleet, stream, { ...stream.pick(this.#aimed), victim: () => name });
    });
  }

  /** The process ends for good, without a word. A founder is lost only from a cluster that can do without it. */
  #lose(name: string): void {
    const fleet = this.#fleet;
    if (!fleet.mayLose(name) || fleet.names.length <= 2 || (fleet.isFounder(name) && fleet.oracle.grants === 0)) return;
    fleet.count('processes lost for good');
    fleet.faults.crash(name);
    fleet.retire(name);
  }

  #grow(stream: RandomStream): void {
    const fleet = this.#fleet;
    for (let left = stream.int(1, 3); left > 0 && fleet.names.length < processesMax; left -= 1)
      fleet.count('added processes', fleet.add());
  }

  #shrink(stream: RandomStream): void {
    const fleet = this.#fleet;
    for (const name of fleet.names.filter((each) => !fleet.isFounder(each) && fleet.isUp(each) && stream.chance(0.5))) {
      fleet.count('stops', name);
      fleet.stop(name, () => (fleet.mayLose(name) ? fleet.retire(name) : fleet.restart(name)));
    }
  }

  /** All processes of a machine end at once. They come back with their disks, or the founder without and the others never. */
  #failMachine(stream: RandomStream): void {
    const fleet = this.#fleet;
    const founder = stream.pick(Object.keys(fleet.founders));
    const names = namesOnMachineOf(fleet, founder);
    if (!fleet.isUp(founder)) return;
    const isLost = stream.chance(0.5) && fleet.mayLose(...names);
    const downMs = stream.logUniform(2_000, 90_000);
    fleet.journal.count(isLost ? 'machines lost with their disks' : 'failed machines', names.join(' '));
    for (const name of names) fleet.faults.crash(name);
    for (const name of isLost ? [founder] : names) fleet.faults.after(downMs, () => fleet.restart(name));
    if (!isLost) return;
    fleet.wipe(founder);
    replaceByForce(
      fleet,
      names.filter((name) => name !== founder),
    );
  }

  /** A founder comes back without its disk, and with a wrong list of founders, which is corrected later. */
  #mistakeFounders(stream: RandomStream): void {
    const fleet = this.#fleet;
    const [name, address] = stream.pick(Object.entries(fleet.founders));
    if (!fleet.isUp(name) || !this.#fleet.mayLose(name)) return;
    fleet.journal.count('wrong founders', name);
    fleet.kill(name);
    fleet.wipe(name);
    fleet.start(name, { [name]: address, ...nobody });
    const mistaken = fleet.processes.get(name);
    fleet.faults.onEnd.push(() => mistaken?.kill());
    fleet.faults.after(stream.exponential(10_000), () => {
      mistaken?.kill();
      fleet.restart(name);
    });
  }

  /** From now on processes start with the option `founded`. One founder with it is enough, so one is restarted at once. */
  #forbidFounding(stream: RandomStream): void {
    const fleet = this.#fleet;
    if (fleet.oracle.grants === 0) return;
    const name = stream.pick(Object.keys(fleet.founders));
    fleet.journal.count('fleets with founded', `first ${name}`);
    fleet.isFounded = true;
    fleet.kill(name);
    fleet.start(name);
  }

  #setPolicy(stream: RandomStream): void {
    const { journal, cluster } = this.#fleet;
    const leader = this.#fleet.leader();
    if (leader === undefined) return;
    const policy = {
      kind: 'policy',
      hasAutoVoters: stream.chance(0.7),
      replacesDead: stream.chance(0.7),
      deadAfterMs: stream.pick([60_000, 90_000]),
    } as const;
    cluster.runtime(leader).administer(policy, ({ ok }) => ok && journal.count('policies', JSON.stringify(policy)));
  }

  /** An empty, partial or wrong answer. */
  #falsify(addresses: readonly string[], stream: RandomStream): readonly string[] {
    this.#fleet.journal.count('false discoveries');
    const some = addresses.filter(() => stream.chance(0.3));
    return stream.pick([[], some, ['nobody:7400'], [this.#fleet.foreignAddress, ...some]]);
  }
}
