import { isDeepStrictEqual, inspect as show } from 'node:util';
import type { RemoteGateway } from '../../../src/client/index.ts';
import { LockError } from '../../../src/errors.ts';
import type { HoldfastClient, HoldfastProvider } from '../../../src/index.ts';
import {
  type ClientRoute,
  type NodeClock,
  RandomStream,
  SimulatedCluster,
  type SimulatedClusterOptions,
  type VirtualTime,
} from '../../../src/testing/index.ts';
import { checkTestClusterOptions, type HostWrappers } from '../../../src/testing/test-cluster-options.ts';
import { closeTimeoutMs, TestHosts } from '../../../src/testing/test-hosts.ts';
import { yieldToEventLoop } from '../../../src/testing/time-control.ts';
import { assertRule, Violation } from '../violation.ts';
import type { Application, FaultTarget } from './fault-target.ts';
import { Faults } from './faults.ts';
import { Journal } from './journal.ts';
import { tableOf } from './node-table.ts';
import { ResettingProxy } from './resetting-proxy.ts';

export interface WorldOptions extends SimulatedClusterOptions {
  readonly seed: number;
  /** That of all sessions. */
  readonly ttlMs: number;
  /** The faults and workloads that the seed has selected. */
  readonly faults?: readonly string[];
  /** Stand between each provider and its node or connection. */
  readonly wrappers?: HostWrappers;
  /** False: providers have no logger, so they emit process warnings. */
  readonly hasLoggers?: boolean;
  /** More events than `steps` within `ms` are a storm of messages, or an endless loop. */
  readonly storm?: { readonly steps: number; readonly ms: number };
}

/** What changes the members or the data of a cluster. */
export type Incident =
  'a change of members' | 'a damaged or lost disk' | 'the loss of all disks' | 'a restore' | 'a new founding';

/** A remote client with the public interface. */
export interface Client extends Application {
  readonly provider: HoldfastClient;
  readonly gateway: RemoteGateway;
  isAlive: boolean;
}

/**
 * Whole nodes and their clients in virtual time, with their faults and the journal of the run. Its nodes are bare. A subclass
 * that runs more in their processes overrides how those start and end, and all faults then apply to it.
 */
export class World implements FaultTarget {
  readonly seed: number;
  readonly ttlMs: number;
  readonly cluster: SimulatedCluster;
  readonly time: VirtualTime;
  readonly journal: Journal;
  readonly proxy: ResettingProxy;
  readonly faults: Faults;
  /** The processes with the public interface. */
  readonly hosts: TestHosts;
  /** The latest of each host. */
  readonly applications: Map<string, Application> = new Map();
  /** The clients of `startClient` that no node has served yet, and when they began. */
  readonly connectingSince: Map<string, number> = new Map();
  /** Workloads count here what their features have met. */
  readonly onIncident: ((incident: Incident) => void)[] = [];
  /** The machines for nodes, whether those run or not. */
  nodeIds: readonly string[];
  /** How long a write takes without a stall. */
  writeMs: (nodeId: string) => number = (nodeId) => this.cluster.diskMs.get(nodeId) ?? 1;
  /** How long a graceful stop may take. */
  stopMs = 5_000;
  /** That of the clients of `startClient`. */
  protected route: (name: string) => ClientRoute = () => ({ pingIntervalMs: Math.min(1_000, this.ttlMs / 10) });
  /** How often `run` and `pass` ask their condition by default, and the longest time between two inspections. */
  protected pace = { askMs: 100, inspectMs: 250 };
  readonly #options: WorldOptions;
  readonly #calls = new Set<{ readonly host: string; readonly what: string }>();
  /** Those of the clients of `startClient`; undefined while one starts. */
  readonly #gateways = new Map<string, RemoteGateway | undefined>();
  #calm = { now: 0, steps: 0 };
  #isClosed = false;

  constructor(nodeIds: readonly string[], options: WorldOptions) {
    const { seed, ttlMs, wrappers } = options;
    const cluster = new SimulatedCluster(nodeIds, options);
    this.#options = options;
    this.seed = seed;
    this.ttlMs = ttlMs;
    this.nodeIds = nodeIds;
    this.cluster = cluster;
    this.time = cluster.time;
    this.journal = new Journal(this.time);
    this.proxy = new ResettingProxy(cluster);
    this.faults = new Faults(this);
    const settings = {
      ...checkTestClusterOptions({
        logger: options.hasLoggers === false ? undefined : this.journal.loggerOf('provider'),
      }),
      nodeIds,
      sessionTtl: ttlMs,
    };
    this.hosts = new TestHosts(cluster, { ...settings, ...(wrappers && { wrappers }) });
    cluster.logged = (who, text, context) => this.journal.logged(who, text, context);
    cluster.checkMemo = (name, cached, fresh) => {
      if (isDeepStrictEqual(cached, fresh)) return;
      this.journal.fail(new Violation('N4', `a node uses outdated ${name}: ${show(cached)} instead of ${show(fresh)}`));
    };
    cluster.writeMs = (nodeId) => this.writeMs(nodeId) + this.faults.stallMsOf(nodeId);
    cluster.dequeued = (how) => {
      if (how === 'late') this.count('connections served after their step limit');
      if (how === 'abandoned') this.count('abandoned connections taken from a queue');
    };
    const connectOn = cluster.connectOn.bind(cluster);
    cluster.connectOn = (clock, name, route) => {
      if (!this.#gateways.has(name)) return connectOn(clock, name, route);
      this.connectingSince.set(name, this.now);
      const served: ClientRoute['served'] = (server, failure) => {
        if (server !== undefined) this.connectingSince.delete(name);
        route.served?.(server, failure);
      };
      const gateway = connectOn(clock, name, { ...this.route(name), ...route, served });
      this.#gateways.set(name, gateway);
      return gateway;
    };
  }

  get now(): number {
    return this.time.now;
  }

  /** The remote clients that run. */
  get clients(): readonly Application[] {
    return [...this.applications.values()].filter(({ isRemote, isAlive }) => isRemote && isAlive);
  }

  /** The calls that have not settled, except those of killed processes. */
  get openCalls(): readonly string[] {
    return [...this.#calls].map(({ host, what }) => `${what} of ${host}`);
  }

  /** One line for each process, for failure reports. */
  get table(): readonly string[] {
    return tableOf(this.cluster);
  }

  has(fault: string): boolean {
    return this.#options.faults?.includes(fault) === true;
  }

  /** The name decides its numbers, and no draw from it changes those of another name. */
  stream(name: string): RandomStream {
    return new RandomStream(this.seed, name);
  }

  count(event: string, detail?: string): void {
    this.journal.count(event, detail);
  }

  announce(incident: Incident): void {
    for (const listener of this.onIncident) listener(incident);
  }

  leader(): string | undefined {
    return this.cluster.leader();
  }

  isAlive(nodeId: string): boolean {
    return this.cluster.isAlive(nodeId);
  }

  areReady(nodeIds: readonly string[] = this.nodeIds): boolean {
    return nodeIds.every((nodeId) => this.cluster.isAlive(nodeId) && this.cluster.runtime(nodeId).isReady);
  }

  clocksOf(nodeId: string): readonly NodeClock[] {
    return [this.cluster.clock(nodeId)];
  }

  start(nodeId: string): void {
    this.cluster.start(nodeId);
  }

  restart(nodeId: string): void {
    if (!this.isAlive(nodeId)) this.start(nodeId);
  }

  kill(nodeId: string): void {
    this.cluster.kill(nodeId);
  }

  stop(nodeId: string, done: () => void): void {
    this.cluster.retire(nodeId, this.stopMs);
    this.cluster.stop(nodeId, this.stopMs, done);
  }

  startClient(name: string): Client {
    this.#gateways.set(name, undefined);
    const provider = this.hosts.client(name);
    const gateway = this.#gateways.get(name);
    if (gateway === undefined) throw new Error(`${name} has no connection`);
    const client = { name, provider, gateway, clock: this.hosts.clock(name), isAlive: true, isRemote: true };
    this.applications.set(name, client);
    return client;
  }

  /** The client falls silent for the rest of the run, as in a power loss. */
  killClient(client: Client): void {
    client.isAlive = false;
    client.clock.pause();
    // An oracle that reads `isHeld` runs code of the client, which sends a heartbeat if it finds that the clock has jumped.
    client.gateway.beat = () => undefined;
    this.forgetCalls(client.name);
  }

  async closeClient(client: Client, gracePeriod = 0): Promise<void> {
    await this.call(client.name, 'close', client.provider.close({ gracePeriod }));
    client.isAlive = false;
  }

  /** Whether the application on this host was killed or closed. */
  hasEnded(host: string): boolean {
    return this.applications.get(host)?.isAlive === false;
  }

  /** Runs a task beside the others. An exception fails the run. */
  spawn(task: () => Promise<unknown>): void {
    task().catch((error: unknown) => this.#isClosed || this.journal.fail(error));
  }

  /** Lets a task wait while others make the time pass. Never resolves after `close`, which ends all tasks. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.time.at(ms, () => this.#isClosed || resolve()));
  }

  /** Follows a call that must settle. Resolves to undefined if it fails, as any call can under faults. */
  async call<T>(host: string, what: string, promise: Promise<T>): Promise<T | undefined> {
    const call = { host, what };
    if (!this.hasEnded(host)) this.#calls.add(call);
    try {
      return await promise;
    } catch (error) {
      if (!(error instanceof LockError)) throw error;
      this.journal.trace.foldAll([error.code]);
      this.journal.logged(host, `${what} fails: ${error.message}`);
      return undefined;
    } finally {
      this.#calls.delete(call);
      this.count('settled calls');
    }
  }

  /** No timer of this process fires any more, so its calls need not settle. */
  forgetCalls(host: string): void {
    for (const call of this.#calls) if (call.host === host) this.#calls.delete(call);
  }

  /** Runs for `ms`, or until `holds`, which is asked every `askMs`. Throws if the run has failed. Promises have to wait. */
  run(ms: number, holds: () => boolean = never, askMs: number = this.pace.askMs): boolean {
    for (const end of this.#slices(ms, holds, askMs)) this.#runTo(end);
    return holds();
  }

  /** Like `run`, and calls of the public interface go on meanwhile. */
  async pass(ms: number, holds: () => boolean = never, askMs: number = this.pace.askMs): Promise<boolean> {
    if (this.hosts.clients.length + this.hosts.nodes.length === 0) return this.run(ms, holds, askMs);
    for (const end of this.#slices(ms, holds, askMs)) await this.#passTo(end, never);
    return holds();
  }

  /** Like `pass`, but ends at the very moment at which `holds`. */
  until(holds: () => boolean, withinMs: number): Promise<boolean> {
    return this.#passTo(this.now + withinMs, holds);
  }

  async advance(ms: number): Promise<void> {
    await this.until(never, ms);
  }

  /** Lets up to a minute pass until the promise settles. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => {
      isSettled = true;
    });
    if (!(await this.until(() => isSettled, 60_000))) throw new Error('a call does not settle within a minute');
    return promise;
  }

  /** The rule is violated unless all defects go away in time. */
  async expectNone(rule: string, withinMs: number, defects: () => readonly string[]): Promise<void> {
    const areGone = await this.pass(withinMs, () => defects().length === 0);
    assertRule(areGone, rule, () => `after ${withinMs} ms without faults: ${defects().join('; ')}`);
  }

  /** The metrics of this process would keep each open provider, and with it the whole run. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.journal.close();
    this.faults.heal();
    for (const { clock } of this.applications.values()) clock.resume();
    // Clients need nodes to end their sessions.
    for (const providers of [this.hosts.clients, this.hosts.nodes]) {
      const open = new Set<HoldfastProvider>(providers);
      for (const provider of providers) void Promise.allSettled([provider.close()]).then(() => open.delete(provider));
      await this.until(() => open.size === 0, 2 * closeTimeoutMs);
    }
  }

  /** Checks the rules that no event announces. */
  protected inspect(): void {}

  /** The times up to which the events run without an inspection. */
  *#slices(ms: number, holds: () => boolean, askMs: number): Generator<number> {
    const end = this.now + ms;
    while (this.now < end && !holds()) {
      const askAt = Math.min(end, this.now + askMs);
      while (this.now < askAt) {
        yield Math.min(askAt, this.now + this.pace.inspectMs);
        this.inspect();
      }
    }
  }

  async #passTo(end: number, holds: () => boolean): Promise<boolean> {
    for (;;) {
      await yieldToEventLoop();
      if (holds()) return true;
      const { nextAt = Number.POSITIVE_INFINITY } = this.time;
      if (nextAt > end && this.now >= end) return false;
      this.#runTo(Math.min(nextAt, end));
    }
  }

  #runTo(end: number): void {
    const { time, journal } = this;
    const { steps, ms } = this.#options.storm ?? { steps: 100_000, ms: 250 };
    while ((time.nextAt ?? Number.POSITIVE_INFINITY) <= end) {
      time.step();
      if (time.now > this.#calm.now + ms) this.#calm = { now: time.now, steps: time.steps };
      if (time.steps - this.#calm.steps > steps) throw new Violation('L0', `${steps} events within ${ms} ms`);
    }
    time.runTo(end);
    if (journal.error !== undefined && !this.#isClosed) throw journal.error;
  }
}

const never = (): boolean => false;
