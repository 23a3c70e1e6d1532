import { timeLimitsLevel } from '../../../src/commands/index.ts';
import { type HoldfastClient, LockError } from '../../../src/index.ts';
import { RandomStream, SimulatedCluster, type VirtualTime } from '../../../src/testing/index.ts';
import { VirtualTimeControl } from '../../../src/testing/stepped-time.ts';
import { checkTestClusterOptions } from '../../../src/testing/test-cluster-options.ts';
import { closeTimeoutMs, TestHosts } from '../../../src/testing/test-hosts.ts';
import { logger } from '../../api/partitions/crew.ts';
import { Journal } from '../sick/journal.ts';
import type { LimitConditions, LimitFault } from './conditions.ts';

/** The delay of each message of a distant client, in milliseconds. */
const distantMs = 100;

/** The cluster of one run, its processes, and their calls of the public interface. */
export class World {
  readonly conditions: LimitConditions;
  readonly control: VirtualTimeControl = new VirtualTimeControl();
  readonly time: VirtualTime = this.control.time;
  readonly journal: Journal = new Journal(this.time);
  readonly counts: Map<string, number> = new Map();
  readonly nodeIds: readonly string[];
  readonly cluster: SimulatedCluster;
  readonly hosts: TestHosts;
  /** How long a commit takes without faults: a round trip and two writes. */
  readonly commitMs: number;
  /** The clients that were killed or closed. */
  readonly ended: Set<string> = new Set();
  /** By node: until when its disk completes no write. */
  readonly stalledUntil: Map<string, number> = new Map();
  readonly distant: Set<string> = new Set();
  /** By client: called before each message from or to it is delivered. */
  readonly onMessage: Map<string, () => void> = new Map();
  /** Each is called when a stall begins. */
  readonly onStall: Set<() => void> = new Set();
  hasFaults = true;
  #isClosed = false;
  readonly #calls = new Set<{ readonly host: string; readonly what: string }>();

  constructor(conditions: LimitConditions) {
    const { seed, rates, ttlMs } = conditions;
    const { time, journal } = this;
    this.conditions = conditions;
    this.nodeIds = Object.keys(rates);
    const limits = this.has('snapshots') ? { checkpointEntries: 3, keptEntries: 0 } : {};
    const cluster = new SimulatedCluster(this.nodeIds, { seed, time, limits });
    this.cluster = cluster;
    const linkMs = this.stream('network').pick([1, 2, 8]);
    this.commitMs = 2 * linkMs + 2;
    cluster.linkMs = (from, to) => (this.distant.has(from) || this.distant.has(to) ? distantMs : linkMs);
    cluster.writeMs = (nodeId) => Math.max(1, (this.stalledUntil.get(nodeId) ?? 0) - time.now);
    cluster.logged = (who, text) => journal.note(who, text);
    cluster.arriving = (from, to, _, deliver) => {
      (this.onMessage.get(from) ?? this.onMessage.get(to))?.();
      deliver();
    };
    const connectOn = cluster.connectOn.bind(cluster);
    cluster.connectOn = (clock, name, route) => connectOn(clock, name, { ...route, pingIntervalMs: ttlMs / 10 });
    for (const [nodeId, rate] of Object.entries(rates)) {
      cluster.clockRates.set(nodeId, rate);
      if (this.has('old-level')) cluster.levelsOf.set(nodeId, { min: 1, max: timeLimitsLevel - 1 });
    }
    const settings = checkTestClusterOptions({ nodes: this.nodeIds.length, sessionTtl: ttlMs, logger });
    this.hosts = new TestHosts(cluster, settings);
    cluster.failed = (nodeId, { text }) => journal.violate('exception', `${nodeId} has stopped: ${text}`);
  }

  /** The calls that have not settled, except those of killed processes. */
  get openCalls(): readonly string[] {
    return [...this.#calls].map(({ host, what }) => `${what} of ${host}`);
  }

  has(fault: LimitFault): boolean {
    return this.conditions.faults.includes(fault);
  }

  stream(name: string): RandomStream {
    return new RandomStream(this.conditions.seed, name);
  }

  count(event: string): void {
    this.counts.set(event, (this.counts.get(event) ?? 0) + 1);
  }

  /** Counts an event, and writes it into the journal. */
  record(who: string, event: string): void {
    this.count(event);
    this.journal.note(who, event.toUpperCase());
  }

  /** Never resolves after `close`, which ends all tasks. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.at(ms, () => this.#isClosed || resolve()));
  }

  /** Runs a task beside the others. An exception fails the run. */
  spawn(task: () => Promise<unknown>): void {
    task().catch((error: unknown) => this.journal.violate('exception', String(error)));
  }

  /** Follows a call that must settle. Resolves to undefined if it fails, as any call can under faults. */
  async call<T>(host: string, what: string, promise: Promise<T>): Promise<T | undefined> {
    const call = { host, what };
    if (!this.ended.has(host)) this.#calls.add(call);
    try {
      return await promise;
    } catch (error) {
      if (!(error instanceof LockError)) throw error;
      this.journal.note(host, `${what} fails with ${error.code}`);
      return undefined;
    } finally {
      this.#calls.delete(call);
      this.count('settled calls');
    }
  }

  /** The process of a client falls silent for the rest of the run, as in a power loss. */
  killClient(host: string): void {
    this.ended.add(host);
    this.hosts.clock(host).pause();
    this.forgetCalls(host);
  }

  async closeClient(host: string, client: HoldfastClient, gracePeriod = 0): Promise<void> {
    await this.call(host, 'close', client.close({ gracePeriod }));
    this.ended.add(host);
  }

  /** The metrics of this process would keep each open provider, and with it the whole run. */
  async close(): Promise<void> {
    const { hosts, control } = this;
    this.#isClosed = true;
    this.onMessage.clear();
    for (const host of hosts.names) hosts.clock(host).resume();
    for (const provider of [...hosts.clients, ...hosts.nodes]) void provider.close();
    await control.advance(2 * closeTimeoutMs);
    control.close();
  }

  /** No timer of this process fires any more, so its calls need not settle. */
  forgetCalls(host: string): void {
    for (const call of this.#calls) if (call.host === host) this.#calls.delete(call);
  }
}
