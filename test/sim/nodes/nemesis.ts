import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { RandomStream } from '../../../src/testing/index.ts';
import { atVictim, catalogue, disconnectWaiters } from '../world/catalogue.ts';
import {
  around,
  between,
  type FaultPlan,
  followPlan,
  inject,
  logUniform,
  mostlyLeader,
  recur,
} from '../world/fault-plan.ts';
import { requestChange } from './member-requests.ts';
import { injected, type NodeSimulation } from './node-simulation.ts';
import { readmit } from './readmission.ts';
import { pauseMsMax } from './stalled-leaders.ts';

/** Selects the faults of this layer, and adds those that need to know which members can be spared. */
export class NodeNemesis {
  readonly #simulation: NodeSimulation;
  readonly #stream: RandomStream;
  readonly #members: RandomStream;
  /** Without an administrator, they are always a minority. */
  readonly #damaged: Set<string>;
  /** How often each damaged node was given an empty disk. Only the last replacement counts. */
  readonly #repairs = new Map<string, number>();
  /** Nodes whose removal was requested and not confirmed. */
  readonly #openRemovals = new Set<string>();
  #hangsMs = 0;

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
    this.#damaged = simulation.machines.damaged;
    this.#stream = new RandomStream(simulation.conditions.seed, 'nemesis');
    this.#members = new RandomStream(simulation.conditions.seed, 'removals');
    if (simulation.conditions.crashPoints > 0) simulation.onCrashPoint = (nodeId) => this.#crashAtPoint(nodeId);
  }

  /** The remaining time of writes and reads that were hanging when the faults ended. */
  get hangsMs(): number {
    return this.#hangsMs;
  }

  start(): void {
    const world = this.#simulation;
    const { safetyMs, timings, ttl } = world.conditions;
    const timeoutMs = timings.electionTimeoutMs;
    world.faults.endAt = safetyMs;
    followPlan(world, this.#plan());
    const frozen = world.stream('frozen machines');
    // In most cases long enough for the session to end.
    const freezes = {
      fault: catalogue.freeze,
      every: around(timeoutMs * frozen.logUniform(4, 16)),
      lasts: logUniform(ttl / 5, 4 * ttl),
    };
    if (world.has('suspends') && frozen.chance(0.6)) recur(world, frozen, freezes);
    this.#moveClients();
    disconnectWaiters(world, timeoutMs);
  }

  /** Lets a fault hit this node now. */
  strike(fault: 'crash' | 'stop' | 'stall', nodeId: string): void {
    const lasts = fault === 'stall' ? around(this.#simulation.conditions.lasts.stall) : () => this.#downMs();
    inject(this.#simulation, this.#stream, { fault: catalogue[fault], lasts, victim: () => nodeId });
  }

  /** Ends all faults. The recovery phase restarts nodes that are down. */
  stop(): void {
    const { conditions, faults, nodeIds } = this.#simulation;
    this.#hangsMs = Math.max(faults.hangsMs, ...nodeIds.map((nodeId) => faults.stallMsOf(nodeId)));
    faults.heal();
    const delay = conditions.timings.electionTimeoutMs / 100;
    this.#simulation.links.reset({
      delay,
      jitter: delay / 10,
      loss: 0,
      duplicate: 0,
      fifo: true,
      appendReplyDelay: 0,
    });
  }

  /** After the faults, restarts a node that is down, is stopping, has stopped by itself, or runs an earlier version. */
  revive(nodeId: string): void {
    const { cluster, versionChanges, faults } = this.#simulation;
    const mustRestart = faults.stopping.has(nodeId) || versionChanges.isEarlier(nodeId);
    if (cluster.isAlive(nodeId) && cluster.failures(nodeId).length === 0 && !mustRestart) return;
    this.#simulation.kill(nodeId);
    this.#simulation.restart(nodeId);
  }

  /** Sometimes crashes a node right after a promise or a write. It must keep the promise after its restart. */
  #crashAtPoint(nodeId: string): void {
    if (this.#simulation.faults.isOver || !this.#stream.chance(this.#simulation.conditions.crashPoints)) return;
    if (this.#simulation.cluster.isAlive(nodeId)) this.#simulation.count('crashes at crash points');
    this.strike('crash', nodeId);
  }

  startLater(nodeId: string): void {
    this.#simulation.faults.after(this.#downMs(), () => this.#simulation.restart(nodeId));
  }

  /** Half of the restarts are immediate, while peers still wait for answers. */
  #downMs(): number {
    return (this.#stream.chance(0.5) ? 0.02 : 1) * this.#stream.exponential(this.#simulation.conditions.lasts.down);
  }

  /** The numbers of seeds in the lists of mutants depend on this order, and on the streams. */
  #plan(): FaultPlan {
    const [world, stream] = [this.#simulation, this.#stream];
    const { every, lasts } = world.conditions;
    const down = (): number => this.#downMs();
    return {
      partitions: {
        fault: catalogue.partition,
        every: around(every.partition),
        lasts: around(lasts.partition),
        stream,
      },
      resets: { fault: catalogue.resetLink, every: around(every.reset), stream },
      crashes: { fault: catalogue.crashSome, every: around(every.crash), lasts: down, stream },
      pauses: { fault: catalogue.pause, every: around(every.pause), lasts: around(lasts.pause), stream },
      suspends: { fault: catalogue.suspend, every: around(every.suspend), lasts: around(lasts.pause), stream },
      'wall-clock': { fault: catalogue.stepClock, every: around(every.wall), stream },
      stalls: { fault: catalogue.stall, every: around(every.stall), lasts: around(lasts.stall), stream },
      'disk-errors': { fault: atVictim((_, victim) => this.#failDisk(victim)), every: around(every.diskError), stream },
      damage: [
        { fault: () => this.#damageDisk(), every: around(every.damage), stream },
        { fault: () => this.#repairOne(), every: around(every.repair), stream },
      ],
      stops: { fault: catalogue.stop, every: around(every.stop), lasts: down, stream },
      ...this.#planWithOwnStreams(),
      ...this.#planForDisks(),
    };
  }

  #planWithOwnStreams(): FaultPlan {
    const world = this.#simulation;
    const { lasts, timings, ttl } = world.conditions;
    const timeoutMs = timings.electionTimeoutMs;
    const sides = world.stream('paused sides');
    return {
      members: { fault: () => this.#removeMember(), every: around(3 * timeoutMs), stream: this.#members },
      outages: (['stallFollowers', 'slowDownDisks', 'cutOffClients'] as const).map((name) => ({
        fault: catalogue[name],
        every: around(20 * timeoutMs),
        lasts: logUniform(ttl / 10, 2 * ttl),
        stream: world.stream(name),
      })),
      'slow-accepts': {
        fault: catalogue.acceptSlowly,
        every: around(5 * timeoutMs),
        lasts: logUniform(2_000, 15_000),
      },
      connections: {
        fault: catalogue.blockConnections,
        every: around(4 * timeoutMs),
        lasts: around(lasts.partition),
        victim: mostlyLeader(world, 0.5, () => true),
        stream: world.stream('cut connections'),
      },
      'one-way-dialling': {
        fault: catalogue.blockDialling,
        every: around(5 * timeoutMs),
        lasts: around(8 * timeoutMs),
        victim: mostlyLeader(world, 0.7, () => true),
        stream: world.stream('blocked dialling'),
      },
      threads: {
        fault: catalogue.blockSide,
        every: around(ttl * sides.logUniform(0.2, 2)),
        lasts: logUniform(ttl / 10, 4 * ttl),
        stream: sides,
      },
      // One machine after the other, and now and then two at once.
      sicknesses: {
        fault: catalogue.infect,
        every: (stream, lastedMs) =>
          lastedMs === undefined ? timeoutMs * stream.between(1, 4) : lastedMs * stream.between(0.6, 1.3),
        lasts: between(4 * timeoutMs, 15 * timeoutMs),
        victim: (stream) =>
          [world.leader(), world.leader(), world.gateways[0]?.view?.nodeId].at(stream.int(0, 3)) ??
          stream.pick(world.nodeIds),
        stream: world.stream('choice of sicknesses'),
      },
    };
  }

  #planForDisks(): FaultPlan {
    const world = this.#simulation;
    const timeoutMs = world.conditions.timings.electionTimeoutMs;
    const every = (stream: RandomStream, lastedMs = 0): number => lastedMs + stream.exponential(8 * timeoutMs);
    const lasts = (stream: RandomStream): number =>
      stream.chance(0.7) ? stream.logUniform(timeoutMs, pauseMsMax) : pauseMsMax * stream.between(1, 1.5);
    return {
      'disk-majorities': (['pauseMajority', 'slowDownMajority'] as const).map((name) => ({
        fault: catalogue[name],
        every,
        lasts,
        victim: mostlyLeader(world, 0.7),
        stream: world.stream(name),
      })),
      'hanging-reads': { fault: catalogue.hangReads, every: around(4 * timeoutMs), lasts },
    };
  }

  /** Clients change between a single node, like processes that share the node of their machine, and all nodes. */
  #moveClients(): void {
    const world = this.#simulation;
    const { cluster, directGateways } = world;
    const stream = world.stream('moves of clients');
    const every = around(cluster.timings.electionTimeoutMs * stream.logUniform(1, 8));
    const everywhere = { endpoints: Object.values(cluster.members) };
    if (directGateways.length === 0 || !stream.chance(0.3)) return;
    const fault = (): void => {
      world.count('moves of clients');
      const one = { endpoints: [stream.pick([...cluster.addresses.values()])], isFixed: true };
      stream.pick(directGateways).redirect(stream.chance(0.7) ? one : everywhere);
    };
    recur(world, stream, { fault, every });
    for (const gateway of directGateways) world.faults.onEnd.push(() => gateway.redirect(everywhere));
  }

  /** The next write fails. Its data may still exist after the restart. */
  #failDisk(victim: string): void {
    const { cluster, mayFail } = this.#simulation;
    mayFail.add(victim);
    const kind = this.#stream.pick(['write', 'write', 'checkpoint'] as const);
    const reachesDisk = this.#stream.chance(0.5);
    cluster.disks.get(victim)?.failNext({ kind, error: new Error(injected), reachesDisk });
    this.#simulation.faults.after(this.#stream.exponential(this.#simulation.conditions.lasts.down), () => {
      if (!cluster.isAlive(victim) || cluster.failures(victim).length === 0) return;
      this.#simulation.count('disk errors');
      this.strike('crash', victim);
    });
  }

  /** Damages the data of one node. A majority always keeps its data. */
  #damageDisk(): void {
    const { cluster, nodeIds, conditions, machines, diskDamage } = this.#simulation;
    const victim = this.#stream.pick(nodeIds);
    const isMinority = (this.#damaged.size + 1) * 2 < nodeIds.length;
    const isSpared = conditions.administration === undefined ? isMinority : machines.canSpare(victim);
    if (cluster.disks.get(victim)?.image.log === undefined || this.#damaged.has(victim) || !isSpared) return;
    diskDamage.damage(victim, this.#stream);
    this.startLater(victim);
  }

  /** Removes a member, which may be running. Later it joins again with an empty disk. */
  #removeMember(): void {
    const { cluster, nodeIds, mayFail, conditions } = this.#simulation;
    if (conditions.administration !== undefined) return;
    const victim = this.#members.pick(nodeIds);
    const up = nodeIds.filter((id) => cluster.isAlive(id) && !this.#damaged.has(id));
    const isMinority = (this.#damaged.size + 1) * 2 < nodeIds.length;
    // First members with new disks could not form the cluster.
    const isFormed = cluster.disks.get(victim)?.image.log !== undefined;
    if (up.length === 0 || this.#damaged.has(victim) || !isMinority || !isFormed) return;
    // It may be removed although the answer is lost, so it must be let in again in any case.
    this.#damaged.add(victim);
    mayFail.add(victim);
    this.#simulation.trace(victim, 'is to be removed');
    const request = { kind: 'remove', nodeIds: [victim], force: true } as const;
    this.#openRemovals.add(victim);
    const done = ({ ok }: AdminOutcome): void => {
      if (ok) this.#openRemovals.delete(victim);
    };
    requestChange(this.#simulation, request, { at: this.#members.pick(up), done });
    this.#simulation.faults.after(this.#members.exponential(conditions.lasts.down * 4), () => {
      if (this.#damaged.has(victim)) this.#repair(victim);
    });
  }

  #repairOne(): void {
    if (this.#simulation.conditions.administration !== undefined) return;
    if (this.#damaged.size > 0) this.#repair(this.#stream.pick([...this.#damaged]));
  }

  /** Gives a damaged or removed node an empty disk and asks to let it in again, which can fail. */
  #repair(nodeId: string): void {
    const { cluster, nodeIds, mayFail } = this.#simulation;
    const up = nodeIds.filter((id) => cluster.isAlive(id) && !this.#damaged.has(id));
    if (up.length === 0) return;
    const repair = (this.#repairs.get(nodeId) ?? 0) + 1;
    this.#repairs.set(nodeId, repair);
    this.#simulation.trace(nodeId, 'gets an empty disk');
    this.#simulation.kill(nodeId);
    cluster.disks.get(nodeId)?.wipe();
    this.#simulation.start(nodeId);
    const asked = this.#stream.pick(up);
    this.#simulation.faults.after(this.#stream.exponential(this.#simulation.conditions.lasts.down), () => {
      if (!cluster.isAlive(asked)) return;
      const done = ({ ok }: AdminOutcome): void => {
        // The replacement may have been for its former incarnation.
        const isIn = cluster.runtime(nodeId).status().role !== 'blank';
        if (!ok || !isIn || this.#repairs.get(nodeId) !== repair) return;
        // A removal that reaches the leader after this request also means the new disk, so the node needs another repair.
        if (this.#openRemovals.delete(nodeId)) return;
        this.#simulation.count('replacements');
        this.#damaged.delete(nodeId);
        mayFail.delete(nodeId);
      };
      readmit(this.#simulation, nodeId, { at: asked, done });
    });
  }
}
