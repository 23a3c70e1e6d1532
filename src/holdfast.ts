import {
  connectDirectly,
  type FleetHost,
  FleetProvider,
  type GraceOptions,
  HoldfastClient,
  notLoaded,
  opening,
  Provider,
} from './api/provider/index.ts';
import type { LockError } from './errors.ts';
import { leaveCluster, type NodeStatus } from './gateway/index.ts';
import { checkJoiningOptions, type JoiningSettings } from './host/auto-join/joining-settings.ts';
import type { NodeEnvironment, NodeHost } from './host/embedded/index.ts';
import { measuredNode } from './host/embedded/measured-node.ts';
import type { ThreadHostSettings } from './host/thread/index.ts';
import type { ConnectOptions, HoldfastOptions, JoiningOptions, SharedNodeOptions } from './options.ts';
import { type Clock, fullPath, rethrow, systemClock, systemRandom } from './platform/index.ts';
import { checkClientOptions, checkNodeOptions, type NodeSettings, verifyTls } from './settings.ts';

/** The settings that `HoldfastNode` uses itself. */
type NodeProviderSettings = Pick<NodeSettings, 'nodeId' | 'sessionTtl' | 'closeTimeout' | 'logger'>;

/** Options of `HoldfastNode.close`. */
export interface CloseOptions extends GraceOptions {
  /** The node stops for good and leaves the cluster. Default false: it comes back later. */
  readonly leave?: boolean | undefined;
}

/**
 * An embedded node: a cluster member that runs in this process, and a provider of locks. It has all calls of
 * {@link HoldfastProvider}.
 *
 * @example
 * ```ts
 * await using node = await Holdfast.open({ dataDir: './.data' });
 * await node.createLock('invoices').use((handle) => save(invoice, handle.fencingToken));
 * ```
 */
export class HoldfastNode extends Provider {
  readonly #host: NodeEnvironment;
  readonly #settings: NodeProviderSettings;
  #isLeaving = false;

  /** Internal: use `Holdfast.open`. */
  constructor(host: NodeEnvironment, settings: NodeProviderSettings) {
    const { clock, random, runtime } = host;
    const { nodeId, sessionTtl, closeTimeout, logger } = settings;
    super({
      gateway: host.gateway,
      clock,
      random,
      logger,
      label: nodeId,
      sessionTtlMs: sessionTtl,
      closeTimeoutMs: closeTimeout,
      isHome: true,
      outage: () => host.outage,
      stoppedBy: () => host.stoppedBy,
      measured: measuredNode(host, nodeId),
      catchingUp: catchingUpOf(runtime),
      shutDown: (leftMs) => this.#shutDown(leftMs),
    });
    this.#host = host;
    this.#settings = settings;
    host.onFailed = (failure) => this.fail(failure);
  }

  /** Returns this node's own view of the cluster immediately, with or without a quorum. */
  override status(): NodeStatus {
    return this.#host.runtime.status();
  }

  /** @internal */
  protected override get closeOptions(): readonly string[] {
    return [...super.closeOptions, 'leave'];
  }

  /** @internal */
  protected override get shown(): Readonly<Record<string, unknown>> {
    const { nodeId, role, leader } = this.status();
    return { nodeId, role, leader };
  }

  /**
   * Resolves with the reason if the node stops by itself: its disk failed, an internal check failed, its thread
   * ended, or a newer process of this node has started. From then on every call rejects with this reason. The process keeps running. The promise
   * stays pending otherwise, and never rejects.
   *
   * @example
   * ```ts
   * void node.whenFailed().then((reason) => {
   *   console.error(reason);
   *   process.exit(1);
   * });
   * ```
   */
  whenFailed(): Promise<LockError | RangeError> {
    return this.failed;
  }

  /**
   * Reads the files of the options `tls` and `auth` at once, which otherwise happens every 10 seconds. It never
   * rejects: if the files are wrong, the former ones stay in force, and the reason is logged.
   *
   * @example
   * ```ts
   * process.on('SIGHUP', () => void node.reload());
   * ```
   */
  reload(): Promise<void> {
    return this.#host.reload();
  }

  /**
   * Lets `/readyz` answer 503 from now on, while the node goes on serving. Call it some seconds before `close`, so that
   * load balancers choose other nodes in time.
   */
  drain(): void {
    this.#host.drain();
  }

  /**
   * Like {@link LockProvider.close}, and closes the node. With `leave`, the node also gives up its membership, unless
   * the cluster would then survive fewer failures: that is logged, and the node stays a member.
   */
  override close(options: CloseOptions = {}): Promise<void> {
    if (options.leave === true) this.#isLeaving = true;
    // During a grace period, clients still use the node.
    if (this.allowsGrace(options)) this.#host.drain();
    // A node that has left cannot serve its last clients.
    else this.#host.retire(this.#isLeaving ? 0 : this.#settings.closeTimeout);
    return super.close(options);
  }

  async #shutDown(leftMs: number): Promise<void> {
    const host = this.#host;
    const { clock, gateway } = host;
    const { nodeId, logger } = this.#settings;
    const until = clock.now() + leftMs;
    if (this.#isLeaving) {
      const leaver = { nodeId, gateway, outage: () => host.outage, clock, logger };
      await new Promise<void>((resolve) => leaveCluster(leaver, leftMs / 2, resolve));
    }
    await host.shutDown(Math.max(0, until - clock.now()));
  }
}

/** See `ClusterCallsDeps.catchingUp`. */
function catchingUpOf(runtime: NodeEnvironment['runtime']): () => Promise<void> | undefined {
  let isOver = false;
  const over = new Promise<void>((resolve) => {
    runtime.whenReady(() => {
      isOver = true;
      resolve();
    });
  });
  return () => (isOver ? undefined : over);
}

/** Clients and tools need neither Raft nor the store, and start in less time and memory without them. */
const loadHost = (): Promise<typeof import('./host/embedded/index.ts')> =>
  import('./host/embedded/index.ts').catch(notLoaded);

/** Also for processes that do not host the node at first, because they may have to take over at once. */
const loadSharing = (): Promise<typeof import('./host/shared/index.ts')> =>
  import('./host/shared/index.ts').catch(notLoaded);

/** For `join: 'auto'`. */
const loadJoining = (): Promise<typeof import('./host/auto-join/index.ts')> =>
  import('./host/auto-join/index.ts').catch(notLoaded);

/** For `thread: true`. It loads neither Raft nor gRPC, which only the thread needs. */
const loadThread = (): Promise<typeof import('./host/thread/index.ts')> =>
  import('./host/thread/index.ts').catch(notLoaded);

/** The hosts of providers whose node runs on this thread. */
const hosts = new WeakMap<
  HoldfastNode | FleetProvider,
  { readonly host: Pick<NodeHost, 'dismissLargeCrowd'>; readonly stopMs: number }
>();

/**
 * For `serve`, ahead of `close`: if the node has too many clients for its `closeTimeout`, it sends them away within `longestMs`.
 * An application must not wait that long, because its supervisor expects the limit of `close`.
 */
export async function dismissLargeCrowd(provider: HoldfastNode | FleetProvider, longestMs: number): Promise<void> {
  const entry = hosts.get(provider);
  await entry?.host.dismissLargeCrowd({ stopMs: entry.stopMs, longestMs });
}

function open(options: SharedNodeOptions | JoiningOptions): Promise<FleetProvider>;
function open(options: HoldfastOptions): Promise<HoldfastNode>;
function open(options: HoldfastOptions | JoiningOptions): Promise<HoldfastNode | FleetProvider>;
async function open(
  options: HoldfastOptions | SharedNodeOptions | JoiningOptions,
): Promise<HoldfastNode | FleetProvider> {
  if (isJoining(options)) {
    const joining = checkJoiningOptions(options);
    return await opening({ signal: joining.own.signal, what: 'open' }, () => openJoining(joining));
  }
  const settings = checkNodeOptions(options);
  return await opening<HoldfastNode | FleetProvider>({ signal: settings.signal, what: 'open' }, () =>
    settings.shared ? openShared(settings) : openEmbedded(settings),
  );
}

async function openEmbedded(settings: NodeSettings): Promise<HoldfastNode> {
  await verifyTls(settings.tls?.certificates, settings.logger);
  const { thread } = settings;
  const host = await (thread === undefined
    ? (await loadHost()).NodeHost.open(settings)
    : (await loadThread()).ThreadHost.open('node', { ...settings, thread })
  ).catch(rethrow);
  const node = new HoldfastNode(host, settings);
  host.metrics = (format) => node.metrics(format);
  if ('dismissLargeCrowd' in host) hosts.set(node, { host, stopMs: settings.closeTimeout });
  return node;
}

async function openShared(settings: NodeSettings): Promise<FleetProvider> {
  const { thread } = settings;
  if (thread !== undefined) return await openFleetInThread('shared', { ...settings, thread });
  await verifyTls(settings.tls?.certificates, settings.logger);
  const { SharedNode } = await loadSharing();
  const shared = new SharedNode(settings);
  await shared.open().catch(rethrow);
  return fleetProviderOf(shared, settings);
}

/** Programs in JavaScript can pass anything. */
const isJoining = (
  options: HoldfastOptions | SharedNodeOptions | JoiningOptions | undefined,
): options is JoiningOptions => options?.join === 'auto';

async function openJoining(settings: JoiningSettings): Promise<FleetProvider> {
  const { own, founders, discover, isFounded: founded } = settings;
  if (own.thread !== undefined) {
    const ofFleet = { join: 'auto', founders: { ...founders }, founded, onlyFoundersVote: own.onlyFoundersVote };
    const options = { ...own.thread.options, ...ofFleet, members: undefined };
    return await openFleetInThread('joining', { ...own, discover, thread: { ...own.thread, options } });
  }
  const { JoiningHost } = await loadJoining();
  await verifyTls(own.tls?.certificates, own.logger);
  const host = new JoiningHost(settings);
  await host.open();
  const provider = fleetProviderOf(host, own);
  hosts.set(provider, { host, stopMs: own.closeTimeout });
  host.metrics = (format) => provider.metrics(format);
  return provider;
}

async function openFleetInThread(
  kind: 'shared' | 'joining',
  settings: NodeSettings & ThreadHostSettings,
): Promise<FleetProvider> {
  const { ThreadHost, fleetHostOf } = await loadThread();
  const host = await ThreadHost.open(kind, settings).catch(rethrow);
  const provider = fleetProviderOf(fleetHostOf(host), settings, host.clock);
  host.metrics = (format) => provider.metrics(format);
  return provider;
}

function fleetProviderOf(
  host: FleetHost,
  { nodeId: label, sessionTtl, closeTimeout, logger }: NodeSettings,
  clock: Clock = systemClock,
): FleetProvider {
  const { connection } = host;
  const shutDown = (leftMs: number): Promise<void> => host.close(leftMs);
  const random = systemRandom;
  return new FleetProvider({ connection, clock, random, logger, label, sessionTtl, closeTimeout, shutDown, host });
}

async function connect(options: ConnectOptions): Promise<HoldfastClient> {
  const settings = checkClientOptions(options);
  const { thread, signal } = settings;
  if (thread === undefined) return await connectDirectly(settings);
  return await opening({ signal, what: 'connect' }, async () => {
    const { ThreadHost, clientConnectionOf } = await loadThread();
    const host = await ThreadHost.open('client', { ...settings, thread }).catch(rethrow);
    const shutDown = (): Promise<void> => host.shutDown(0);
    const { gateway, clock, random } = host;
    return new HoldfastClient(gateway, { ...settings, connection: clientConnectionOf(host), clock, random, shutDown });
  });
}

/**
 * The entry points: open a node in this process, or connect to nodes elsewhere.
 *
 * @example
 * ```ts
 * await using node = await Holdfast.open({ dataDir: './.data' });
 * await node.createLock('invoices').use(() => work());
 * ```
 */
export const Holdfast: {
  /**
   * Opens the node of a data directory for all processes of this machine that call this with the same options. One of
   * them hosts the node, and another takes over when it ends.
   *
   * @example
   * ```ts
   * await using worker = await Holdfast.open({ dataDir: './.data', shared: true });
   * ```
   * @throws Rejects as for an embedded node, and with a TypeError if the options contradict those of the host.
   * @throws Rejects with {@link DataDirInUseError} if the directory has a node that is not shared.
   */
  open(options: SharedNodeOptions): Promise<FleetProvider>;
  /**
   * Opens an embedded node. Resolves when the node has joined its cluster and knows a leader. With
   * `waitForLeader: false`, this and the other forms resolve without a leader. After a rejection nothing stays open.
   *
   * @example
   * ```ts
   * const members = { a: '127.0.0.1:7401', b: '127.0.0.1:7402', c: '127.0.0.1:7403' };
   * await using node = await Holdfast.open({ dataDir: './.data/a', nodeId: 'a', listen: members.a, members });
   * ```
   * @throws Rejects with a TypeError or RangeError for wrong options.
   * @throws Rejects with {@link NotReadyError} if there is no leader within `readyTimeout`.
   * @throws Rejects with {@link DataDirInUseError} if another process has the directory open.
   * @throws Rejects with another {@link LockError} if the node cannot start, such as {@link QuarantinedError} for
   * damaged data.
   */
  open(options: HoldfastOptions): Promise<HoldfastNode>;
  /**
   * Opens a process that joins by itself. Resolves when a node serves it, in this process or in another one.
   *
   * @example
   * ```ts
   * import { hostname } from 'node:os';
   *
   * await using member = await Holdfast.open({
   *   join: 'auto',
   *   nodeId: hostname(),
   *   dataDir: '/var/lib/holdfast',
   *   listen: `${hostname()}.holdfast:7400`,
   *   founders: 'holdfast-{0..2}.holdfast:7400',
   *   tls: '/etc/holdfast/tls',
   * });
   * ```
   * @throws Rejects as for an embedded node. The message of a {@link NotReadyError} names the next step.
   */
  open(options: JoiningOptions): Promise<FleetProvider>;
  /**
   * Opens an embedded node or a process that joins by itself, for options that decide this at run time, such as those of
   * `optionsFromEnv`. Narrow the result with `instanceof` for the calls that only one of them has.
   *
   * @throws Rejects as the form that the options select.
   */
  open(options: HoldfastOptions | JoiningOptions): Promise<HoldfastNode | FleetProvider>;
  /**
   * Repeated, because `ReturnType` and `Parameters` read the last form, and programs rely on this one.
   *
   * @hidden
   */
  open(options: JoiningOptions): Promise<FleetProvider>;
  /**
   * Connects to any node that knows a leader. The client then follows the cluster and changes nodes when it has to.
   *
   * @example
   * ```ts
   * await using client = await Holdfast.connect({ endpoints: ['127.0.0.1:7401', '127.0.0.1:7402'], label: 'billing' });
   * ```
   * @throws Rejects with a TypeError or RangeError for wrong options.
   * @throws Rejects after `readyTimeout` with {@link ConnectionError}, {@link NotReadyError}, {@link WrongClusterError}
   * or {@link QuarantinedError}. The message has the result of each attempt.
   * @throws Rejects with {@link PermissionDeniedError} if the client and the nodes do not trust each other.
   */
  connect(options: ConnectOptions): Promise<HoldfastClient>;
} = { open, connect };

/**
 * Resets the data directory of a stopped node, so that the node can be replaced. It starts as a new, blank node
 * afterwards. The old data is moved to the subdirectory `quarantine`.
 *
 * @example
 * ```ts
 * await resetDataDir('./.data');
 * ```
 * @throws Rejects with {@link DataDirInUseError} while a process has the directory open.
 * @throws Rejects with {@link BackendError} if the directory is not writable, or is not that of a node. The latter is
 * left unchanged.
 */
export const resetDataDir = async (dataDir: string): Promise<void> => {
  const path = fullPath(dataDir);
  const host = await loadHost();
  return host.resetDataDir(path);
};
