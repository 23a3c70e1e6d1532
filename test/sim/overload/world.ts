import type { Dial } from '../../../src/client/index.ts';
import type { HoldfastProvider } from '../../../src/index.ts';
import type { Observer } from '../../../src/node/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { type NodeClock, RandomStream, SimulatedCluster, type VirtualTime } from '../../../src/testing/index.ts';
import { VirtualTimeControl } from '../../../src/testing/stepped-time.ts';
import { checkTestClusterOptions } from '../../../src/testing/test-cluster-options.ts';
import { closeTimeoutMs, TestHosts } from '../../../src/testing/test-hosts.ts';
import { logger } from '../../api/partitions/crew.ts';
import { Threads } from '../../combinations/threads.ts';
import { Journal } from '../sick/journal.ts';
import type { OverloadConditions } from './conditions.ts';
import { OverloadOracle } from './oracle.ts';
import { Processor } from './processor.ts';
import { TableWatch } from './table-watch.ts';

export const ttlMs = 10_000;

/** Real nodes are about a hundred times faster. With their lanes, one batch would block a simulated node for seconds. */
const limits = { inProgressMax: 16, aloneInProgressMax: 64 };

/** A process that makes calls. */
export interface Application {
  readonly host: string;
  readonly provider: HoldfastProvider;
  /** Its event loop. An embedded node without a thread shares it. */
  readonly clock: NodeClock;
}

/** A cluster of three nodes whose commands and queries take time, and the processes that use it. */
export class World {
  readonly conditions: OverloadConditions;
  readonly control: VirtualTimeControl = new VirtualTimeControl();
  readonly time: VirtualTime = this.control.time;
  readonly journal: Journal = new Journal(this.time);
  readonly counts: Map<string, number> = new Map();
  readonly oracle: OverloadOracle = new OverloadOracle(this);
  readonly watch: TableWatch = new TableWatch(this.oracle);
  readonly nodeIds: readonly string[] = ['a', 'b', 'c'];
  readonly clientNames: readonly string[];
  readonly cluster: SimulatedCluster;
  readonly hosts: TestHosts;
  /** By node. */
  readonly processors: Map<string, Processor> = new Map();
  /** The running processes that make calls. */
  applications: readonly Application[] = [];
  refusesClients = false;
  readonly #threads: Threads;
  #isClosed = false;

  constructor(conditions: OverloadConditions) {
    const { seed, linkMs, clients, maxEventLoopBlock } = conditions;
    const { time, journal } = this;
    this.conditions = conditions;
    this.clientNames = Array.from({ length: clients }, (_, at) => `p${at + 1}`);
    const cluster = new SimulatedCluster(this.nodeIds, { seed, time, limits });
    this.cluster = cluster;
    cluster.linkMs = (from) => linkMs + (this.processors.get(from)?.busyMs ?? 0);
    cluster.logged = (who, text) => journal.note(who, text);
    cluster.observerOf = (nodeId) => this.#observerOf(nodeId);
    const through = (dial: Dial): Dial => {
      return (options) => dial(this.refusesClients ? { ...options, endpoint: 'nowhere:7400' } : options);
    };
    const connectOn = cluster.connectOn.bind(cluster);
    cluster.connectOn = (clock, name, route) =>
      connectOn(clock, name, { ...route, through, pingIntervalMs: ttlMs / 10 });
    this.#threads = new Threads({
      seed,
      sessionTtl: ttlMs,
      ...(maxEventLoopBlock === undefined ? {} : { maxEventLoopBlock }),
    });
    const settings = checkTestClusterOptions({ nodes: this.nodeIds, sessionTtl: ttlMs, logger });
    this.hosts = new TestHosts(cluster, { ...settings, wrappers: this.#threads });
    cluster.failed = (nodeId, { text }) => journal.violate('exception', `${nodeId} has stopped: ${text}`);
  }

  /** Resolves when the node is ready. */
  async startNode(nodeId: string): Promise<void> {
    const provider = this.hosts.start(nodeId);
    const processor = new Processor(this.time, this.cluster.clock(nodeId));
    this.processors.set(nodeId, processor);
    const runtime = this.cluster.runtime(nodeId);
    const query = runtime.query.bind(runtime);
    runtime.query = (asked, done) => {
      processor.spend(this.conditions.workMs);
      query(asked, done);
    };
    await new Promise((resolve) => runtime.whenReady(resolve));
    if (this.conditions.nodesCall) this.#add(nodeId, provider);
  }

  killNode(nodeId: string): void {
    this.applications = this.applications.filter(({ host }) => host !== nodeId);
    this.oracle.died(nodeId);
    this.hosts.kill(nodeId);
    this.#threads.byHost.get(nodeId)?.application.kill();
  }

  startClients(): void {
    for (const name of this.clientNames) this.#add(name, this.hosts.client(name));
  }

  stream(name: string): RandomStream {
    return new RandomStream(this.conditions.seed, name);
  }

  count(event: string): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
  }

  /** Never resolves after `close`, which ends all tasks. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.at(ms, () => this.#isClosed || resolve()));
  }

  /** Runs a task beside the others. An exception fails the run. */
  spawn(task: () => Promise<unknown>): void {
    task().catch((error: unknown) => this.journal.violate('exception', String(error)));
  }

  /** The metrics of this process would keep each open provider, and with it the whole run. */
  async close(): Promise<void> {
    const { hosts, control } = this;
    this.#isClosed = true;
    this.applications = [];
    for (const provider of [...hosts.clients, ...hosts.nodes]) void provider.close();
    await control.advance(2 * closeTimeoutMs);
    control.close();
  }

  #add(host: string, provider: HoldfastProvider): void {
    const thread = this.#threads.byHost.get(host);
    const clock = thread?.application ?? this.hosts.clock(host);
    this.count(`${this.nodeIds.includes(host) ? 'nodes' : 'clients'} ${thread ? 'with' : 'without'} a thread`);
    this.applications = [...this.applications, { host, provider, clock }];
  }

  #observerOf(nodeId: string): Observer {
    const ignore = (): void => undefined;
    const applied: Observer['applied'] = (entry, events, table) => {
      if (entry.kind !== 'commands' || this.#isClosed) return;
      const { commands } = decodeBatch(entry.payload);
      // A node replays its log in no time. At this speed, a restart would take as long as the run so far.
      if (this.cluster.runtime(nodeId).isReady)
        this.processors.get(nodeId)?.spend(commands.length * this.conditions.workMs);
      this.watch.applied(entry.index, commands, events, table);
    };
    return { began: ignore, stepped: ignore, asked: ignore, installed: ignore, applied };
  }
}
