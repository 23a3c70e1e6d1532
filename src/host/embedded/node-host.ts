import { createServer } from 'node:net';
import {
  chainOf,
  type DirectoryLock,
  LevelDbStore,
  type Reopening,
  realPathOf,
  ThreadFiles,
} from '../../../storage/index.ts';
import { knownLevels } from '../../commands/index.ts';
import { defaultNodeId } from '../../defaults.ts';
import { ConnectionError, type LockError, NotReadyError } from '../../errors.ts';
import {
  errorFor,
  type Failure,
  type Gateway,
  type HostCheckup,
  type NodeStatus,
  withOutage,
} from '../../gateway/index.ts';
import {
  type ApplyTrace,
  defaultNodeLimits,
  failureOf,
  type NodeLimits,
  Runtime,
  type StartOutcome,
  storeCloseMs,
} from '../../node/index.ts';
import {
  type Address,
  type Clock,
  canWatchMemory,
  formatAddress,
  invariant,
  keepProcessAlive,
  limitOpening,
  MemoryWarnings,
  measureMemory,
  messageOf,
  type Random,
  systemClock,
  systemRandom,
  type Timer,
} from '../../platform/index.ts';
import { LockService, type ServerNode } from '../../server/index.ts';
import type { NodeSettings } from '../../settings.ts';
import { GrpcTransport, TransportError } from '../../transport/index.ts';
import { type Host, type HostListener, measuredNode, type NodeReader } from '../contract/index.ts';
import { warnOfAddressFamily } from './address-family.ts';
import { warnOfBuildFolder } from './build-folder.ts';
import type { AutoJoinNode, ControlledNode } from './controlled-node.ts';
import { type Health, healthOf } from './health.ts';
import { HostCheckups } from './host-checkup.ts';
import { lockFor } from './lock-for.ts';
import { PeerFailures } from './peer-failures.ts';
import { ProcessWatch } from './process-watch.ts';
import { openTrace } from './trace-file.ts';

/** Address of a node that does not listen. Nobody can connect to it. */
const nowhere = '127.0.0.1:0';

/** Who runs the node: a provider, a shared node, or a process that joins by itself. */
interface NodeOwner extends Pick<HostListener, 'failed' | 'metrics'> {
  /** Closes what else must be closed before the directory is unlocked. */
  readonly closePorts?: () => Promise<void> | undefined;
  /** Set if it may start another node in the same directory. */
  readonly reopening?: Reopening | undefined;
}

interface HostParts {
  readonly lock: DirectoryLock;
  /** For a node in a worker thread. */
  readonly files: ThreadFiles | undefined;
  readonly listen: Address | undefined;
  readonly journal: ApplyTrace | undefined;
}

/** Longer than other members of a cluster, and clients with a session, need to find a restarted node. */
const foundsAfterMs = 1_000;

/** A node in this process with its resources: store, transport, client service and health checks. */
export class NodeHost implements Host {
  readonly clock: Clock = systemClock;
  readonly random: Random = systemRandom;
  readonly role = 'host';
  readonly node: NodeReader = this;
  readonly server: undefined;
  /** These three are the same node, as hosts, sessions and servers see it. */
  readonly runtime: ControlledNode & AutoJoinNode;
  readonly gateway: Gateway;
  readonly serving: ServerNode;
  readonly #settings: NodeSettings;
  readonly #store: LevelDbStore;
  readonly #owner: NodeOwner;
  readonly #service: LockService;
  readonly #health: Health | undefined;
  readonly #release = keepProcessAlive();
  readonly #listen: Address | undefined;
  readonly #trace: ApplyTrace | undefined;
  readonly #peers = new PeerFailures();
  readonly #watch: ProcessWatch;
  #transport: GrpcTransport | undefined;
  #fileWatches: readonly (Timer | undefined)[] = [];
  #addressCheck: Timer | undefined;
  #isClosing = false;
  #closedPorts: Promise<void> | undefined;
  #listening: Promise<unknown> = Promise.resolve();
  #stoppedBy: Failure | undefined;

  /** Where others reach this node. */
  get #address(): string {
    return this.#settings.advertise ?? shown(this.#listen) ?? nowhere;
  }

  /** The port in `listen` must not be 0. The host closes the lock, the file threads and the trace file. */
  private constructor(settings: NodeSettings, parts: HostParts, owner: NodeOwner) {
    const { clock } = this;
    const { listen, journal } = parts;
    const { nodeId, dataDir, members, join, timings, logger } = settings;
    invariant(settings.thread === undefined, 'a node runs with settings whose files were read');
    this.#settings = settings;
    this.#owner = owner;
    this.#listen = listen;
    this.#trace = journal;
    const checkMemory = memoryCheck(settings, clock);
    this.#watch = new ProcessWatch({ clock, logger, pauseMs: timings.electionTimeoutMs, checkMemory });
    const checkups = new HostCheckups({ settings, clock, listen, loopDelays: this.#watch.delays });
    const hasTls = settings.tls !== undefined;
    this.#service = new LockService({ clock, logger, access: settings.access, hasTls, node: () => this.serving });
    this.#store = new LevelDbStore({
      dataDir,
      nodeId,
      levelMax: knownLevels.max,
      lock: { close: () => this.#unlock(parts) },
      reopening: owner.reopening,
      files: parts.files,
      onLogMove: settings.application?.onLogMove,
      after: (ms, fire) => clock.after(ms, fire),
      reserveBytes: nodeLimits(settings).diskFreeBytesMin,
      postponed: (reason) => logger.warn({}, reason),
    });
    const runtime = new Runtime({
      nodeId,
      isShared: settings.shared,
      store: this.#store,
      chainOf,
      transport: (handlers) => this.#open(handlers),
      clock,
      random: this.random,
      members,
      joins: join,
      hasTimedTokens: true,
      isSealed: settings.sealed,
      avoidsLeadership: settings.avoidLeadership,
      founders: settings.founders,
      onlyFoundersVote: settings.onlyFoundersVote,
      accessRules: () => settings.access.digest,
      checkup: () => ({ ...checkups.read(), ...this.#linkCheckup() }),
      // No peer can know an address that the system has just chosen.
      foundsAfterMs: settings.listen === undefined || settings.listen.port === 0 ? 0 : foundsAfterMs,
      // `#start` reports a port that cannot be opened.
      whenPortIsOpen: (opened) => void this.#listening.then(opened, () => undefined),
      address: this.#address,
      timings,
      limits: nodeLimits(settings),
      logger,
      onFailed: (failure) => this.#onFailed(failure),
      observer: journal,
    });
    this.runtime = runtime;
    this.gateway = runtime;
    this.serving = runtime;
    this.#health = healthOf(settings, {
      node: () => this.runtime,
      measured: measuredNode(this, nodeId),
      listener: owner,
    });
  }

  /**
   * Opens all resources and, with `waitForLeader`, waits until the node can serve. After a failure everything is closed
   * again. The directory is locked first, so that a node that waits for it disturbs no other process.
   */
  static async open(given: NodeSettings, listener: HostListener, reopening?: Reopening): Promise<NodeHost> {
    const settings = { ...given, dataDir: reopening?.previous?.dataDir ?? (await realPathOf(given.dataDir)) };
    // Locking would make a new directory in place of one that is away. If the disk does not tell, the store says why.
    const loss = await reopening?.previous?.findLoss().catch(() => undefined);
    if (loss !== undefined) throw errorFor(failureOf(loss));
    const owner: NodeOwner = {
      failed: (failure) => listener.failed(failure),
      metrics: (format, type) => listener.metrics(format, type),
      reopening,
    };
    const host = await NodeHost.start(settings, await lockFor(settings, settings.signal), owner);
    try {
      listener.waiting?.(host);
      await (settings.waitForLeader ? host.#ready() : host.#notFailed());
    } catch (error) {
      await host.shutDown(0);
      throw error;
    }
    host.runtime.whenReady(() => listener.caughtUp());
    return host;
  }

  /**
   * Opens all resources of a node whose directory is locked, and does not wait for a leader. After a failure everything is
   * closed again, also the lock. The owner can be told of a failure before this has resolved.
   */
  static async start(settings: NodeSettings, lock: DirectoryLock, owner: NodeOwner): Promise<NodeHost> {
    const { nodeId, dataDirAsGiven: dataDir, listen, healthListen, journal, logger } = settings;
    const addresses = { listen: shown(listen), health: shown(healthListen) };
    logger.info({ dataDir, ...addresses }, nodeId === defaultNodeId ? 'the node starts' : `node ${nodeId} starts`);
    let host: NodeHost;
    let files: ThreadFiles | undefined;
    try {
      if (settings.application !== undefined) files = settings.application.takeFiles() ?? ThreadFiles.start();
      const bound = await withPort(settings.listen);
      const trace = journal === undefined ? undefined : openTrace(journal, logger);
      host = new NodeHost(settings, { lock, files, listen: bound, journal: trace }, owner);
    } catch (error) {
      await files?.close();
      await lock.close();
      throw error;
    }
    try {
      await host.#start();
    } catch (error) {
      await host.shutDown(0);
      throw error;
    }
    return host;
  }

  /** Accepts the sessions of clients. */
  get service(): LockService {
    return this.#service;
  }

  get outage(): Failure | undefined {
    return leaderlessness(this.runtime, () => this.#peerOutage) ?? this.runtime.blockage;
  }

  get stoppedBy(): Failure | undefined {
    return this.#stoppedBy;
  }

  status(): NodeStatus {
    return this.runtime.status();
  }

  readonly figures: NodeReader['figures'] = () => {
    const { tls, application } = this.#settings;
    return {
      ...this.runtime.figures(),
      certificateExpiresAt: tls?.certificates.current.expiresAt,
      ...measureMemory(),
      loopDelays: this.#watch.delays,
      applicationLoop: application?.loop,
    };
  };

  drain(): void {
    this.#health?.retire();
    this.runtime.retire();
  }

  /** Announces that the node is about to close: health checks report it, and clients change to another node. */
  retire(stopMs: number): void {
    this.#health?.retire();
    this.#service.retire(stopMs);
  }

  dismissLargeCrowd(longestMs: number): Promise<void> {
    const limits = { stopMs: this.#settings.closeTimeout, longestMs };
    this.drain();
    return new Promise((resolve) => this.#service.dismissLargeCrowd(limits, resolve));
  }

  /** Transfers leadership and closes everything, shortly after `leftMs` at the latest. Never rejects. */
  async shutDown(leftMs: number): Promise<void> {
    this.drain();
    for (const watch of this.#fileWatches) watch?.cancel();
    this.#addressCheck?.cancel();
    this.#isClosing = true;
    const until = this.clock.now() + leftMs;
    await new Promise<void>((resolve) => this.#service.close(leftMs, resolve));
    const deadlineMs = Math.max(until - this.clock.now(), storeCloseMs);
    await new Promise<void>((resolve) => this.runtime.stop({ deadlineMs }, resolve));
    await this.#closePorts();
    this.#trace?.close();
    this.#watch.close();
    this.#release();
  }

  /** Like `shutDown`, for owners that also run in virtual time, and so cannot wait for a promise. */
  stop(leftMs: number, done: () => void): void {
    void this.shutDown(leftMs).then(done);
  }

  #onFailed(failure: Failure): void {
    this.#stoppedBy = failure;
    this.#owner.failed(failure);
  }

  /** The next node of this directory needs the same ports, and starts as soon as it gets the lock. */
  async #unlock({ lock, files }: HostParts): Promise<void> {
    if (this.#isClosing) await this.#closePorts();
    await files?.close();
    await lock.close();
  }

  #closePorts(): Promise<void> {
    this.#closedPorts ??= Promise.all([
      this.#transport?.close(),
      this.#health?.close(),
      this.#owner.closePorts?.(),
    ]).then(() => undefined);
    return this.#closedPorts;
  }

  /** Reads the files of certificates and permissions again. Wrong ones are logged, and the former ones stay in force. */
  async reload(): Promise<void> {
    const { tls, access, logger } = this.#settings;
    await Promise.all([tls?.certificates.reload({ clock: this.clock, logger }), access.reload({ logger })]);
  }

  async #start(): Promise<void> {
    const { tls, access, logger, insecure } = this.#settings;
    if (access.hasRules && this.#listen !== undefined && (tls === undefined || insecure)) {
      const remedy = tls === undefined ? 'set the option tls' : 'remove the option insecure when all nodes use TLS';
      logger.warn({}, `the rules of the option auth can be evaded without encryption: ${remedy}`);
    }
    warnOfBuildFolder(this.#settings.dataDir, logger);
    this.#addressCheck = warnOfAddressFamily(this.#listen, this.#settings.advertise, { clock: this.clock, logger });
    // A process that takes over a shared node has read the files long ago.
    await this.reload();
    this.#fileWatches = [
      tls?.certificates.watch({ clock: this.clock, logger }, () => this.#transport?.renewCertificates()),
      access.watch({ clock: this.clock, logger }),
    ];
    if (this.#health !== undefined) await this.#bind(this.#health.listen(), 'healthListen');
    await settled((done) => this.runtime.start(done));
    await this.#bind(this.#listening, 'listen');
  }

  #linkCheckup(): HostCheckup {
    const { refusals, notListening } = this.#peers;
    return { refusals, notListening, addressMismatches: this.#transport?.addressMismatches };
  }

  #open(handlers: ConstructorParameters<typeof GrpcTransport>[0]['handlers']): GrpcTransport {
    const { nodeId, insecure, tls, logger } = this.#settings;
    this.#transport = new GrpcTransport({
      listen: this.#listen === undefined ? undefined : formatAddress(this.#listen),
      selfNodeId: nodeId,
      handlers: this.#peers.observe(handlers),
      clients: this.#service,
      clock: this.clock,
      logger,
      insecure,
      tls: tls && { certificates: () => tls.certificates.current, nodeNames: tls.nodeNames },
    });
    this.#listening = this.#transport.listen();
    // `#start` awaits this promise later and gets its error. Until then a rejection must not count as unhandled.
    this.#listening.catch(() => undefined);
    return this.#transport;
  }

  async #bind(listening: Promise<unknown>, what: string): Promise<void> {
    try {
      await listening;
    } catch (cause) {
      const text = messageOf(cause);
      throw new ConnectionError(cause instanceof TransportError ? text : `${what}: ${text}`, { cause });
    }
  }

  #ready(): Promise<void> {
    const { readyTimeout, signal, logger, nodeId: label } = this.#settings;
    const reason = (ms: number): Error => this.notReady(ms);
    return new Promise((resolve, reject) => {
      const timer = limitOpening({ clock: this.clock, logger, readyTimeout, signal, label, reason }, reject);
      this.runtime.whenReady((outcome) => {
        timer.cancel();
        if (outcome.ok) resolve();
        else reject(errorFor(outcome.failure));
      });
    });
  }

  /** Rejects if the node has ended already, for example because it found its data damaged. */
  #notFailed(): Promise<void> {
    return settled((done) => {
      this.runtime.whenReady(done);
      done({ ok: true });
    });
  }

  /** The error for a caller who has waited for so long. */
  notReady(readyTimeout: number): LockError {
    const { nodeId, role, leader } = this.runtime.status();
    const behind = role === 'leader' ? 'has not caught up with its log' : `follows ${leader} and has not caught up`;
    const seen = leader === undefined ? 'knows no leader' : behind;
    const own = this.#settings.members?.[nodeId];
    const isElsewhere = role === 'blank' && own !== undefined && own !== this.#address;
    const where = isElsewhere ? `, and others look for it at ${own} but it is at ${this.#address}` : '';
    const text = `node ${nodeId} is not ready after ${readyTimeout} ms: it is ${withArticle(role)} and ${seen}${where}`;
    const outage = this.#peerOutage;
    return new NotReadyError(withOutage(text, outage), outage === undefined ? {} : { cause: errorFor(outage) });
  }

  get #peerOutage(): Failure | undefined {
    const { nodeId, members } = this.runtime.summary();
    const first = Object.entries(this.#settings.members ?? {});
    const known = members.length === 0 ? first : members.map(({ id, address }) => [id, address] as const);
    return this.#peers.failureOf(Object.fromEntries(known.filter(([id]) => id !== nodeId)));
  }
}

/** Roles such as `blank` are adjectives, and take no article. */
const withArticle = (role: string): string =>
  ['leader', 'follower', 'candidate', 'learner'].includes(role) ? `a ${role}` : role;

/**
 * Returns why a running node cannot serve requests: it knows no leader. The reasons of its peers are added if known.
 */
export function leaderlessness(
  runtime: ControlledNode,
  peers: (() => Failure | undefined) | undefined,
): Failure | undefined {
  const { nodeId, role, leader } = runtime.summary();
  if (leader !== undefined) return undefined;
  const text = withOutage(`node ${nodeId} is ${withArticle(role)} and knows no leader`, peers?.());
  if (runtime.isAlone) return { code: 'NOT_READY', kind: 'unreachable', text: `${text}; it hears from no other node` };
  return { code: 'NOT_READY', kind: 'leaderless', text };
}

function memoryCheck({ logger, application }: NodeSettings, clock: Clock): (() => void) | undefined {
  if (!canWatchMemory) return undefined;
  const warnings = new MemoryWarnings(clock, logger);
  if (application !== undefined) return () => warnings.checkThread(measureMemory());
  return () => warnings.checkProcess(measureMemory());
}

const shown = (address: Address | undefined): string | undefined => address && formatAddress(address);

const settled = (start: (done: (outcome: StartOutcome) => void) => void): Promise<void> =>
  new Promise((resolve, reject) => {
    start((outcome) => {
      if (outcome.ok) resolve();
      else reject(errorFor(outcome.failure));
    });
  });

/** Replaces port 0 by a free port, because the node must know its own address before it starts. */
const withPort = async (listen: Address | undefined): Promise<Address | undefined> => {
  if (listen === undefined || listen.port !== 0) return listen;
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', (cause) =>
      reject(new ConnectionError(`cannot listen on ${listen.host}: ${cause.message}`, { cause })),
    );
    // Without `exclusive`, the workers of node:cluster would share one port.
    server.listen({ host: listen.host, port: 0, exclusive: true }, () => {
      const bound = server.address();
      const port = bound !== null && typeof bound === 'object' ? bound.port : 0;
      server.close(() => resolve({ host: listen.host, port }));
    });
  });
};

/** The next host of a shared node executes the entries after the last checkpoint, while all processes wait. */
const sharedCheckpointEntries = 512;

const nodeLimits = ({ limits: asked, shared }: NodeSettings): NodeLimits => ({
  ...defaultNodeLimits,
  openRequestsMax: asked.openRequests ?? defaultNodeLimits.openRequestsMax,
  diskFreeBytesMin: asked.freeDiskBytes ?? defaultNodeLimits.diskFreeBytesMin,
  checkpointEntries:
    asked.checkpointEntries ?? (shared ? sharedCheckpointEntries : defaultNodeLimits.checkpointEntries),
  keptEntries: asked.keptEntries ?? defaultNodeLimits.keptEntries,
  keptEvents: asked.keptEvents ?? defaultNodeLimits.keptEvents,
});
