import { AsyncLocalStorage } from 'node:async_hooks';
import type { HoldTicket } from '../../src/index.ts';
import type { SimulatedCluster, VirtualTime } from '../../src/testing/index.ts';
import { TestCluster } from '../../src/testing/test-cluster.ts';
import { checkTestClusterOptions } from '../../src/testing/test-cluster-options.ts';
import { type BacklogEvent, countBacklogEvents, smallBounds } from '../sim/backlogs.ts';
import { countingStreamEvents, crowdedSpreadMsPerClient, type StreamEvent } from '../sim/crowd.ts';
import { AbsenceChecker } from '../sim/disconnects/absence-checker.ts';
import { LeaseOracle } from '../sim/workloads/lease-oracle.ts';
import { ResettingProxy } from '../sim/world/resetting-proxy.ts';
import { Threads } from '../sim/world/threads.ts';
import { BacklogWatch } from './backlog-watch.ts';
import type { Call } from './call.ts';
import { ClusterProbe } from './cluster-probe.ts';
import { Flights } from './flights.ts';
import { HeldMessages } from './held-messages.ts';
import type { Grant, Hold } from './hold.ts';
import { Journal } from './journal.ts';
import { PartitionWorkers } from './partitions.ts';
import { Process } from './process.ts';
import type { Host, Place, Scenario } from './steps.ts';

/** The ticket of a transferable request, which is known before the request is sent. */
export interface Ticket extends HoldTicket {
  readonly request: Call;
  readonly attaches: Call[];
  /** See `Journal.moment`: when the caller was told for certain that the request has left no hold. */
  void: number | undefined;
}

interface WorldParts {
  readonly messages: HeldMessages;
  readonly threads: Threads;
  readonly probe: ClusterProbe;
  readonly backlogs: BacklogWatch;
}

/** Stands for the `AsyncLocalStorage` of an application. Its value is the name of a call or hold. */
const context = new AsyncLocalStorage<string>();

/** The cluster of one run, its processes, and all that they have called and seen. */
export class World {
  readonly scenario: Scenario;
  readonly cluster: TestCluster;
  readonly journal: Journal;
  readonly messages: HeldMessages;
  readonly calls: Call[] = [];
  readonly holds: Hold[] = [];
  readonly grants: Grant[] = [];
  readonly tickets: Ticket[] = [];
  /** By job and slot: how often the work has begun, and whether a call has reported it as done. */
  readonly slots = new Map<string, { runs: number; isDone: boolean }>();
  readonly leases: LeaseOracle = new LeaseOracle();
  readonly flights: Flights = new Flights(this);
  readonly partitions: PartitionWorkers = new PartitionWorkers(this);
  readonly probe: ClusterProbe;
  readonly backlogs: BacklogWatch;
  /** The current run of a crash loop. It has no role, so only the steps of that loop concern it. */
  crasher: Process | undefined;
  /** The process through which the ending is reading the cluster. */
  inspector: Process | undefined;
  isPartitioned = false;
  /** Set once the cluster has started. */
  proxy: ResettingProxy | undefined;
  /** Whether there was any fault so far, except for blocks of applications that have a thread. */
  hadFaults = false;
  hadBlocks = false;
  /** After the last step, all work ends as soon as it begins. */
  isEnding = false;
  /** The newest process of each host. */
  readonly #processes = new Map<string, Process>();
  readonly #hostsOfRoles: string[];
  readonly #threads: Threads;
  #started = 0;

  static async start(scenario: Scenario): Promise<World> {
    const { seed, sessionTtl, networkDelay, level, isCrowded, hasSmallBounds } = scenario;
    const messages = new HeldMessages();
    const threads = new Threads(scenario);
    const probe = new ClusterProbe(threads);
    const backlogs = new BacklogWatch(
      (session) => probe.views?.sessions().find((view) => view.session === session)?.label,
    );
    let world: World | undefined;
    let proxy: ResettingProxy | undefined;
    const cluster = await TestCluster.start({
      ...checkTestClusterOptions({ seed, sessionTtl, networkDelay }),
      wrappers: probe,
      level,
      prepare: (simulation) => {
        failIfStuck(simulation.time);
        simulation.observerOf = () => ({ ...probe.observer });
        proxy = new ResettingProxy(simulation);
        new AbsenceChecker(simulation, {
          count: (event) => world?.journal.count(event),
          starves: (text) => world?.journal.violate('starving-waiter', text),
        });
        if (isCrowded === true) makeCrowded(simulation, (event) => world?.journal.count(event));
        if (hasSmallBounds === true) lowerBounds(simulation, backlogs, (event) => world?.journal.count(event));
        simulation.arriving = (from, to, packet, deliver) => messages.arrive({ from, to, packet, deliver });
        // The other seeds can raise the level between their steps.
        if (level === 3)
          for (const id of Object.keys(simulation.members)) simulation.levelsOf.set(id, { min: 1, max: level });
      },
    });
    world = new World(scenario, cluster, { messages, threads, probe, backlogs });
    world.proxy = proxy;
    return world;
  }

  private constructor(scenario: Scenario, cluster: TestCluster, { messages, threads, probe, backlogs }: WorldParts) {
    const startedAt = cluster.now;
    this.scenario = scenario;
    this.cluster = cluster;
    this.messages = messages;
    this.#threads = threads;
    this.probe = probe;
    this.backlogs = backlogs;
    this.journal = new Journal(() => cluster.now - startedAt);
    for (const id of cluster.nodeIds) this.#add(id, id);
    const free = this.#nodesByPart();
    const hostAt = (place: Place, role: number): string => {
      if (place === 'client') return this.#add(`client${role}`, `client${role}`);
      return (place === 'leader' ? free.shift() : free.pop()) ?? 'a';
    };
    this.#hostsOfRoles = scenario.places.map(hostAt);
    this.journal.step(`${cluster.leader} leads; the processes are ${this.#hostsOfRoles.join(', ')}`);
  }

  get ttlMs(): number {
    return this.scenario.sessionTtl;
  }

  /** Whether any fault so far can explain a missing answer. */
  get wasDisturbed(): boolean {
    return this.hadFaults || this.hadBlocks;
  }

  /** Whether any fault so far can explain a lost session of this process. Half a TTL is harmless even without a limit. */
  mayLoseSession({ longestBlockMs, thread }: Process): boolean {
    return this.hadFaults || longestBlockMs > Math.max(thread?.blockMsMax ?? 0, this.ttlMs / 2) + 1e-3;
  }

  get processes(): readonly Process[] {
    return [...this.#processes.values()];
  }

  processAt(host: Host): Process {
    const parts = ['leader', 'follower', 'other follower'];
    const name = typeof host === 'number' ? this.#hostsOfRoles[host] : this.#nodesByPart()[parts.indexOf(host)];
    const process = this.#processes.get(name ?? '');
    if (process === undefined) throw new Error(`no process for ${host}`);
    return process;
  }

  /** Starts a new process for each that has ended. Time passes until the nodes are ready. */
  async replaceEnded(): Promise<void> {
    const starts: Promise<unknown>[] = [];
    for (const { host, isNode } of this.processes.filter(({ end }) => end !== undefined)) {
      this.#started += 1;
      const name = `${host.replace(/\..*/, '')}.${this.#started}`;
      this.journal.step(`${name} starts`);
      this.#processes.delete(host);
      if (isNode) starts.push(this.cluster.restart(host));
      const newHost = this.#add(isNode ? host : name, name);
      if (this.#hostsOfRoles.includes(host)) this.#hostsOfRoles[this.#hostsOfRoles.indexOf(host)] = newHost;
    }
    // A node is not ready if the others close meanwhile.
    await Promise.allSettled(starts);
  }

  startCrasher(): Process {
    this.#started += 1;
    const name = `worker.${this.#started}`;
    this.crasher = new Process(this.cluster, name, name, this.#threads);
    return this.crasher;
  }

  /** Its session stays until it expires. */
  killCrasher(): void {
    const { crasher } = this;
    if (crasher === undefined) return;
    crasher.end = 'killed';
    crasher.thread?.application.kill();
    this.probe.clientClocks.get(crasher.host)?.kill();
    this.crasher = undefined;
  }

  /** Runs `give`, which gives callbacks to the library, in an async context of this name. */
  inContext<T>(name: string, give: () => T): T {
    return context.run(name, give);
  }

  /** Called by a callback that was given in the context of this name. */
  calledBack(name: string, callback: string): void {
    this.journal.count(`callback: ${callback}`);
    const actual = context.getStore();
    if (actual === name) return;
    this.journal.violate('callback-context', `${callback} of ${name} runs in the context of ${actual ?? 'nobody'}`);
  }

  #add(host: string, name: string): string {
    const process = new Process(this.cluster, host, name, this.#threads);
    const { thread } = process;
    if (thread !== undefined) {
      this.journal.step(`${name} has a thread, and maxEventLoopBlock ${thread.blockMsMax}`);
      thread.onKeptAlive = () => this.journal.count('heartbeat of a thread');
    }
    this.#processes.set(host, process);
    process.provider.on('failed', ({ message }) => {
      if (process.end === undefined) this.journal.violate('exception', `${name} has stopped: ${message}`);
    });
    return host;
  }

  /** The leader first. */
  #nodesByPart(): string[] {
    const { leader, nodeIds } = this.cluster;
    return [...nodeIds.filter((id) => id === leader), ...nodeIds.filter((id) => id !== leader)];
  }
}

function makeCrowded(simulation: SimulatedCluster, count: (event: StreamEvent) => void): void {
  const dialFrom = simulation.dialFrom.bind(simulation);
  simulation.dialFrom = (name, clock) => countingStreamEvents(dialFrom(name, clock), count);
  simulation.loadLimits = { spreadMsPerClient: crowdedSpreadMsPerClient };
}

function lowerBounds(simulation: SimulatedCluster, backlogs: BacklogWatch, count: (event: BacklogEvent) => void): void {
  const start = simulation.start.bind(simulation);
  simulation.start = (nodeId) => {
    simulation.limitsOf.set(nodeId, smallBounds);
    const runtime = start(nodeId);
    countBacklogEvents(runtime, count);
    backlogs.watch(runtime, simulation.time);
    return runtime;
  };
}

/** Without a network delay, a process that repeats a request without a rest would keep the run from ever ending. */
function failIfStuck(time: VirtualTime): void {
  const step = time.step.bind(time);
  let since = { now: time.now, steps: time.steps };
  time.step = (): boolean => {
    if (time.now > since.now) since = { now: time.now, steps: time.steps };
    if (time.steps - since.steps > 10_000) throw new Error('events follow each other without end, and no time passes');
    return step();
  };
}
