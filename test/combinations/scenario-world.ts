import { AsyncLocalStorage } from 'node:async_hooks';
import { defaultTableLimits } from '../../src/commands/index.ts';
import type { HoldTicket } from '../../src/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { type BacklogEvent, countBacklogEvents, smallBounds } from '../sim/backlogs.ts';
import { countingStreamEvents, crowdedSpreadMsPerClient, type StreamEvent } from '../sim/crowd.ts';
import { AbsenceChecker } from '../sim/disconnects/absence-checker.ts';
import { LeaseOracle } from '../sim/workloads/lease-oracle.ts';
import { linksOf } from '../sim/world/faults.ts';
import { ProviderWorld } from '../sim/world/provider-world.ts';
import { Threads } from '../sim/world/threads.ts';
import type { Client } from '../sim/world/world.ts';
import type { Call } from './call.ts';
import { ClusterProbe } from './cluster-probe.ts';
import { Flights } from './flights.ts';
import { HeldMessages } from './held-messages.ts';
import type { Grant, Hold } from './hold.ts';
import { PartitionWorkers } from './partitions.ts';
import { Process } from './process.ts';
import { SessionWatch } from './session-watch.ts';
import type { Host, Place, Scenario } from './steps.ts';

/** The ticket of a transferable request, which is known before the request is sent. */
export interface Ticket extends HoldTicket {
  readonly request: Call;
  readonly attaches: Call[];
  /** See `Journal.moment`: when the caller was told for certain that the request has left no hold. */
  void: number | undefined;
}

/** Stands for the `AsyncLocalStorage` of an application. Its value is the name of a call or hold. */
const context = new AsyncLocalStorage<string>();

/** The cluster of one run, its processes, and all that they have called and seen. */
export class ScenarioWorld extends ProviderWorld {
  readonly scenario: Scenario;
  readonly messages: HeldMessages = new HeldMessages();
  /** Hosts that also reach no client which starts later. */
  readonly isolated: Set<string> = new Set();
  readonly calls: Call[] = [];
  /** The calls that were open and not at work when their client completed a planned move, after it asked to close its session. */
  readonly movedWhileClosing: Set<Call> = new Set();
  readonly holds: Hold[] = [];
  readonly grants: Grant[] = [];
  readonly tickets: Ticket[] = [];
  /** By job and slot: how often the work has begun, and whether a call has reported it as done. */
  readonly slots = new Map<string, { runs: number; isDone: boolean }>();
  readonly leases: LeaseOracle = new LeaseOracle();
  readonly flights: Flights = new Flights(this);
  readonly partitions: PartitionWorkers = new PartitionWorkers(this);
  readonly probe: ClusterProbe;
  readonly sessions: SessionWatch;
  /** The current run of a crash loop. It has no role, so only the steps of that loop concern it. */
  crasher: Process | undefined;
  /** The process through which the ending is reading the cluster. */
  inspector: Process | undefined;
  isPartitioned = false;
  /** Whether there was any fault so far, except for blocks of applications that have a thread. */
  hadFaults = false;
  hadBlocks = false;
  /** After the last step, all work ends as soon as it begins. */
  isEnding = false;
  /** The newest process of each host. */
  readonly #processes = new Map<string, Process>();
  #hostsOfRoles: string[] = [];
  readonly #threads: Threads;
  #started = 0;

  constructor(scenario: Scenario) {
    const { seed, sessionTtl: ttlMs, networkDelay, isCrowded, hasSmallBounds, tinyLimits } = scenario;
    const threads = new Threads(scenario);
    const sessions = new SessionWatch(tinyLimits?.process, () => this.journal);
    const probe = new ClusterProbe(threads, sessions);
    const limits = {
      table: { ...defaultTableLimits, ...tinyLimits?.table },
      ...(scenario.pages && { pages: scenario.pages }),
    };
    // Without a network delay, a process that repeats a request without a rest would keep the run from ever ending.
    super(['a', 'b', 'c'], {
      seed,
      ttlMs,
      limits,
      wrappers: probe,
      hasLoggers: false,
      storm: { steps: 10_000, ms: 0 },
    });
    const { cluster, journal } = this;
    const count = (event: string): void => journal.count(event);
    this.scenario = scenario;
    this.#threads = threads;
    this.probe = probe;
    this.sessions = sessions;
    this.hosts.sessionLimits = tinyLimits?.process;
    this.route = () => ({ pingIntervalMs: 200 });
    this.writeMs = () => 0;
    cluster.linkMs = () => networkDelay;
    cluster.observerOf = () => ({ ...probe.observer });
    cluster.arriving = (from, to, packet, deliver) => this.messages.arrive({ from, to, packet, deliver });
    this.#watchMoves();
    new AbsenceChecker(cluster, { count, starves: (text) => journal.violate('starving-waiter', text) });
    if (isCrowded === true) makeCrowded(cluster, count);
    if (hasSmallBounds === true) lowerBounds(cluster, count);
  }

  #watchMoves(): void {
    const { logged } = this.cluster;
    const lastLines = new Map<string, string>();
    this.cluster.logged = (host, text, details) => {
      logged(host, text, details);
      const wasPlanned = lastLines.get(host) === 'the spare link takes over: the other one is worse';
      lastLines.set(host, text);
      const process = this.#processes.get(host);
      if (text !== 'a node serves this client') return;
      const open = this.calls.filter((call) => call.process === process && call.isPending);
      if (!wasPlanned || process?.closingSince === undefined) return;
      if (!this.probe.closingSessionsAt.has(host)) return;
      for (const call of open) if (!call.isWorking) this.movedWhileClosing.add(call);
    };
  }

  /** Starts the cluster, and the process of each role. */
  async begin(): Promise<void> {
    const { scenario } = this;
    await this.found();
    for (const id of this.nodeIds) this.#add(id, id);
    const free = this.#nodesByPart();
    const hostAt = (place: Place, role: number): string => {
      if (place === 'client') return this.#add(`client${role}`, `client${role}`);
      return (place === 'leader' ? free.shift() : free.pop()) ?? 'a';
    };
    this.#hostsOfRoles = scenario.places.map(hostAt);
    this.journal.note(`${this.leader()} leads; the processes are ${this.#hostsOfRoles.join(', ')}`);
  }

  override startClient(name: string): Client {
    const client = super.startClient(name);
    this.faults.cut(linksOf(name, [...this.isolated]));
    return client;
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
    const ended = this.processes.filter(({ end }) => end !== undefined);
    for (const { host, isNode } of ended) {
      this.#started += 1;
      const name = `${host.replace(/\..*/, '')}.${this.#started}`;
      this.journal.note(`${name} starts`);
      this.#processes.delete(host);
      if (isNode) this.start(host);
      const newHost = this.#add(isNode ? host : name, name);
      if (this.#hostsOfRoles.includes(host)) this.#hostsOfRoles[this.#hostsOfRoles.indexOf(host)] = newHost;
    }
    // A node is not ready if the others close meanwhile.
    const started = ended.filter(({ isNode }) => isNode).map(({ host }) => host);
    if (started.length > 0) await this.until(() => this.areReady(started), 30_000);
  }

  startCrasher(): Process {
    this.#started += 1;
    const name = `worker.${this.#started}`;
    this.crasher = new Process(this, name, name, this.#threads);
    return this.crasher;
  }

  /** Its session stays until it expires. */
  killCrasher(): void {
    const { crasher } = this;
    if (crasher === undefined) return;
    crasher.end = 'killed';
    crasher.thread?.application.kill();
    this.hosts.clock(crasher.host).kill();
    this.crasher = undefined;
  }

  override close(): Promise<void> {
    for (const process of this.processes) process.resume();
    return super.close();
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
    const process = new Process(this, host, name, this.#threads);
    const { thread } = process;
    if (thread !== undefined) {
      this.journal.note(`${name} has a thread, and maxEventLoopBlock ${thread.blockMsMax}`);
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
    const [leader, { nodeIds }] = [this.leader(), this];
    return [...nodeIds.filter((id) => id === leader), ...nodeIds.filter((id) => id !== leader)];
  }
}

function makeCrowded(simulation: SimulatedCluster, count: (event: StreamEvent) => void): void {
  const dialFrom = simulation.dialFrom.bind(simulation);
  simulation.dialFrom = (name, clock) => countingStreamEvents(dialFrom(name, clock), count);
  simulation.loadLimits = { spreadMsPerClient: crowdedSpreadMsPerClient };
}

function lowerBounds(simulation: SimulatedCluster, count: (event: BacklogEvent) => void): void {
  const start = simulation.start.bind(simulation);
  simulation.start = (nodeId) => {
    simulation.limitsOf.set(nodeId, smallBounds);
    const runtime = start(nodeId);
    countBacklogEvents(runtime, count);
    return runtime;
  };
}
