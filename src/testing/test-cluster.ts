// biome-ignore-all lint/complexity/noArguments: surplus arguments get a warning, and must not be declared.

import { type LeaseTerm, LockHandle } from '../api/locks/index.ts';
import { type HoldfastClient, type LockProvider, loadBackupFormat } from '../api/provider/index.ts';
import { defaultReadyTimeoutMs } from '../defaults.ts';
import { NotReadyError, outOfRange, ShuttingDownError, wrongType } from '../errors.ts';
import type { HoldfastNode } from '../holdfast.ts';
import { systemClock, warnOfSurplus } from '../platform/index.ts';
import { awaitCondition } from './await-condition.ts';
import { RealTimeControl } from './real-time.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import { StandstillWatch } from './standstill-watch.ts';
import { VirtualTimeControl } from './stepped-time.ts';
import { checkJumpMs, checkMs, type TestClusterSettings } from './test-cluster-options.ts';
import { closeTimeoutMs, TestHosts } from './test-hosts.ts';
import type { TimeControl } from './time-control.ts';

/** Default time limit of `settle` and `until`, in milliseconds. */
const defaultTimeoutMs = 60_000;

/**
 * The condition or promise that a test waited for did not complete within its time limit.
 *
 * @example
 * ```ts
 * import { NotInTimeError } from 'holdfast/testing';
 *
 * const outcome = await cluster.until(() => !handle.isHeld, 1_000).catch((thrown: unknown) => thrown);
 * if (outcome instanceof NotInTimeError) console.log('the lock is still held');
 * ```
 */
export class NotInTimeError extends Error {
  readonly code = 'NOT_IN_TIME' as const;

  override get name(): string {
    return 'NotInTimeError';
  }

  override set name(value: string) {
    Object.defineProperty(this, 'name', { value, writable: true, enumerable: true, configurable: true });
  }
}

/**
 * A cluster for unit tests. It runs complete nodes and clients in this process, with the production code, in-memory
 * disks and a simulated network. Each node and client is a *host* with its own clock, which can be partitioned and
 * paused. Use `createTestCluster` to start one, and close it at the end of the test.
 *
 * @example
 * ```ts
 * const handle = await cluster.client('worker').acquireLock('invoices');
 * cluster.isolate('worker');
 * await cluster.until(() => !handle.isHeld);
 * ```
 */
export class TestCluster implements AsyncDisposable {
  readonly #settings: TestClusterSettings;
  readonly #timeControl: TimeControl;
  readonly #cluster: SimulatedCluster;
  readonly #hosts: TestHosts;
  readonly #isolated = new Set<string>();
  readonly #standstill: StandstillWatch | undefined;
  #closing: Promise<void> | undefined;

  private constructor(settings: TestClusterSettings) {
    const { nodeIds, time, seed, networkDelay, logger } = settings;
    this.#settings = settings;
    this.#timeControl = time === 'real' ? new RealTimeControl() : new VirtualTimeControl();
    this.#cluster = new SimulatedCluster(nodeIds, { seed, logger, time: this.#timeControl.time });
    this.#cluster.linkMs = () => networkDelay;
    this.#cluster.writeMs = () => 0;
    settings.prepare?.(this.#cluster);
    this.#hosts = new TestHosts(this.#cluster, settings, this.#timeControl);
    if (time === 'real') return;
    this.#standstill = new StandstillWatch({
      clock: systemClock,
      progress: () => this.now + this.#timeControl.time.steps,
      isWaiting: () => [...this.#hosts.nodes, ...this.#hosts.clients].some((provider) => provider.isWaiting),
      warn: (text) => process.emitWarning(text, 'HoldfastWarning'),
    });
  }

  /** Internal: use `createTestCluster`. */
  static async start(settings: TestClusterSettings): Promise<TestCluster> {
    // Loading takes real time, in which minutes of virtual time can pass.
    await loadBackupFormat();
    const cluster = new TestCluster(settings);
    try {
      await Promise.all(settings.nodeIds.map((id) => cluster.#start(id)));
    } catch (error) {
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  /** The ids of all nodes, including stopped ones. */
  get nodeIds(): readonly string[] {
    return this.#settings.nodeIds;
  }

  /** The id of the running node that leads in the highest term, or undefined if there is none. */
  get leader(): string | undefined {
    return this.#cluster.leader();
  }

  /** Milliseconds since the start of the cluster, in virtual or real time. */
  get now(): number {
    return this.#timeControl.time.now;
  }

  /**
   * Returns the provider of a node, of the same class as `Holdfast.open` returns. After `restart` the node has a new
   * provider. Throws a RangeError if there is no such node.
   */
  node(nodeId: string): HoldfastNode {
    return this.#hosts.node(nodeId);
  }

  /**
   * Returns a new client on a host of its own, of the same class as `Holdfast.connect` returns. `name` is the name of
   * the host and the label of the client; default `client-1` and so on. The client connects in the background, and
   * calls wait until it is connected. Throws a TypeError if the name is in use or is not 1 to 64 characters of
   * `A-Z a-z 0-9 . _ -`.
   */
  client(name?: string): HoldfastClient {
    warnOfSurplus('client', arguments, 1, 'pass options to createTestCluster');
    this.#assertOpen();
    const client = this.#hosts.client(name);
    const host = this.#hosts.names.at(-1);
    for (const other of this.#isolated) if (host !== undefined) this.#cluster.cut(host, other);
    return client;
  }

  /**
   * Advances time by `ms` milliseconds and runs all events that are due.
   *
   * @example
   * ```ts
   * await cluster.advance(10_000);
   * ```
   * @throws Synchronously: a TypeError or RangeError unless `ms` is 0 to 2^53 - 1, and {@link ShuttingDownError} if the
   * cluster is closed.
   */
  advance(ms: number): Promise<void> {
    this.#assertOpen();
    return this.#timeControl.advance(checkMs(ms, 'advance(ms)'));
  }

  /**
   * Advances time until `promise` settles, and returns its result.
   *
   * @example
   * ```ts
   * const handle = await cluster.settle(cluster.node('b').acquireLock('invoices'));
   * ```
   * @throws Rejects with the error of `promise`, or with {@link NotInTimeError} after `withinMs` milliseconds, by
   * default 60,000.
   */
  async settle<T>(promise: PromiseLike<T>, withinMs: number = defaultTimeoutMs): Promise<T> {
    let isSettled = false;
    const settled = (): void => {
      isSettled = true;
    };
    promise.then(settled, settled);
    await this.until(() => isSettled, withinMs);
    return promise;
  }

  /**
   * Advances time until `condition` returns true. If it returns a promise, time advances until that settles, and after
   * false it is called again 10 ms later.
   *
   * @example
   * ```ts
   * cluster.kill('a');
   * await cluster.until(() => cluster.leader !== undefined);
   * ```
   * @throws Rejects with {@link NotInTimeError} after `withinMs` milliseconds, by default 60,000.
   * @throws Rejects with a TypeError or RangeError for invalid arguments, and with what `condition` throws.
   */
  async until(condition: () => boolean | PromiseLike<boolean>, withinMs: number = defaultTimeoutMs): Promise<void> {
    if (typeof condition !== 'function') throw wrongType('until(condition): condition must be a function');
    const limitMs = checkMs(withinMs, 'withinMs');
    if (await awaitCondition(this.#timeControl, condition, limitMs)) return;
    throw new NotInTimeError(`not within ${limitMs} ms; the leader is ${this.leader ?? 'unknown'}`);
  }

  /**
   * Blocks all messages between hosts of different groups. The hosts are not notified. Hosts in no group reach all
   * others. Replaces earlier partitions. Throws a RangeError for an unknown host.
   */
  partition(...groups: readonly (readonly string[])[]): void {
    for (const group of groups) for (const host of group) this.#hosts.check(host);
    this.heal();
    for (const [at, group] of groups.entries()) {
      const others = groups.slice(at + 1).flat();
      for (const one of group) for (const other of others) if (one !== other) this.#cluster.cut(one, other);
    }
  }

  /**
   * Blocks all messages between a host and all others, including clients that are created later. Earlier partitions
   * remain.
   */
  isolate(host: string): void {
    this.#hosts.check(host);
    this.#isolated.add(host);
    for (const other of this.#hosts.names) if (other !== host) this.#cluster.cut(host, other);
  }

  /** Ends all partitions. */
  heal(): void {
    this.#isolated.clear();
    this.#cluster.heal();
  }

  /**
   * Stops a host, as SIGSTOP or a blocked event loop does: it neither sends nor receives until `resume`. The code of
   * the test continues, and sees through the host's provider what a paused process sees when it resumes.
   */
  pause(host: string): void {
    this.#hosts.clock(host).pause();
  }

  /**
   * Suspends the machine of a host until `resume`. Unlike in a pause, its timers stand still too. Its time of day goes on,
   * so the host sees a jump of the clock afterwards.
   */
  suspend(host: string): void {
    this.#hosts.clock(host).suspend();
  }

  /** Resumes a paused or suspended host. Its due timers fire first, then it receives the messages that have arrived. */
  resume(host: string): void {
    this.#hosts.clock(host).resume();
  }

  /**
   * Moves the time of day of a host forward by `ms` milliseconds, or back if `ms` is negative. Its timers are not affected.
   * A jump forward by more than the session margin puts the host's locks in doubt until its next heartbeat is
   * acknowledged, and ends those with `maxHold`. Throws a RangeError unless `ms` is within ten years.
   */
  jumpClock(host: string, ms: number): void {
    this.#hosts.clock(host).stepWall(checkJumpMs(ms));
  }

  /**
   * Simulates a power loss of a node. Acknowledged disk writes survive. The node's locks remain until its session
   * expires or the node starts again. Its provider is closed, and its handles are lost with the reason `failed`.
   */
  kill(nodeId: string): void {
    this.#hosts.kill(nodeId);
  }

  /**
   * Starts a killed or closed node again with its old disk. Resolves to its new provider when it is ready.
   *
   * @example
   * ```ts
   * cluster.kill('a');
   * const node = await cluster.restart('a');
   * ```
   * @throws Synchronously: a RangeError if the node is running or unknown, and {@link ShuttingDownError} if the cluster
   * is closed.
   * @throws Rejects with {@link NotReadyError} after 30 seconds.
   */
  restart(nodeId: string): Promise<HoldfastNode> {
    this.#assertOpen();
    this.#hosts.node(nodeId);
    if (this.#cluster.isAlive(nodeId)) throw outOfRange(`node ${nodeId} is running: kill or close it first`);
    return this.#start(nodeId);
  }

  /**
   * Ends the session of a handle. All handles of the same provider are lost with the reason `session`. Resolves when
   * `handle.isHeld` is false.
   *
   * Unlike a real loss, this starts no `lockDelay`: the next waiter gets the lock at once. To test a lock delay,
   * `isolate` the holder until its session has expired.
   *
   * A lease term has no session, so its lease is released by force.
   *
   * @example
   * ```ts
   * await cluster.lose(handle);
   * console.log(handle.signal.aborted); // true
   * ```
   * @throws Rejects with a RangeError if the handle does not hold its lock, and with {@link NotReadyError} if no node
   * knows a leader.
   */
  async lose(handle: LockHandle | LeaseTerm): Promise<void> {
    if (typeof handle?.fencingToken !== 'number' || typeof handle.remaining !== 'function')
      throw wrongType('lose(handle): a handle of this cluster is needed, or the term of a lease');
    const { name, fencingToken } = handle;
    const reader = this.nodeIds.find((id) => this.#cluster.isAlive(id) && this.#cluster.runtime(id).isReady);
    if (reader === undefined) throw new NotReadyError('no node knows a leader, so no session can be ended');
    const { holders } = await this.settle(this.node(reader).inspect(name));
    const holder = holders.find(({ token }) => token === fencingToken);
    if (holder?.lease === true) {
      const by = { token: fencingToken, actor: 'test', reason: 'cluster.lose' };
      return void (await this.settle(this.node(reader).forceRelease(name, by)));
    }
    if (holder === undefined || !(handle instanceof LockHandle) || !handle.isHeld) {
      throw outOfRange(`lock ${JSON.stringify(name)} is not held with token ${fencingToken} here`);
    }
    // Only the node that serves the session can end it; the others ignore the call.
    for (const id of this.nodeIds) if (this.#cluster.isAlive(id)) this.#cluster.runtime(id).end(holder.session, false);
    await this.until(() => !handle.isHeld);
  }

  /**
   * Closes all providers and nodes in any state, and never rejects. Nothing keeps the process running afterwards.
   *
   * @example
   * ```ts
   * await cluster.close();
   * ```
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  /** For `await using`: the same as `close`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#standstill?.close();
    this.heal();
    for (const host of this.#hosts.names) this.#hosts.clock(host).resume();
    // Clients are closed first, because they need nodes to end their sessions.
    await this.#closeAll(this.#hosts.clients);
    await this.#closeAll(this.#hosts.nodes);
    this.#timeControl.close();
  }

  async #closeAll(providers: readonly LockProvider[]): Promise<void> {
    let open = providers.length;
    const closed = (): void => {
      open -= 1;
    };
    for (const provider of providers) provider.close().then(closed, closed);
    await this.#timeControl.until(() => open === 0, 2 * closeTimeoutMs);
  }

  async #start(nodeId: string): Promise<HoldfastNode> {
    const node = this.#hosts.start(nodeId);
    const runtime = this.#cluster.runtime(nodeId);
    if (await this.#timeControl.until(() => runtime.isReady, defaultReadyTimeoutMs)) return node;
    throw new NotReadyError(`node ${nodeId} is not ready after ${defaultReadyTimeoutMs} ms: is there a majority?`);
  }

  #assertOpen(): void {
    if (this.#closing !== undefined) throw new ShuttingDownError('this test cluster is closed');
  }
}
