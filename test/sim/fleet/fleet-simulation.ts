import { type Configuration, type CoreStatus, isJoint, type MemberId, nodeIdOf } from '../../../raft/index.ts';
import type { NodeLimits, Observer, Timings } from '../../../src/node/index.ts';
import { type NodeClock, RandomStream } from '../../../src/testing/index.ts';
import { World } from '../world/world.ts';
import { ClusterHistory, describe, type HistoryListener, shortId } from './cluster-history.ts';
import { dialOf } from './fleet-dial.ts';
import { FleetDisks } from './fleet-disks.ts';
import { FleetOracle } from './fleet-oracle.ts';
import { closeTimeoutMs, FleetProcess } from './fleet-process.ts';
import { type Habits, type LockUser, LockWorker } from './lock-worker.ts';

export interface FleetOptions {
  readonly seed: number;
  readonly processes: number;
  readonly founders: number;
  readonly ttlMs: number;
  /** How many locks the processes contend for. */
  readonly locks: number;
  /** Mean pause of a process between two locks, in milliseconds. Default 200. */
  readonly thinkMs?: number;
  /** The share of the processes that use locks. The others have no session, like `holdfast serve`. Default 1. */
  readonly userShare?: number;
  readonly timings?: Timings;
  readonly redialMs?: number;
  readonly limits?: Partial<NodeLimits>;
  /** The most that the time of day of a machine is off, in milliseconds. Default 0. */
  readonly wallErrorMs?: number;
  /** The share of the processes that start with the option `onlyFoundersVote`. Default 0. */
  readonly onlyFoundersShare?: number;
  readonly faults?: readonly string[];
}

/** A process that is no founder, belongs to another fleet, and answers where discovery may find it. */
const foreignNode = 'stranger';

/** How long a link between nodes survives without answers, in virtual milliseconds. */
const keepaliveMs = 1_000;

/** How often watchers are called, in virtual milliseconds. */
const watchMs = 250;

/** A fleet of processes with `join: 'auto'`, which acquire and release locks all the time. */
export class FleetSimulation extends World {
  readonly options: FleetOptions;
  readonly disks: FleetDisks;
  readonly oracle: FleetOracle;
  /** The latest process of each name. */
  readonly processes: Map<string, FleetProcess> = new Map();
  readonly founders: Readonly<Record<string, string>>;
  /** All clusters of the fleet, in the order in which they were formed. */
  readonly histories: ClusterHistory[] = [];
  readonly listeners: HistoryListener[] = [{ changed: () => this.announce('a change of members') }];
  /** When a disk was last taken away from its name, or a name from the fleet, in virtual milliseconds. */
  lostAt = 0;
  /** Whether processes that start get the option `founded`. */
  isFounded = false;
  /** How many of its unfinished writes reach the disk when a process is killed. */
  keptWrites: () => number = () => 0;
  /** Further lines for failure reports. */
  clientTable: () => readonly string[] = () => [];
  /** What discovery returns. */
  discover: () => readonly string[] = () => [];
  readonly #stream: RandomStream;
  readonly #optionStream: RandomStream;
  readonly #watchers = new Set<() => void>();
  #watchedAt = 0;
  #nameCount: number;

  constructor(options: FleetOptions) {
    const { seed, processes, founders, ttlMs } = options;
    const names = Array.from({ length: processes }, (_, at) => `p${at}`);
    const nodeIds = names.slice(0, founders);
    super(nodeIds, options);
    this.options = options;
    this.#stream = new RandomStream(seed, 'workers of a fleet');
    this.#optionStream = new RandomStream(seed, 'options of processes');
    this.nodeIds = names;
    this.#nameCount = processes;
    const { route } = this;
    this.route = (name) => ({ ...route(name), through: (_, clock) => dialOf(this.cluster, name, clock) });
    this.faults.keepaliveMs = keepaliveMs;
    this.disks = new FleetDisks(this.cluster);
    this.oracle = new FleetOracle(nodeIds, this.journal);
    this.founders = { ...this.cluster.members };
    this.cluster.hasTimedTokens = true;
    this.cluster.failed = (nodeId, failure) => this.processes.get(nodeId)?.nodeFailed(failure);
    this.#startForeignCluster();
    this.cluster.founders = { nodeIds, ttlMax: ttlMs };
    this.cluster.observerOf = (nodeId) => this.#observerOf(nodeId);
  }

  /** The names that belong to the fleet at present, whether their processes run or not. */
  get names(): readonly string[] {
    return this.nodeIds;
  }

  override isAlive(name: string): boolean {
    return this.processes.get(name)?.isAlive === true;
  }

  override clocksOf(name: string): readonly NodeClock[] {
    return [this.processes.get(name), this.cluster.processes.get(name)].flatMap((process) => process?.clock ?? []);
  }

  isFounder(name: string): boolean {
    return Object.hasOwn(this.founders, name);
  }

  /** Whether its process runs, and has got no signal to stop. It may be paused. */
  isUp(name: string): boolean {
    const process = this.processes.get(name);
    return process?.isAlive === true && !process.isStopping;
  }

  /** `founders`: those that the process was configured with. Default: all of them. */
  override start(name: string, founders: Readonly<Record<string, string>> = this.founders): void {
    const { cluster, journal } = this;
    const { ttlMs, locks, thinkMs = 200, userShare = 1, wallErrorMs: mostMs = 0 } = this.options;
    const stream = this.#stream;
    const member = this.disks.memberOf(name);
    journal.note(`${name} starts ${member === undefined ? 'with an empty disk' : `as ${shortId(member)}`}`);
    const wallErrorMs = stream.between(-mostMs, mostMs);
    const discover = (): readonly string[] => this.discover();
    const mayFound = !this.isFounded;
    if (this.#optionStream.chance(this.options.onlyFoundersShare ?? 0)) cluster.withOnlyFoundersVote.add(name);
    else cluster.withOnlyFoundersVote.delete(name);
    const process = new FleetProcess({ name, cluster, founders, ttlMs, mayFound, discover, journal, wallErrorMs });
    const habits: Habits = {
      lock: () => `lock ${stream.int(1, locks)}`,
      thinkMs: () => stream.exponential(thinkMs),
      holdMs: () => stream.exponential(100),
      limitMs: 20_000,
    };
    this.processes.set(name, process);
    if (stream.chance(userShare)) this.employ(process, habits);
  }

  /** Lets a process use locks, under the eyes of the oracle. */
  employ(user: LockUser, habits: Habits): LockWorker {
    return new LockWorker(user, habits, (hold) => this.oracle.granted(user, hold, this.now));
  }

  /** Starts a process under a new name, and returns that. */
  add(): string {
    const name = `p${this.#nameCount}`;
    this.#nameCount += 1;
    this.nodeIds = [...this.names, name];
    this.start(name);
    return name;
  }

  /** No process will have this name again. Its present one must have ended. */
  retire(name: string): void {
    this.journal.note(`${name} is gone for good`);
    this.nodeIds = this.names.filter((other) => other !== name);
    this.lostAt = this.now;
  }

  override restart(name: string): void {
    if (this.names.includes(name)) super.restart(name);
  }

  override kill(name: string): void {
    if (this.#leadsJointly(name)) this.count('leaders killed in a joint configuration');
    this.processes.get(name)?.kill(this.keptWrites());
  }

  /** As on a platform, a process that has not ended after its `closeTimeout` is killed. */
  override stop(name: string, done: () => void): void {
    const process = this.processes.get(name);
    if (this.#leadsJointly(name)) this.count('leaders stopped in a joint configuration');
    process?.stop();
    this.faults.after(closeTimeoutMs + 1, () => {
      process?.kill();
      if (this.processes.get(name) === process) done();
    });
  }

  /** Whether the names may lose their data. Most runs keep a majority of the disks, so that their cluster must survive. */
  mayLose(...names: readonly string[]): boolean {
    const clusters = names.flatMap((name) => this.historyOf(name) ?? []);
    return this.has('lost-majority') || clusters.every((cluster) => this.isViable(cluster, ...names));
  }

  wipe(name: string): void {
    this.lostAt = this.now;
    if (this.disks.clusterOf(name) !== undefined) this.announce('a damaged or lost disk');
    this.cluster.disks.get(name)?.wipe();
  }

  /** The running process whose node leads the newest cluster. */
  override leader(): string | undefined {
    const { cluster } = this;
    return this.names.find((name) => {
      if (this.processes.get(name)?.isAlive !== true || !cluster.isAlive(name)) return false;
      const runtime = cluster.runtime(name);
      return runtime.isReady && !cluster.clock(name).isStopped && runtime.status().role === 'leader';
    });
  }

  /** The members at the leader: voters, then those that do not vote. */
  members(): { readonly voters: readonly string[]; readonly standbys: readonly string[] } {
    const leader = this.leader();
    const members = leader === undefined ? [] : this.cluster.runtime(leader).status().members;
    const named = (votes: boolean): readonly string[] =>
      members.filter(({ voter }) => voter === votes).map(({ id }) => id);
    return { voters: named(true), standbys: named(false) };
  }

  /** The cluster whose data are on the disk of this name. */
  historyOf(name: string): ClusterHistory | undefined {
    const clusterId = this.disks.clusterOf(name);
    return this.histories.find((history) => history.clusterId === clusterId);
  }

  /** The clusters of which any name has data, the newest last. */
  get mountedClusters(): readonly ClusterHistory[] {
    return this.histories.filter(({ clusterId }) =>
      this.names.some((name) => this.disks.clusterOf(name) === clusterId),
    );
  }

  /** Whether this member can vote once its process runs. */
  isIntact(member: MemberId, { clusterId }: ClusterHistory): boolean {
    return this.names.includes(nodeIdOf(member)) && this.disks.isIntact(member, clusterId);
  }

  /** Whether the cluster has a majority once all processes run, except those in `without`. */
  isViable(cluster: ClusterHistory, ...without: readonly string[]): boolean {
    return cluster.hasMajority((id) => !without.includes(nodeIdOf(id)) && this.isIntact(id, cluster));
  }

  /** Calls `watcher` regularly while the fleet runs. It may throw a violation. Returns a function that ends the watch. */
  watch(watcher: () => void): () => void {
    this.#watchers.add(watcher);
    return () => void this.#watchers.delete(watcher);
  }

  /** One line for each process, for failure reports. */
  override get table(): readonly string[] {
    const lines = this.names.map((name) => {
      const process = this.processes.get(name);
      const member = this.disks.memberOf(name);
      const origin = this.disks.hasCopy(name) ? 'as a copy' : `of ${this.disks.clusterOf(name)?.slice(0, 4)}`;
      const disk = member === undefined ? 'empty' : `${shortId(member)} ${origin}`;
      if (process?.isAlive !== true) return `${name} down, disk ${disk}`;
      const status = this.cluster.isAlive(name) ? this.cluster.runtime(name).status() : undefined;
      const members = status?.members.map(({ id, voter }) => (voter ? id : `(${id})`)).join(' ');
      const node = status && `${status.role} in term ${status.term}, leader ${status.leader}, members ${members}`;
      const unready = process.unreadiness === undefined ? '' : `; not ready: ${process.unreadiness}`;
      return `${name} ${process.connection.role}, disk ${disk}: ${node ?? 'no node'}${unready}`;
    });
    return [...lines, ...this.clientTable()];
  }

  get foreignAddress(): string {
    return `${foreignNode}:7400`;
  }

  protected override inspect(): void {
    if (this.now - this.#watchedAt < watchMs) return;
    this.#watchedAt = this.now;
    for (const watcher of this.#watchers) watcher();
  }

  #leadsJointly(name: string): boolean {
    return this.historyOf(name)?.configurations.some(isJoint) === true && this.leader() === name;
  }

  #observerOf(name: string): Observer {
    // Another folder may come to lie at the path while the node runs.
    const disk = this.cluster.disks.get(name);
    const clusterId = (): string | undefined => disk?.image.identity?.clusterId;
    let last: { configuration: Configuration; isCommitted: boolean; leads: boolean } | undefined;
    const saw = (status: CoreStatus): void => {
      const { configuration, leads } = status;
      const isCommitted = status.configIndex <= status.commitIndex;
      if (last?.configuration === configuration && last.isCommitted === isCommitted && last.leads === leads) return;
      if (leads && last?.leads !== true) this.journal.note(`${name} leads in term ${status.term}`);
      last = { configuration, isCommitted, leads };
      this.oracle.configured(configuration);
      if (configuration.voters.length === 0) return;
      const known = this.histories.find((history) => history.clusterId === clusterId());
      (known ?? this.#formed(name, clusterId() ?? '', status)).saw(status);
    };
    return {
      began: saw,
      stepped: () => undefined,
      installed: () => this.journal.count('snapshots installed'),
      asked: (_, status) => saw(status),
      applied: (entry, events) => this.oracle.applied(clusterId(), entry, events),
    };
  }

  #formed(name: string, clusterId: string, status: CoreStatus): ClusterHistory {
    const history = new ClusterHistory(clusterId, status, this.listeners);
    if (this.histories.push(history) > 1) this.announce('a new founding');
    this.journal.note(`${name} forms cluster ${history.clusterId.slice(0, 4)}: ${describe(status.configuration)}`);
    return history;
  }

  #startForeignCluster(): void {
    this.cluster.membersFor = () => ({ [foreignNode]: this.foreignAddress });
    this.cluster.start(foreignNode);
  }
}
