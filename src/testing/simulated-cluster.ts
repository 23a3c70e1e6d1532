import { chainOf, MemoryDisk, MemoryStore, type Store } from '../../storage/index.ts';
import { type Dial, RemoteGateway, type RemoteGatewayOptions } from '../client/index.ts';
import { type Founders, knownLevels, type LevelRange } from '../commands/index.ts';
import { defaultElectionTimeoutMs, defaultHeartbeatIntervalMs } from '../defaults.ts';
import type { Failure } from '../gateway/index.ts';
import {
  defaultNodeLimits,
  type MemoCheck,
  type NodeLimits,
  type Observer,
  Runtime,
  type Timings,
} from '../node/index.ts';
import type { Logger, Random } from '../platform/index.ts';
import { type LoadLimits, LockService } from '../server/index.ts';
import type { Hello, Packet } from '../transport/index.ts';
import { AcceptQueue } from './accept-queue.ts';
import { clientDial, type Dequeued } from './client-network.ts';
import { NodeClock } from './node-clock.ts';
import { type Path, PeerNetwork } from './peer-network.ts';
import { RandomStream, seededRandom } from './random-stream.ts';
import type { SimulatedProcess } from './simulated-process.ts';
import { VirtualTime } from './virtual-time.ts';

/** Default timings of simulated nodes. */
export const simulatedTimings: Timings = {
  heartbeatIntervalMs: defaultHeartbeatIntervalMs,
  electionTimeoutMs: defaultElectionTimeoutMs,
  diskStallTimeoutMs: defaultElectionTimeoutMs,
};

/** Options of a simulated cluster. */
export interface SimulatedClusterOptions {
  /** Seed of all random numbers of nodes and clients. Default 1. */
  readonly seed?: number;
  readonly limits?: Partial<NodeLimits>;
  readonly timings?: Timings;
  /** Default: virtual time that only the test advances. */
  readonly time?: VirtualTime;
  /** Receives all log lines, in place of `logged`. */
  readonly logger?: Logger;
  /** How often a node dials the peers to which it has no link, in milliseconds. Default 50. */
  readonly redialMs?: number | undefined;
}

/** A remote client in a process and on a host of its own. */
export interface SimulatedClient {
  readonly gateway: RemoteGateway;
  readonly clock: NodeClock;
}

/** How a client gets to the nodes, and who is told which one serves it. */
export interface ClientRoute extends Pick<RemoteGatewayOptions, 'served'> {
  /** Default: the addresses of all first members. */
  readonly endpoints?: readonly string[] | undefined;
  /** Puts something between the client and the network, such as a balancer. */
  readonly through?: (dial: Dial, clock: NodeClock) => Dial;
  /** Default 200. */
  readonly pingIntervalMs?: number;
}

/** Complete nodes and clients with in-memory disks and a simulated network, in virtual time. */
export class SimulatedCluster {
  readonly time: VirtualTime;
  readonly disks: Map<string, MemoryDisk> = new Map();
  readonly processes: Map<string, SimulatedProcess> = new Map();
  /** Initial addresses by node id. */
  readonly members: Record<string, string>;
  /** The address on which each node listens from its next start. A test may change it. */
  readonly addresses: Map<string, string>;
  /** The node ids of the hosts that run clones. Any other host has the name of its node. */
  readonly nodeIdsOf: Map<string, string> = new Map();
  /** Returns the option `members` for a node that starts. */
  membersFor: (nodeId: string) => Readonly<Record<string, string>> = () => this.members;
  readonly random: Random;
  readonly #limits: NodeLimits;
  readonly timings: Timings;
  readonly #logger: Logger | undefined;
  readonly #peers: PeerNetwork;
  #cuts = new Set<string>();
  /** Duration of each disk write in ms, by node. */
  readonly diskMs: Map<string, number> = new Map();
  /** How long a node needs to take each connection of a client from its queue, in ms. Default 0. */
  readonly acceptMs: Map<string, number> = new Map();
  /** Called when a node takes a connection that had to wait. */
  dequeued: (how: Dequeued) => void = () => {};
  /** Speed of each node's clock from its next start; 1 is exact. */
  readonly clockRates: Map<string, number> = new Map();
  /** Returns the delay of one message in ms. */
  linkMs: (from: string, to: string, packet: Packet | undefined) => number = () => 1;
  /** Returns the arrival times of the copies of a packet. Default: one copy after `linkMs`. */
  arrivals: (from: string, to: string, packet: Packet | undefined) => readonly number[] = (from, to, packet) => [
    this.linkMs(from, to, packet),
  ];
  /** Returns the duration of a disk write in ms. Default: the value in `diskMs`, or 1. */
  writeMs: (nodeId: string, bytes: number) => number = (nodeId) => this.diskMs.get(nodeId) ?? 1;
  /** Returns the packet as the receiver gets it. Default: unchanged. */
  inTransit: (packet: Packet) => Packet = (packet) => packet;
  /** Called before each packet is sent. */
  leaving: (from: string, to: string, packet: Packet) => void = () => {};
  /**
   * Called when a message reaches its host, with a function that delivers it. `packet` is undefined in the streams of
   * clients, whose messages must all be delivered, and in order. Default: delivers at once.
   */
  arriving: (from: string, to: string, packet: Packet | undefined, deliver: () => void) => void = (
    _from,
    _to,
    _packet,
    deliver,
  ) => deliver();
  /** Called when two processes have accepted each other's handshake. */
  linked: (one: Hello, other: Hello) => void = () => {};
  /** Limits of single nodes from their next start, in addition to those of the cluster. */
  readonly limitsOf: Map<string, Partial<NodeLimits>> = new Map();
  /** The feature levels that nodes know from their next start, as if they ran another version. Default: all. */
  readonly levelsOf: Map<string, LevelRange> = new Map();
  /** Returns `RuntimeOptions.servedLevel` for a node that starts. */
  servedLevelOf: (nodeId: string) => number | undefined = () => undefined;
  /** How long a blank node waits before it forms a cluster alone, in milliseconds. */
  foundsAfterMs = 0;
  /** For how long a node that starts hears no client, as during a slow lookup of its address. Milliseconds. */
  portDelayMs = 0;
  /** When nodes that start count as overloaded or crowded. Default: like real nodes. */
  loadLimits: LoadLimits | undefined;
  /** The permissions of clients at the nodes that start from now on. Default: everybody may do everything. */
  access: ConstructorParameters<typeof LockService>[0]['access'];
  /** Whether tokens follow from the time. */
  hasTimedTokens = false;
  /** Nodes that start record these founders, and their cluster admits members by itself. */
  founders: Founders | undefined;
  /** Whether a new cluster is sealed until it is restored or unsealed. */
  isSealed = false;
  /** Nodes that join the cluster of the first members instead of forming one. */
  readonly joining: Set<string> = new Set();
  /** Nodes that have the option `avoidLeadership` from their next start. */
  readonly avoidingLeadership: Set<string> = new Set();
  /** Nodes that have the option `onlyFoundersVote` from their next start. */
  readonly withOnlyFoundersVote: Set<string> = new Set();
  /** Called for each log line of a node. */
  logged: (nodeId: string, text: string, context?: object) => void = () => {};
  /** Called when a node has stopped by itself. */
  failed: (nodeId: string, failure: Failure) => void = () => {};
  /** Can replace the store of a node by a wrapper. */
  wrapStore: (nodeId: string, store: Store) => Store = (_, store) => store;
  /** Returns an observer for a node that starts. */
  observerOf: (nodeId: string) => Observer | undefined = () => undefined;
  /** Verifies the cached values of the nodes that start from now on. */
  checkMemo: MemoCheck | undefined;

  constructor(nodeIds: readonly string[], options: SimulatedClusterOptions = {}) {
    const { seed = 1, limits, timings, time, logger, redialMs } = options;
    this.time = time ?? new VirtualTime();
    this.#logger = logger;
    this.members = Object.fromEntries(nodeIds.map((id) => [id, `${id}:7400`]));
    this.addresses = new Map(Object.entries(this.members));
    this.#limits = { ...defaultNodeLimits, ...limits };
    this.timings = timings ?? simulatedTimings;
    this.random = seededRandom(new RandomStream(seed, 'cluster'));
    this.#peers = new PeerNetwork({
      time: this.time,
      redialMs,
      processes: this.processes,
      processAt: (address) => this.#at(address),
      isCut: (from, to, path) => this.isCut(from, to, path),
      arrivals: (from, to, packet) => this.arrivals(from, to, packet),
      inTransit: (packet) => this.inTransit(packet),
      leaving: (from, to, packet) => this.leaving(from, to, packet),
      arriving: (from, to, packet, deliver) => this.arriving(from, to, packet, deliver),
      linked: (one, other) => this.linked(one, other),
    });
  }

  startAll(): void {
    for (const id of Object.keys(this.members)) this.start(id);
  }

  /** Starts a node that is not among the first members, and waits until it is admitted. */
  join(nodeId: string): Runtime {
    this.joining.add(nodeId);
    return this.start(nodeId);
  }

  start(host: string): Runtime {
    const nodeId = this.nodeIdsOf.get(host) ?? host;
    const clock = new NodeClock(this.time, this.clockRates.get(host));
    const logger = this.#loggerOf(host);
    const failures: Failure[] = [];
    const address = this.addresses.get(host) ?? `${host}:7400`;
    const deafUntil = clock.now() + this.portDelayMs;
    const runtime = new Runtime({
      nodeId,
      store: this.#storeOf(host, nodeId, clock),
      chainOf,
      transport: (handlers) => this.#peers.transportOf(process, handlers),
      clock,
      random: this.random,
      members: this.membersFor(host),
      joins: this.joining.has(host),
      hasTimedTokens: this.hasTimedTokens,
      isSealed: this.isSealed,
      avoidsLeadership: this.avoidingLeadership.has(host),
      founders: this.founders,
      onlyFoundersVote: this.withOnlyFoundersVote.has(host),
      foundsAfterMs: this.foundsAfterMs,
      whenPortIsOpen: (opened) => (clock.now() < deafUntil ? clock.after(deafUntil - clock.now(), opened) : opened()),
      address,
      timings: this.timings,
      limits: { ...this.#limits, ...this.limitsOf.get(host) },
      levels: this.levelsOf.get(host),
      servedLevel: this.servedLevelOf(host),
      logger,
      onFailed: (failure) => {
        failures.push(failure);
        this.failed(host, failure);
      },
      observer: this.observerOf(host),
      checkMemo: this.checkMemo,
    });
    const service = new LockService({
      clock,
      logger,
      node: () => (clock.now() < deafUntil ? undefined : runtime),
      loadLimits: this.loadLimits,
      access: this.access,
    });
    const process: SimulatedProcess = {
      nodeId,
      host,
      address,
      runtime,
      clock,
      service,
      queue: new AcceptQueue(clock, () => this.acceptMs.get(host) ?? 0),
      failures,
      handlers: undefined,
      member: undefined,
      isAlive: true,
      links: new Map(),
      callers: new Map(),
      breaking: new Set(),
      redialled: new Set(),
      withoutBulk: new Set(),
      clients: new Set(),
    };
    this.processes.set(host, process);
    runtime.start(() => {});
    return runtime;
  }

  /** Starts a client on a host called `name`. Its clock runs at `rate`. */
  connect(name: string, rate = 1, route: ClientRoute = {}): SimulatedClient {
    const clock = new NodeClock(this.time, rate);
    return { gateway: this.connectOn(clock, name, route), clock };
  }

  /** Like `connect`, for a process that has its clock already. */
  connectOn(clock: NodeClock, name: string, route: ClientRoute): RemoteGateway {
    const dial = this.dialFrom(name, clock);
    const gateway = new RemoteGateway({
      endpoints: route.endpoints ?? Object.values(this.members),
      clock,
      random: this.random,
      logger: this.#loggerOf(name),
      label: name,
      insecure: true,
      clusterId: undefined,
      requireLeader: true,
      pingIntervalMs: route.pingIntervalMs ?? 200,
      dial: route.through?.(dial, clock) ?? dial,
      served: route.served,
      pages: this.#limits.pages,
    });
    gateway.start(() => {});
    return gateway;
  }

  /** Opens the streams of a client on the host `name`. */
  dialFrom(name: string, clock: NodeClock): Dial {
    const deps = {
      time: this.time,
      processAt: (endpoint: string) => this.#at(endpoint),
      isCut: (from: string, to: string) => this.isCut(from, to),
      delayMs: (from: string, to: string) => this.linkMs(from, to, undefined),
      arriving: (from: string, to: string, deliver: () => void) => this.arriving(from, to, undefined, deliver),
      dequeued: (how: Dequeued) => this.dequeued(how),
    };
    return clientDial(deps, name, clock);
  }

  runtime(nodeId: string): Runtime {
    return this.#process(nodeId).runtime;
  }

  failures(nodeId: string): readonly Failure[] {
    return this.#process(nodeId).failures;
  }

  /**
   * Simulates a power loss. `keepPending` selects the pending writes that become durable nevertheless. Connections to
   * the node are refused afterwards.
   */
  kill(nodeId: string, keepPending: Parameters<MemoryDisk['powerOff']>[0] = 0): void {
    const process = this.#process(nodeId);
    if (!process.isAlive) return;
    process.isAlive = false;
    process.clock.kill();
    this.disks.get(nodeId)?.powerOff(keepPending);
    this.#peers.died(process);
    for (const breaks of process.clients) breaks(false);
  }

  /** The node is about to stop within `stopMs`, so its clients change to another node. */
  retire(nodeId: string, stopMs = 0): void {
    this.#process(nodeId).service.retire(stopMs);
  }

  /** Stops a node gracefully, as SIGTERM does. Calls `done` when the process has ended. */
  stop(nodeId: string, deadlineMs: number, done: () => void): void {
    const process = this.#process(nodeId);
    const until = process.clock.now() + deadlineMs;
    const stopped = (): void => {
      // The process may have been killed in the meantime, and a new one started.
      if (this.processes.get(nodeId) === process) this.kill(nodeId);
      done();
    };
    process.service.close(deadlineMs, () =>
      process.runtime.stop({ deadlineMs: Math.max(0, until - process.clock.now()) }, stopped),
    );
  }

  clock(nodeId: string): NodeClock {
    return this.#process(nodeId).clock;
  }

  queue(nodeId: string): AcceptQueue {
    return this.#process(nodeId).queue;
  }

  isAlive(nodeId: string): boolean {
    return this.processes.get(nodeId)?.isAlive === true;
  }

  pause(nodeId: string): void {
    this.#process(nodeId).clock.pause();
  }

  /** Suspends the node's machine until `resume`. */
  suspend(nodeId: string): void {
    this.#process(nodeId).clock.suspend();
  }

  resume(nodeId: string): void {
    this.#process(nodeId).clock.resume();
  }

  /** Blocks messages between two hosts, without notifying them; see `cutOneWay`. */
  cut(a: string, b: string, path?: Path): void {
    this.cutOneWay(a, b, path);
    this.cutOneWay(b, a, path);
  }

  /** Blocks messages in one direction: all, or those of one connection between nodes, which then notice that. */
  cutOneWay(from: string, to: string, path?: Path): void {
    this.#cuts.add(cutName(from, to, path));
  }

  /** Unblocks messages in one direction. */
  mend(from: string, to: string, path?: Path): void {
    this.#cuts.delete(cutName(from, to, path));
  }

  isCut(from: string, to: string, path?: Path): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(cutName(from, to, path));
  }

  isolate(nodeId: string): void {
    for (const other of [...Object.keys(this.members), ...this.joining]) if (other !== nodeId) this.cut(nodeId, other);
  }

  heal(): void {
    this.#cuts = new Set();
  }

  /** Breaks the link that `from` has dialled to `to`. It is dialled again. Returns false if there is no such link. */
  breakLink(from: string, to: string): boolean {
    return this.#peers.breakLink(this.#process(from), to, false);
  }

  /** Breaks all client streams to a node. Returns false if there are none. */
  breakStreams(nodeId: string): boolean {
    const { clients } = this.#process(nodeId);
    const broken = [...clients];
    clients.clear();
    for (const breaks of broken) breaks(true);
    return broken.length > 0;
  }

  leader(): string | undefined {
    const leaders = [...this.processes.values()].filter(
      (process) => process.isAlive && process.runtime.status().role === 'leader',
    );
    leaders.sort((a, b) => b.runtime.status().term - a.runtime.status().term);
    return leaders[0]?.host;
  }

  /**
   * Advances time until there is a leader and all nodes in `of` are ready, which means that they know the leader and
   * have caught up.
   */
  untilReady(of: readonly string[] = Object.keys(this.members)): string {
    this.time.until(
      () => of.every((id) => this.runtime(id).isReady) && this.leader() !== undefined,
      30_000,
      'all nodes are ready',
    );
    const leader = this.leader();
    if (leader === undefined) throw new Error('no leader');
    return leader;
  }

  followers(): readonly string[] {
    const leader = this.leader();
    return Object.keys(this.members).filter((id) => id !== leader);
  }

  #storeOf(host: string, nodeId: string, clock: NodeClock): Store {
    const disk = this.disks.get(host) ?? new MemoryDisk();
    this.disks.set(host, disk);
    const store = new MemoryStore(disk, {
      nodeId,
      incarnation: this.random.hex(16),
      levelMax: (this.levelsOf.get(host) ?? knownLevels).max,
      schedule: (bytes, run) => this.time.at(this.writeMs(host, bytes), () => clock.deliver(run)),
    });
    return this.wrapStore(host, store);
  }

  #at(address: string): SimulatedProcess | undefined {
    return [...this.processes.values()].find((process) => process.isAlive && process.address === address);
  }

  #loggerOf(name: string): Logger {
    if (this.#logger !== undefined) return this.#logger;
    const log = (context: object, text: string): void => this.logged(name, text, context);
    return { debug: log, info: log, warn: log, error: log };
  }

  #process(nodeId: string): SimulatedProcess {
    const process = this.processes.get(nodeId);
    if (process === undefined) throw new Error(`no process ${nodeId}`);
    return process;
  }
}

const cutName = (from: string, to: string, path: Path | undefined): string => `${from}>${to}${path ?? ''}`;
