import type { NodeClock, RandomStream } from '../../../src/testing/index.ts';
import type { Path } from '../../../src/testing/peer-network.ts';
import type { FaultTarget } from './fault-target.ts';
import { SickMachines } from './sick-machines.ts';

export type Link = readonly [from: string, to: string];

/** The links between a host and each of the others, in both directions. */
export const linksOf = (host: string, others: readonly string[]): readonly Link[] =>
  others.flatMap((other): Link[] =>
    other === host
      ? []
      : [
          [host, other],
          [other, host],
        ],
  );

/** What keeps a node out of a majority. */
export const lastingFaults = [
  'down',
  'paused',
  'hanging disk',
  'isolated',
  'deaf',
  'mute',
  'partly connected',
] as const;

export type LastingFault = (typeof lastingFaults)[number] | 'not to be dialled';

/** What a pause of disks can meet, and the events that show it. */
const meetings = {
  'a kill': 'crashes',
  'a stop': 'stops',
  'a cut': 'partitions',
  'a forced release': 'requests for a forced release',
  'a change of members': 'requests for a change of members',
} as const;

const meetingEventOf = (what: string): string => `pauses of disks that met ${what}`;

export const diskPauseEvents: readonly string[] = Object.keys(meetings).map(meetingEventOf);

/** Longer than any run. */
const foreverMs = 1e9;

/** What can be done to a world. Each fault ends after its time, and one without a time stays until somebody ends it. */
export class Faults {
  /** Nodes that are shutting down. */
  readonly stopping: Set<string> = new Set();
  /** Decides whether a fault hits a client instead of a node. */
  readonly clientStream: RandomStream;
  /** No fault recurs after this time, and sicknesses are over by then. */
  endAt: number = Number.POSITIVE_INFINITY;
  /** If it is set, nodes give up a link that was cut for so long. Otherwise some do at once, and others never. */
  keepaliveMs: number | undefined;
  /** Each is called when a disk begins to stall. */
  readonly onStall: Set<() => void> = new Set();
  /** Each is called by `end`. */
  readonly onEnd: (() => void)[] = [];
  readonly #world: FaultTarget;
  readonly #stalledUntil = new Map<string, number>();
  readonly #readsHangUntil = new Map<string, number>();
  #hangsUntil = 0;
  #sickMachines: SickMachines | undefined;
  #planned = 0;
  #isOver = false;

  constructor(world: FaultTarget) {
    this.#world = world;
    this.clientStream = world.stream('nemesis of clients');
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Whether all faults with a time have ended. */
  get areIdle(): boolean {
    return this.#planned === 0 && this.stopping.size === 0;
  }

  /** The time until the last pause of disks is over, and no read hangs. */
  get hangsMs(): number {
    return Math.max(0, this.#hangsUntil - this.#world.time.now);
  }

  /** The delays of the cluster must be set before its first use. */
  get sickMachines(): SickMachines {
    const world = this.#world;
    this.#sickMachines ??= new SickMachines(world.cluster, world.stream('sick machines'), {
      clocksOf: (nodeId) => world.clocksOf(nodeId).concat(world.applications.get(nodeId)?.thread?.application ?? []),
      crash: (nodeId) => world.kill(nodeId),
      restart: (nodeId) => this.#isOver || world.restart(nodeId),
    });
    return this.#sickMachines;
  }

  /** Plans the beginning or the end of a fault. */
  after(ms: number | undefined, act: () => void): void {
    if (ms === undefined) return;
    this.#planned += 1;
    this.#world.time.at(ms, () => {
      this.#planned -= 1;
      if (!this.#isOver) act();
    });
  }

  /** Stops event loops, while their clocks go on. */
  block(clocks: readonly NodeClock[], ms?: number): void {
    for (const clock of clocks) clock.pause();
    this.after(ms, () => {
      for (const clock of clocks) clock.unpause();
    });
  }

  /** Stops a process or its machine, as `NodeClock` describes. Its end also ends other halts there. */
  halt(how: 'pause' | 'suspend' | 'freeze', clocks: readonly NodeClock[], ms?: number): void {
    for (const clock of clocks) clock[how]();
    this.after(ms, () => this.resume(clocks));
  }

  resume(clocks: readonly NodeClock[]): void {
    for (const clock of clocks) clock.resume();
  }

  /** Kills the node if it runs, and starts it again after `downMs`. */
  crash(nodeId: string, downMs?: () => number): void {
    const world = this.#world;
    if (!world.isAlive(nodeId)) return;
    world.journal.count('crashes', nodeId);
    world.kill(nodeId);
    this.after(downMs?.(), () => world.restart(nodeId));
  }

  /** Like `crash`, with a graceful stop. A paused process does not notice the signal. */
  stop(nodeId: string, downMs: () => number): void {
    const world = this.#world;
    if (this.#isOver || !world.isAlive(nodeId) || world.clocksOf(nodeId).some(({ isStopped }) => isStopped)) return;
    world.journal.count('stops', nodeId);
    this.stopping.add(nodeId);
    world.stop(nodeId, () => {
      if (this.#isOver) return;
      this.stopping.delete(nodeId);
      this.after(downMs(), () => world.restart(nodeId));
    });
  }

  /** Blocks all messages on these links, or one kind of connection. */
  cut(links: readonly Link[], ms?: number, path?: Path): void {
    const { cluster, time } = this.#world;
    for (const [from, to] of links) cluster.cutOneWay(from, to, path);
    this.after(ms, () => this.mend(links, path));
    if (this.keepaliveMs === undefined || path !== undefined) return;
    time.at(this.keepaliveMs, () => {
      for (const [from, to] of links.filter((link) => cluster.isCut(...link))) {
        if (cluster.isAlive(from)) cluster.breakLink(from, to);
        if (cluster.isAlive(to)) cluster.breakLink(to, from);
      }
    });
  }

  mend(links: readonly Link[], path?: Path): void {
    for (const [from, to] of links) this.#world.cluster.mend(from, to, path);
  }

  /** Cuts the host off from all nodes. */
  isolate(host: string, ms?: number): void {
    this.cut(linksOf(host, this.#world.nodeIds), ms);
  }

  /** Writes that begin from now on end after `ms` at the earliest. 0 ends a stall, except for writes that have begun. */
  stall(nodeId: string, ms: number): void {
    this.#stalledUntil.set(nodeId, this.#world.time.now + ms);
    if (ms === 0) return;
    this.after(ms, () => undefined);
    for (const listener of this.onStall) listener();
  }

  /** What is left of the stall of this disk. */
  stallMsOf(nodeId: string): number {
    return Math.max(0, (this.#stalledUntil.get(nodeId) ?? 0) - this.#world.time.now);
  }

  /** Each of these disks stalls for `ms`, after its delay. */
  pauseDisks(delaysMs: ReadonlyMap<string, number>, ms: number): void {
    const { journal, time } = this.#world;
    const disks = [...delaysMs].map(([nodeId, delayMs]) => `${nodeId} after ${delayMs.toFixed(0)} ms`);
    journal.count('paused majorities of disks', `${disks.join(', ')}, for ${ms.toFixed(0)} ms`);
    for (const [nodeId, delayMs] of delaysMs) {
      this.#hangsUntil = Math.max(this.#hangsUntil, time.now + delayMs + ms);
      this.after(delayMs, () => this.stall(nodeId, ms));
    }
    for (const [what, event] of Object.entries(meetings)) {
      const before = journal.countOf(event);
      const count = (): void => {
        if (journal.countOf(event) > before) journal.count(meetingEventOf(what));
      };
      // The recovery causes such events too.
      time.at(Math.min(ms, this.endAt - time.now), count);
    }
  }

  /** Reads of snapshots and checkpoints that begin from now on end after `ms` at the earliest. */
  hangReads(nodeId: string, ms: number): void {
    this.#readsHangUntil.set(nodeId, this.#world.time.now + ms);
  }

  /** The node begins such a read. Returns for how long it hangs. */
  beginRead(nodeId: string): number {
    const until = this.#readsHangUntil.get(nodeId) ?? 0;
    this.#hangsUntil = Math.max(this.#hangsUntil, until);
    return Math.max(0, until - this.#world.time.now);
  }

  /** Each write takes `writeMs`. */
  slowDown(nodeId: string, writeMs: number, ms?: number): void {
    const { diskMs } = this.#world.cluster;
    diskMs.set(nodeId, writeMs);
    this.after(ms, () => {
      diskMs.delete(nodeId);
      this.after(writeMs, () => undefined);
    });
  }

  /** The node takes one connection of a client every `turnMs`, also after a restart. */
  acceptSlowly(nodeId: string, turnMs: number, ms?: number): void {
    const { acceptMs } = this.#world.cluster;
    acceptMs.set(nodeId, turnMs);
    this.after(ms, () => acceptMs.delete(nodeId));
  }

  /** Asks a node for a transfer of leadership, to anybody if `to` is undefined. */
  transfer(nodeId: string, to: string | undefined, term?: number): void {
    const { cluster, journal } = this.#world;
    const runtime = cluster.runtime(nodeId);
    journal.note(nodeId, `is asked to transfer leadership to ${to ?? 'anybody'}`);
    cluster.clock(nodeId).deliver(() =>
      runtime.administer({ kind: 'transfer', term: term ?? runtime.status().term, to }, (outcome) => {
        if (outcome.ok) journal.count('leader transfers');
        else if (outcome.failure.code !== 'CONNECTION') journal.count('refused leader transfers', outcome.failure.text);
      }),
    );
  }

  /** The fault stays until `heal`. A node that is partly connected keeps its links to `reached`. */
  impose(nodeId: string, fault: LastingFault, reached: readonly string[] = []): void {
    const world = this.#world;
    world.journal.note(nodeId, `stays ${fault}`);
    if (fault === 'down') return world.kill(nodeId);
    if (fault === 'paused') return this.halt('pause', world.clocksOf(nodeId));
    if (fault === 'hanging disk') return this.stall(nodeId, foreverMs);
    const others = world.nodeIds.filter(
      (other) => other !== nodeId && !(fault === 'partly connected' && reached.includes(other)),
    );
    const inbound = others.map((other): Link => [other, nodeId]);
    if (fault === 'not to be dialled') return this.cut(inbound, undefined, 'dial');
    if (fault !== 'mute') this.cut(inbound);
    if (fault !== 'deaf') this.cut(others.map((other) => [nodeId, other]));
  }

  /** No fault begins from now on, and none ends by itself. */
  end(): void {
    this.#isOver = true;
    for (const listener of this.onEnd.splice(0)) listener();
  }

  /** Ends the faults of links, disks and clocks for good. Nodes that are down stay down, and writes and reads that hang go on hanging. */
  heal(): void {
    const world = this.#world;
    const { cluster } = world;
    this.end();
    world.journal.note('all faults end');
    world.proxy.heal();
    cluster.heal();
    cluster.diskMs.clear();
    cluster.acceptMs.clear();
    this.#stalledUntil.clear();
    this.#readsHangUntil.clear();
    for (const disk of cluster.disks.values()) disk.mend();
    for (const nodeId of world.nodeIds) if (world.isAlive(nodeId)) this.resume(world.clocksOf(nodeId));
    for (const { clock, thread, isAlive } of world.applications.values())
      if (isAlive) this.resume([clock].concat(thread?.clock ?? []));
  }
}
