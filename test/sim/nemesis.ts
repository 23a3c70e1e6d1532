import type { MemberId, Message } from '../../raft/index.ts';
import { RandomStream } from '../../src/testing/random-stream.ts';
import type { CoreSimulation } from './core-simulation.ts';
import { drawMajority, drawSpreadMs } from './disk-majority.ts';
import { allShapes, linksCut } from './partitions.ts';
import type { Process } from './process.ts';

const flapsMax = 6;

const shapes = allShapes.filter((shape) => shape !== 'ring');

/** The probability that a process crashes after it has sent such a message. */
const crashChances: Partial<Record<Message['kind'], number>> = { vote: 0.05, 'vote-reply': 0.1, 'append-reply': 0.001 };

/** One direction between two members. */
type Link = readonly [MemberId, MemberId];

/** Injects the faults that the conditions of a seed allow, until it is stopped. */
export class Nemesis {
  readonly #simulation: CoreSimulation;
  readonly #stream: RandomStream;
  /** Members that stay down, because their disk is lost or they were replaced. */
  readonly #gone = new Set<MemberId>();
  /** Members that are not restarted after a crash, for a while. */
  readonly #keptDown = new Set<MemberId>();
  #isOver = false;
  #isFrozen = false;

  constructor(simulation: CoreSimulation) {
    this.#simulation = simulation;
    this.#stream = new RandomStream(simulation.conditions.seed, 'nemesis');
    simulation.onDied.push((member) => this.#restartLater(member));
    if (simulation.conditions.every.crash !== undefined)
      simulation.onSent.push((message) => this.#crashSender(message));
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  start(): void {
    const { partition, crash, pause, stall, transfer, campaign } = this.#simulation.conditions.every;
    this.#recur(partition, () => this.#partition());
    this.#recur(crash, () => this.#crash());
    this.#recur(pause, () => this.#pause());
    this.#recur(stall, () => {
      const { lasts } = this.#simulation.conditions;
      this.#victim()?.disk.stall(this.#stream.exponential(lasts.stall));
    });
    this.#recur(transfer, () => {
      const leader = this.#simulation.leader;
      const voters = leader?.status?.configuration.voters ?? [];
      const to = this.#stream.chance(0.5) || voters.length === 0 ? undefined : this.#stream.pick(voters).id;
      const isFinal = this.#stream.chance(0.3);
      if (leader?.hear({ kind: 'transfer', to, isFinal }) === true) this.#simulation.checker.count('transfers');
    });
    this.#recur(campaign, () => this.#victim()?.hear({ kind: 'campaign' }));
    const { seed, faults } = this.#simulation.conditions;
    if (faults.includes('disk-majorities')) this.#troubleDisks(new RandomStream(seed, 'disks of majorities'));
  }

  /** Ends all faults, and starts all members that are not gone. */
  stop(): void {
    this.#isOver = true;
    this.#simulation.network.stabilize(this.#roundTrip);
    for (const process of this.#simulation.processes.values()) this.#healProcess(process);
  }

  /** Injects no further faults, and lets none of the present ones end by itself. */
  freeze(): void {
    this.#isOver = true;
    this.#isFrozen = true;
  }

  /** Ends the faults of one member, and of its links with the members that were healed before. */
  heal(process: Process): void {
    this.#simulation.network.stabilizeMember(process.id, this.#roundTrip);
    this.#healProcess(process);
  }

  /** Crashes `process`, and starts it after `ms`. */
  keepDown(process: Process, ms: number): void {
    this.#keptDown.add(process.id);
    process.crash();
    this.#endAfter(ms, () => {
      this.#keptDown.delete(process.id);
      if (!this.#gone.has(process.id)) process.start();
    });
  }

  get keepsAnyDown(): boolean {
    return this.#keptDown.size > 0;
  }

  /** Stops `member` for ever. */
  destroy(member: MemberId): void {
    this.#gone.add(member);
    this.#simulation.processes.get(member)?.crash();
  }

  isGone(member: MemberId): boolean {
    return this.#gone.has(member);
  }

  get #roundTrip(): number {
    return this.#simulation.conditions.electionTimeout / 50;
  }

  #healProcess(process: Process): void {
    process.stabilize();
    process.disk.stabilize(this.#simulation.conditions.electionTimeout / 200);
    process.resume();
    if (!this.#gone.has(process.id)) process.start();
  }

  /** Ends a fault later, unless the faults are frozen by then. */
  #endAfter(ms: number, end: () => void): void {
    this.#simulation.time.at(ms, () => {
      if (!this.#isFrozen) end();
    });
  }

  #recur(every: number | undefined, act: () => void): void {
    if (every === undefined || this.#isOver) return;
    this.#simulation.time.at(this.#stream.exponential(every), () => {
      if (this.#isOver) return;
      act();
      this.#recur(every, act);
    });
  }

  /** Again and again, the disks of a majority get slow, or pause for up to 40 election timeouts. */
  #troubleDisks(stream: RandomStream, busyMs = 0): void {
    const { time, conditions, checker, processes } = this.#simulation;
    const { electionTimeout } = conditions;
    time.at(busyMs + stream.exponential(6 * electionTimeout), () => {
      if (this.#isOver) return;
      const leader = stream.chance(0.7) ? this.#simulation.leader : undefined;
      const disks = drawMajority(stream, [...processes.values()], leader).map(({ disk }) => disk);
      const [isPause, ms] = [stream.chance(0.5), electionTimeout * stream.logUniform(2, 40)];
      const [writeMs, spreadMs] = [electionTimeout * stream.between(0.3, 4), drawSpreadMs(stream, electionTimeout)];
      checker.count(isPause ? 'paused majorities of disks' : 'slow majorities of disks');
      for (const disk of disks) {
        if (isPause) time.at(stream.between(0, spreadMs), () => this.#isOver || disk.stall(ms));
        else disk.slowDown(writeMs * stream.between(0.9, 1.1), ms);
      }
      this.#troubleDisks(stream, ms);
    });
  }

  /** A running process. In half of the cases it is the leader, because its faults have more effect. */
  #victim(): Process | undefined {
    const { leader, up } = this.#simulation;
    if (leader !== undefined && this.#stream.chance(0.5)) return leader;
    return up.length === 0 ? undefined : this.#stream.pick(up);
  }

  #crash(): void {
    const { up } = this.#simulation;
    const kind = this.#stream.unit();
    const victim = this.#victim();
    // All processes, a majority or one crash, either now or between two later effects.
    const victims =
      kind < 0.08 ? up : kind < 0.2 ? up.slice(0, Math.ceil((up.length + 1) / 2)) : victim ? [victim] : [];
    const isSudden = this.#stream.chance(0.3);
    for (const one of victims) {
      if (isSudden) one.crash();
      else one.crashAfter(this.#stream.int(1, 15));
    }
  }

  /** Sometimes crashes a process right after it has sent a promise. It must keep the promise after its restart. */
  #crashSender({ kind, from }: Message): void {
    const probability = crashChances[kind];
    if (probability === undefined || this.#isOver || !this.#stream.chance(probability)) return;
    this.#simulation.processes.get(from)?.crashAfter(1);
  }

  #restartLater(member: MemberId): void {
    if (this.#isOver) return;
    // Half of the restarts are immediate, while peers still wait for answers.
    const timeScale = this.#stream.chance(0.5) ? 0.02 : 1;
    this.#endAfter(this.#stream.exponential(this.#simulation.conditions.lasts.crash) * timeScale, () => {
      if (!this.#gone.has(member) && !this.#keptDown.has(member)) this.#simulation.processes.get(member)?.start();
    });
  }

  #pause(victim = this.#victim(), ms = this.#stream.exponential(this.#simulation.conditions.lasts.pause)): void {
    victim?.pause();
    this.#endAfter(ms, () => victim?.resume());
  }

  #partition(): void {
    const { checker, network, time, conditions, leader } = this.#simulation;
    const length = this.#stream.exponential(conditions.lasts.partition);
    checker.count('partitions');
    if (leader !== undefined && conditions.every.pause !== undefined && this.#stream.chance(0.4)) {
      // A leader that sleeps during an election, and is isolated when it wakes up, still believes that it leads.
      const sleep = conditions.electionTimeout * this.#stream.between(2, 6);
      this.#cut(this.#linksOf(leader.id));
      this.#pause(leader, sleep);
      this.#endAfter(sleep + length, () => network.heal());
      return;
    }
    const links = this.#links();
    const flaps = this.#stream.chance(0.25) ? this.#stream.int(2, flapsMax) : 1;
    for (let flap = 0; flap < flaps; flap += 1) {
      time.at((length * flap) / flaps, () => {
        if (!this.#isOver) this.#cut(links);
      });
      this.#endAfter((length * (flap + 0.7)) / flaps, () => network.heal());
    }
  }

  #cut(links: readonly Link[]): void {
    const { network, processes } = this.#simulation;
    for (const [from, to] of links) {
      network.cut(from, to);
      const process = processes.get(from);
      if (process !== undefined) this.#simulation.notice(process, to, false);
    }
  }

  /** All ordered pairs of members. */
  get #pairs(): readonly Link[] {
    const ids = [...this.#simulation.processes.keys()];
    return ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => [from, to] as const));
  }

  #linksOf(member: MemberId): readonly Link[] {
    return this.#pairs.filter(([from, to]) => from === member || to === member);
  }

  /** The links that a partition of a random shape cuts. */
  #links(): readonly Link[] {
    const ids = [...this.#simulation.processes.keys()];
    const one = this.#victim()?.id ?? this.#stream.pick(ids);
    return linksCut(this.#stream, { hosts: ids, one, shapes });
  }
}
