import type { AdminOutcome } from '../../../src/gateway/index.ts';
import { type NodeClock, RandomStream } from '../../../src/testing/index.ts';
import { allShapes, linksCut } from '../partitions.ts';
import { moveClients } from './client-moves.ts';
import { blockDialling, cutConnections } from './connections.ts';
import { freezeMachines } from './frozen-machine.ts';
import { requestChange } from './member-requests.ts';
import type { Recurring } from './node-conditions.ts';
import { injected, type NodeSimulation } from './node-simulation.ts';
import { readmit } from './readmission.ts';
import { spreadSicknesses } from './sicknesses.ts';
import { pauseSides } from './threads.ts';

const flapsMax = 5;

/** Injects the faults that the conditions of a seed allow, until it is stopped. */
export class NodeNemesis {
  readonly #simulation: NodeSimulation;
  readonly #stream: RandomStream;
  readonly #remote: RandomStream;
  readonly #members: RandomStream;
  /** Without an administrator, they are always a minority. */
  readonly #damaged: Set<string>;
  /** How often each damaged node was given an empty disk. Only the last replacement counts. */
  readonly #repairs = new Map<string, number>();
  /** Nodes that are shutting down. */
  readonly #stopping = new Set<string>();
  #endMoves: () => void = () => undefined;
  #endDisconnects: () => void = () => undefined;
  #isOver = false;
  #hangsMs = 0;

  constructor(simulation: NodeSimulation) {
    this.#simulation = simulation;
    this.#damaged = simulation.machines.damaged;
    this.#stream = new RandomStream(simulation.conditions.seed, 'nemesis');
    this.#remote = new RandomStream(simulation.conditions.seed, 'nemesis of clients');
    this.#members = new RandomStream(simulation.conditions.seed, 'removals');
    if (simulation.conditions.crashPoints > 0) simulation.onCrashPoint = (nodeId) => this.#crashAtPoint(nodeId);
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** All nodes were killed and started at once. */
  forgetStops(): void {
    this.#stopping.clear();
  }

  /** The remaining time of writes that were hanging when the faults ended. */
  get hangsMs(): number {
    return this.#hangsMs;
  }

  start(): void {
    this.#recur('partition', () => this.#partition());
    this.#recur('reset', () => this.#reset());
    this.#recur('crash', () => this.#crashSome());
    this.#recur('pause', () => this.#pause());
    this.#recur('suspend', () => this.#suspend());
    this.#recur('wall', () => this.#stepWall());
    this.#recur('stall', () => this.#withVictim((victim) => this.stall(victim)));
    this.#recur('diskError', () => this.#failDisk());
    this.#recur('damage', () => this.#damageDisk());
    this.#recur('repair', () => this.#repairOne());
    this.#recur('stop', () => this.#withVictim((victim) => this.stopGracefully(victim)));
    this.#removeMembers();
    cutConnections(this.#simulation, () => this.#isOver);
    blockDialling(this.#simulation, () => this.#isOver);
    freezeMachines(this.#simulation, () => this.#isOver);
    pauseSides(this.#simulation, () => this.#isOver);
    spreadSicknesses(this.#simulation, (nodeId) => this.restart(nodeId));
    this.#endMoves = moveClients(this.#simulation);
    const { proxy, conditions } = this.#simulation;
    if (!conditions.faults.includes('disconnects')) return;
    const stream = new RandomStream(conditions.seed, 'resets of clients');
    this.#endDisconnects = proxy.resetAtRandom(stream, conditions.timings.electionTimeoutMs);
  }

  /** Ends all faults. The recovery phase restarts nodes that are down. */
  stop(): void {
    this.#isOver = true;
    const { cluster, conditions, stallUntil } = this.#simulation;
    this.#simulation.onCrashPoint = () => {};
    this.#endMoves();
    this.#endDisconnects();
    cluster.heal();
    const delay = conditions.timings.electionTimeoutMs / 100;
    this.#simulation.links.reset({
      delay,
      jitter: delay / 10,
      loss: 0,
      duplicate: 0,
      fifo: true,
      appendReplyDelay: 0,
    });
    const until = Math.max(cluster.time.now, ...stallUntil.values());
    this.#hangsMs = until - cluster.time.now;
    stallUntil.clear();
    for (const disk of cluster.disks.values()) disk.mend();
    for (const process of cluster.processes.values()) if (process.isAlive) process.clock.resume();
    for (const { clock, thread } of this.#simulation.workers.values()) {
      clock.resume();
      thread?.clock.resume();
    }
  }

  /** After the faults, restarts a node that is down, is stopping, has stopped by itself, or runs an earlier version. */
  revive(nodeId: string): void {
    const { cluster, versionChanges } = this.#simulation;
    const mustRestart = this.#stopping.has(nodeId) || versionChanges.isEarlier(nodeId);
    if (cluster.isAlive(nodeId) && cluster.failures(nodeId).length === 0 && !mustRestart) return;
    this.#simulation.kill(nodeId);
    this.#start(nodeId);
  }

  #recur(what: Recurring, act: () => void): void {
    const every = this.#simulation.conditions.every[what];
    if (every === undefined || this.#isOver) return;
    this.#simulation.cluster.time.at(this.#stream.exponential(every), () => {
      if (this.#isOver) return;
      act();
      this.#recur(what, act);
    });
  }

  /** A running node. In half of the cases it is the leader, because its faults have more effect. */
  #victim(): string | undefined {
    const { cluster, nodeIds } = this.#simulation;
    const leader = cluster.leader();
    if (leader !== undefined && this.#stream.chance(0.5)) return leader;
    const up = nodeIds.filter((id) => cluster.isAlive(id));
    return up.length === 0 ? undefined : this.#stream.pick(up);
  }

  #withVictim(act: (victim: string) => void): void {
    const victim = this.#victim();
    if (victim !== undefined) act(victim);
  }

  #crashSome(): void {
    const { nodeIds } = this.#simulation;
    const kind = this.#stream.unit();
    const victim = this.#victim();
    const majority = nodeIds.slice(0, Math.ceil((nodeIds.length + 1) / 2));
    const victims = kind < 0.08 ? nodeIds : kind < 0.2 ? majority : victim === undefined ? [] : [victim];
    for (const one of victims) this.crash(one);
  }

  /** Sometimes crashes a node right after a promise or a write. It must keep the promise after its restart. */
  #crashAtPoint(nodeId: string): void {
    if (this.#isOver || !this.#stream.chance(this.#simulation.conditions.crashPoints)) return;
    if (this.#simulation.cluster.isAlive(nodeId)) this.#simulation.count('crashes at crash points');
    this.crash(nodeId);
  }

  /** Kills the node, and starts it again later. */
  crash(nodeId: string): void {
    if (!this.#simulation.cluster.isAlive(nodeId)) return;
    this.#simulation.count('crashes');
    this.#simulation.kill(nodeId);
    this.startLater(nodeId);
  }

  /** Shuts a node down gracefully while other faults occur. */
  stopGracefully(victim: string): void {
    const { cluster, conditions } = this.#simulation;
    if (this.#isOver || !cluster.isAlive(victim) || cluster.clock(victim).isStopped) return;
    this.#simulation.count('stops');
    this.#simulation.trace(victim, 'is asked to stop');
    this.#stopping.add(victim);
    const stopMs = conditions.timings.electionTimeoutMs * 2;
    cluster.retire(victim, stopMs);
    cluster.stop(victim, stopMs, () => {
      if (this.#isOver) return;
      this.#stopping.delete(victim);
      this.#simulation.forgetWorker(victim);
      this.startLater(victim);
    });
  }

  startLater(nodeId: string): void {
    if (this.#isOver) return;
    // Half of the restarts are immediate, while peers still wait for answers.
    const timeScale = this.#stream.chance(0.5) ? 0.02 : 1;
    const { cluster, conditions } = this.#simulation;
    cluster.time.at(this.#stream.exponential(conditions.lasts.down) * timeScale, () => this.restart(nodeId));
  }

  /** Starts a node that is down, unless its machine is absent or the faults are over. */
  restart(nodeId: string): void {
    const { cluster, machines } = this.#simulation;
    if (!this.#isOver && !cluster.isAlive(nodeId) && !machines.absent.has(nodeId)) this.#start(nodeId);
  }

  #start(nodeId: string): void {
    this.#simulation.diskDamage.copy(nodeId);
    if (!this.#damaged.has(nodeId)) this.#simulation.mayFail.delete(nodeId);
    this.#stopping.delete(nodeId);
    this.#simulation.start(nodeId);
  }

  #pause(): void {
    const victim = this.#victim();
    if (victim === undefined) return;
    this.#simulation.count('pauses');
    const remote = [...this.#simulation.workers.values()].filter(({ isRemote }) => isRemote);
    const isRemote = remote.length > 0 && this.#stream.chance(0.3);
    const clock = isRemote ? this.#stream.pick(remote).clock : this.#simulation.cluster.clock(victim);
    clock.pause();
    const ms = this.#stream.exponential(this.#simulation.conditions.lasts.pause);
    this.#simulation.cluster.time.at(ms, () => clock.resume());
  }

  #suspend(): void {
    const victim = this.#victim();
    if (victim === undefined) return;
    const { cluster, conditions } = this.#simulation;
    this.#simulation.count('suspends');
    const clock = this.#machine(victim);
    clock.suspend();
    const worker = [...this.#simulation.workers.values()].find((each) => each.clock === clock);
    const name = worker?.name ?? victim;
    this.#simulation.trace(name, 'falls asleep');
    // A shorter suspension is not detected as a jump, and would use up the margin for different clock rates.
    const marginMs = Math.max(200, conditions.ttl / 10);
    cluster.time.at(marginMs * 1.3 + this.#stream.exponential(conditions.lasts.pause), () => {
      this.#simulation.trace(name, 'wakes up');
      clock.resume();
    });
  }

  #stepWall(): void {
    const victim = this.#victim();
    if (victim === undefined) return;
    this.#simulation.count('clock steps');
    this.#machine(victim).stepWall(this.#stream.between(-3_600_000, 3_600_000));
  }

  /** The clock of the node, or sometimes of a remote client. */
  #machine(nodeId: string): NodeClock {
    const remote = [...this.#simulation.workers.values()].filter(({ isRemote }) => isRemote);
    const isRemote = remote.length > 0 && this.#remote.chance(0.3);
    return isRemote ? this.#remote.pick(remote).clock : this.#simulation.cluster.clock(nodeId);
  }

  /** The disk of the node hangs for a while. */
  stall(victim: string): void {
    const { cluster, conditions, stallUntil } = this.#simulation;
    this.#simulation.count('stalls');
    if (cluster.runtime(victim).status().role === 'learner') this.#simulation.count('stalls without a vote');
    stallUntil.set(victim, cluster.time.now + this.#stream.exponential(conditions.lasts.stall));
  }

  /** The next write fails. Its data may still exist after the restart. */
  #failDisk(): void {
    const victim = this.#victim();
    if (victim === undefined) return;
    const { cluster, mayFail } = this.#simulation;
    mayFail.add(victim);
    const kind = this.#stream.pick(['write', 'write', 'checkpoint'] as const);
    const reachesDisk = this.#stream.chance(0.5);
    cluster.disks.get(victim)?.failNext({ kind, error: new Error(injected), reachesDisk });
    cluster.time.at(this.#stream.exponential(this.#simulation.conditions.lasts.down), () => {
      if (this.#isOver || !cluster.isAlive(victim) || cluster.failures(victim).length === 0) return;
      this.#simulation.count('disk errors');
      this.crash(victim);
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
    requestChange(this.#simulation, request, { at: this.#members.pick(up) });
    cluster.time.at(this.#members.exponential(conditions.lasts.down * 4), () => {
      if (!this.#isOver && this.#damaged.has(victim)) this.#repair(victim);
    });
  }

  #removeMembers(): void {
    const { cluster, conditions } = this.#simulation;
    if (!conditions.faults.includes('members') || conditions.administration !== undefined) return;
    cluster.time.at(this.#members.exponential(conditions.timings.electionTimeoutMs * 3), () => {
      if (this.#isOver) return;
      this.#removeMember();
      this.#removeMembers();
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
    cluster.time.at(this.#stream.exponential(this.#simulation.conditions.lasts.down), () => {
      if (this.#isOver || !cluster.isAlive(asked)) return;
      const done = ({ ok }: AdminOutcome): void => {
        // The replacement may have been for its former incarnation.
        const isIn = cluster.runtime(nodeId).status().role !== 'blank';
        if (!ok || !isIn || this.#repairs.get(nodeId) !== repair) return;
        this.#simulation.count('replacements');
        this.#damaged.delete(nodeId);
        mayFail.delete(nodeId);
      };
      readmit(this.#simulation, nodeId, { at: asked, done });
    });
  }

  #reset(): void {
    const { cluster, nodeIds } = this.#simulation;
    const [from, to] = [this.#stream.pick(nodeIds), this.#stream.pick(nodeIds)];
    if (!cluster.isAlive(from)) return;
    if (cluster.breakLink(from, to)) this.#simulation.count('broken links');
    if (this.#remote.chance(0.3) && cluster.breakStreams(from)) this.#simulation.count('broken streams');
  }

  #partition(): void {
    const { cluster, conditions } = this.#simulation;
    const length = this.#stream.exponential(conditions.lasts.partition);
    const hosts = [...this.#simulation.workers.keys()];
    const one = this.#victim() ?? this.#stream.pick(hosts);
    const links = linksCut(this.#stream, { hosts, one, shapes: allShapes });
    const flaps = this.#stream.chance(0.25) ? this.#stream.int(2, flapsMax) : 1;
    if (links.length > 0) this.#simulation.count('partitions');
    for (let flap = 0; flap < flaps; flap += 1) {
      cluster.time.at((length * flap) / flaps, () => {
        if (this.#isOver) return;
        for (const [from, to] of links) this.#cut(from, to);
      });
      cluster.time.at((length * (flap + 0.7)) / flaps, () => {
        for (const [from, to] of links) cluster.mend(from, to);
      });
    }
  }

  /** Some nodes notice that a link is dead, for example by a keepalive. */
  #cut(from: string, to: string): void {
    const { cluster } = this.#simulation;
    cluster.cutOneWay(from, to);
    if (cluster.isAlive(from) && this.#stream.chance(0.3)) cluster.breakLink(from, to);
  }
}
