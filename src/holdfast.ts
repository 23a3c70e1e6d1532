// biome-ignore-all lint/complexity/noArguments: surplus arguments are checked, and must not be declared.

import { denySurplusOptions } from './api/arguments.ts';
import {
  FleetProvider,
  type GraceOptions,
  HoldfastClient,
  opening,
  Provider,
  type ProviderDeps,
} from './api/provider/index.ts';
import type { LockError } from './errors.ts';
import { leaveCluster, type NodeStatus } from './gateway/index.ts';
import { type Host, HostInbox, type HostListener, measuredNode } from './host/contract/index.ts';
import type { Reopening } from './host/embedded/index.ts';
import { type HostPlan, type Mode, modeOf, modes, notLoaded } from './host/modes/index.ts';
import type { ConnectOptions, HoldfastOptions, JoiningOptions, SharedNodeOptions } from './options.ts';
import { fullPath, invariant, rethrow } from './platform/index.ts';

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
  readonly #host: Host;
  readonly #nodeId: string;
  readonly #settings: ProviderDeps['settings'];
  #isLeaving = false;

  /** Internal: use `Holdfast.open`. */
  constructor(deps: ProviderDeps) {
    const { host, inbox, label, settings } = deps;
    super(deps, {
      isHome: true,
      measured: measuredNode(host, label),
      catchingUp: () => inbox.catchingUp,
      stopping: {
        drain: () => host.drain(),
        // A node that has left cannot serve its last clients.
        retire: (leftMs) => host.retire(this.#isLeaving ? 0 : leftMs),
      },
      shutDown: (leftMs) => this.#shutDown(leftMs),
    });
    this.#host = host;
    this.#nodeId = label;
    this.#settings = settings;
  }

  /** Returns this node's own view of the cluster immediately, with or without a quorum. */
  override status(): NodeStatus {
    const status = this.#host.node?.status();
    invariant(status !== undefined, 'an embedded node has a status from its start on');
    return status;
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
   * Resolves with the reason if the node stops by itself: its disk failed, its data directory was deleted or replaced, an
   * internal check failed, its thread ended, or a newer process of this node has started. From then on every call rejects
   * with this reason. The process keeps running. The promise stays pending otherwise, and never rejects.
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
   * rejects: if the files are invalid, the previous ones stay in effect, and the reason is logged.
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
   * Makes `/readyz` answer 503 from now on, while the node keeps serving. Call it a few seconds before `close`, so that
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
    if (options?.leave === true) this.#isLeaving = true;
    return super.close(options);
  }

  async #shutDown(leftMs: number): Promise<void> {
    const host = this.#host;
    const { clock, gateway } = host;
    const { logger } = this.#settings;
    const until = clock.now() + leftMs;
    if (this.#isLeaving) {
      const leaver = { nodeId: this.#nodeId, gateway, outage: () => host.outage, clock, logger };
      await new Promise<boolean>((resolve) => leaveCluster(leaver, leftMs / 2, resolve));
    }
    await host.shutDown(Math.max(0, until - clock.now()));
  }
}

function open(options: SharedNodeOptions | JoiningOptions): Promise<FleetProvider>;
function open(options: HoldfastOptions): Promise<HoldfastNode>;
function open(options: HoldfastOptions | JoiningOptions): Promise<HoldfastNode | FleetProvider>;
async function open(
  options: HoldfastOptions | SharedNodeOptions | JoiningOptions,
): Promise<HoldfastNode | FleetProvider> {
  denySurplusOptions('open', arguments, 1, 'pass all options in one object');
  return await openWith(options, undefined);
}

/**
 * `Holdfast.open` for `serve`, which may open the same data again, and shows why a node waits.
 *
 * @internal
 */
export async function openWith(
  options: HoldfastOptions | SharedNodeOptions | JoiningOptions,
  reopening: Reopening | undefined,
  waiting?: HostListener['waiting'],
): Promise<HoldfastNode | FleetProvider> {
  const mode = modeOf(options);
  const Kind = mode === 'embedded' ? HoldfastNode : FleetProvider;
  return await openProvider<HoldfastNode | FleetProvider>(Kind, mode, options, reopening, waiting);
}

async function connect(options: ConnectOptions): Promise<HoldfastClient> {
  denySurplusOptions('connect', arguments, 1, 'pass all options in one object');
  return await openProvider(HoldfastClient, 'client', options);
}

/** Checks the options, opens the host of this mode, and puts a provider of the class `Kind` on it. */
async function openProvider<P extends Provider>(
  Kind: new (deps: ProviderDeps) => P,
  mode: Mode,
  options: object,
  reopening?: Reopening,
  waiting?: HostListener['waiting'],
): Promise<P> {
  const plan = modes[mode](options);
  const { settings, label } = plan;
  return await opening({ signal: settings.signal, what: mode === 'client' ? 'connect' : 'open' }, async () => {
    const inbox = new HostInbox(waiting);
    const host = await openHost(mode, plan, inbox, reopening).catch(rethrow);
    return new Kind({ host, inbox, label, sessionLabel: settings.label, isShared: mode === 'shared', settings });
  });
}

/** With `thread: true`, the worker thread makes the same plan from the same options, and opens the host there. */
async function openHost(mode: Mode, plan: HostPlan, listener: HostListener, reopening?: Reopening): Promise<Host> {
  const { thread } = plan.settings;
  if (thread === undefined) return await plan.open(listener, reopening);
  const { ThreadHost } = await import('./host/thread/index.ts').catch(notLoaded);
  return await ThreadHost.open(mode, { ...plan.settings, thread }, listener);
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
   * Opens the node of a data directory for all processes of this machine that call `open` with the same options. One of
   * them hosts the node, and another takes over when that process exits.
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
   * @throws Rejects with a TypeError or RangeError for invalid options.
   * @throws Rejects with a TypeError if the data directory is blank and lies in a folder that a build deletes.
   * @throws Rejects with a TypeError if `NODE_ENV` is `production` and the node has neither `members` nor `sealed`, unless it
   * has both data and `listen`.
   * @throws Rejects with {@link NotReadyError} if there is no leader within `readyTimeout`.
   * @throws Rejects with {@link DataDirInUseError} if another process has the directory open.
   * @throws Rejects with another {@link LockError} if the node cannot start, such as {@link QuarantinedError} for
   * damaged data.
   */
  open(options: HoldfastOptions): Promise<HoldfastNode>;
  /**
   * Joins a fleet, which decides whether this process hosts a node. Resolves when a node, here or in another process,
   * serves this process.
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
   * @throws Rejects like the overload that the options select.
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
   * @throws Rejects with a TypeError or RangeError for invalid options.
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
  const embedded = await import('./host/embedded/index.ts').catch(notLoaded);
  return embedded.resetDataDir(path);
};
