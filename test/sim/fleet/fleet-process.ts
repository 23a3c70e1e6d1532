import type { Dial } from '../../../src/client/index.ts';
import { FleetConnection } from '../../../src/client/index.ts';
import type { Failure } from '../../../src/gateway/index.ts';
import {
  ClusterSearch,
  directoryChanged,
  JoiningProcess,
  type JoiningProcessDeps,
  type LocalNode,
  otherData,
  type StartNode,
  StatusProbes,
} from '../../../src/host/auto-join/index.ts';
import { leaderlessness } from '../../../src/host/embedded/index.ts';
import { workingWriteMsMax } from '../../../src/node/index.ts';
import { type Logger, silentLogger } from '../../../src/platform/index.ts';
import { SessionPool } from '../../../src/session/session-pool.ts';
import { NodeClock, type SimulatedCluster } from '../../../src/testing/index.ts';
import type { MemoryDisk } from '../../../storage/index.ts';
import { Journal } from '../world/journal.ts';
import { dialOf } from './fleet-dial.ts';
import { EarlierCopy } from './fleet-disks.ts';
import type { LockUser } from './lock-worker.ts';
import { SimulatedDirectory } from './simulated-directory.ts';

export interface FleetProcessOptions {
  readonly name: string;
  readonly cluster: SimulatedCluster;
  /** Addresses by node id. */
  readonly founders: Readonly<Record<string, string>>;
  readonly ttlMs: number;
  /** False: the option `founded`. */
  readonly mayFound?: boolean;
  /** The answer of discovery at this moment. */
  readonly discover: () => readonly string[];
  readonly journal?: Journal;
  /** How far the time of day of its machine is off, in milliseconds. */
  readonly wallErrorMs?: number;
}

/** The default of `closeTimeout`. */
export const closeTimeoutMs = 5_000;

/** How long a provider that closes waits for the end of its sessions, in milliseconds. */
const sessionCloseMs = { idle: 250, busy: 3_000 } as const;

/** A simulated process with `join: 'auto'`: everything but its disk ends with it. */
export class FleetProcess implements LockUser {
  readonly name: string;
  /** In virtual milliseconds. */
  readonly startedAt: number;
  /** Undefined while it is alive. */
  endedAt: number | undefined;
  readonly clock: NodeClock;
  readonly connection: FleetConnection;
  readonly pool: SessionPool;
  readonly directory: SimulatedDirectory;
  readonly #joining: JoiningProcess;
  readonly #cluster: SimulatedCluster;
  readonly #wallErrorMs: number;
  #failed: (failure: Failure) => void = () => {};
  /** The folder on which its last node has started. */
  #disk: MemoryDisk | undefined;
  isAlive = true;
  /** It has got the signal to stop. */
  isStopping = false;
  /** Why the options of this process are wrong. */
  refusal: Failure | undefined;

  constructor(options: FleetProcessOptions) {
    const { name, cluster, founders, ttlMs, discover, mayFound = true, journal = new Journal(cluster.time) } = options;
    this.startedAt = cluster.time.now;
    this.name = name;
    this.#cluster = cluster;
    this.#wallErrorMs = options.wallErrorMs ?? 0;
    this.clock = new NodeClock(cluster.time);
    this.directory = new SimulatedDirectory(name, cluster, journal);
    const { clock, directory } = this;
    const { random } = cluster;
    const dial = dialOf(cluster, name, clock);
    const common = { clock, random, logger: silentLogger, label: name, insecure: true, tls: undefined, dial };
    this.connection = new FleetConnection({ ...common, pingIntervalMs: Math.min(1_000, ttlMs / 10) });
    const search = new ClusterSearch({
      founders,
      random,
      discover: (done) => clock.soon(() => done(discover())),
      probe: countedProbe(common, journal),
    });
    this.#joining = new JoiningProcess({
      nodeId: name,
      isFounder: name in founders,
      mayFound,
      clock,
      random,
      logger: this.#loggerOf(journal),
      search,
      connection: this.connection,
      readData: (done) => clock.soon(() => directory.read(done)),
      start: (how, failed, done) => this.#start(how, founders, failed, done),
      hasDataFiles: (done) => clock.soon(() => done(directory.hasDataFiles)),
      setAside: (done) => {
        directory.setAside();
        clock.soon(done);
      },
      beginLeave: () => undefined,
      endLeave: (areDataObsolete, done) => {
        if (areDataObsolete) directory.discard();
        clock.soon(done);
      },
    });
    const { gateway } = this.connection;
    this.pool = new SessionPool({ gateway, clock, random, ttlMs, label: name, isHome: false });
    gateway.start(() => {});
    this.#joining.start((failure) => {
      this.refusal ??= failure;
    });
  }

  get clusterId(): string | undefined {
    return this.connection.gateway.clusterId;
  }

  /** Whether `/readyz` answers 200. */
  get isReady(): boolean {
    return this.unreadiness === undefined;
  }

  /** Why it does not; undefined if it does. */
  get unreadiness(): string | undefined {
    if (!this.isAlive || this.isStopping || this.clock.isStopped) return 'it does not run';
    const { checked } = this.#joining;
    if (checked.writeMs > workingWriteMsMax(this.#cluster.timings)) return 'its disk hangs';
    if (checked.isConnected && checked.hasPlace) return undefined;
    return checked.status().reason ?? (checked.isConnected ? 'its node has no place' : 'no node serves it');
  }

  /** Whether its data belong to a former cluster, so that somebody has to empty its disk. */
  get hasFormerData(): boolean {
    return this.#joining.outage?.code === 'WRONG_CLUSTER';
  }

  /** Whether its node runs, and has opened this folder. */
  runsOn(disk: MemoryDisk): boolean {
    return this.#disk === disk && this.#cluster.isAlive(this.name);
  }

  /** The node of this process has stopped by itself. */
  nodeFailed(failure: Failure): void {
    this.clock.soon(() => this.#failed(failure));
  }

  /** Announces the stop. The process goes on serving. */
  drain(): void {
    this.isStopping = true;
    this.#joining.drain();
  }

  /** Ends the process as a signal does: first its sessions, and then its node. */
  stop(): void {
    const { clock } = this;
    const until = clock.now() + closeTimeoutMs;
    let isClosing = false;
    const close = (): void => {
      if (!isClosing) this.close(until - clock.now());
      isClosing = true;
    };
    this.drain();
    clock.after(this.pool.isIdle ? sessionCloseMs.idle : sessionCloseMs.busy, close);
    this.pool.close(close);
  }

  /** Lets its node leave, and ends the process. */
  close(leftMs: number): void {
    this.isStopping = true;
    this.#joining.close(leftMs, () => this.kill());
  }

  /** Ends the process at once. The oldest `keptWrites` of its unfinished writes reach the disk. */
  kill(keptWrites = 0): void {
    if (!this.isAlive) return;
    this.isAlive = false;
    this.endedAt = this.#cluster.time.now;
    this.clock.kill();
    if (this.#cluster.isAlive(this.name)) this.#cluster.kill(this.name, keptWrites);
    this.directory.abandon();
  }

  /** The process logs an error whenever its `outage` has changed. */
  #loggerOf(journal: Journal): Logger {
    const logger = journal.loggerOf(this.name);
    const error: Logger['error'] = (context, text) => {
      const hasCopy = this.#cluster.disks.get(this.name) instanceof EarlierCopy;
      if (hasCopy && this.#joining.outage === otherData) journal.count('copies refused', this.name);
      logger.error(context, text);
    };
    return { ...logger, error };
  }

  #start(
    how: StartNode,
    founders: Readonly<Record<string, string>>,
    failed: (failure: Failure) => void,
    done: Parameters<JoiningProcessDeps['start']>[2],
  ): void {
    const { name } = this;
    const cluster = this.#cluster;
    if (cluster.isAlive(name)) throw new Error(`${name} starts a node while its former one runs`);
    this.#failed = failed;
    if (how.kind === 'found') cluster.joining.delete(name);
    else cluster.joining.add(name);
    const members = how.kind === 'found' ? founders : { ...founders, ...how.members };
    cluster.membersFor = () => members;
    if (!this.directory.open(how.kind === 'found'))
      return void this.clock.soon(() => done({ ok: false, failure: directoryChanged }));
    this.#disk = cluster.disks.get(name);
    const runtime = cluster.runtime(name);
    const process = cluster.processes.get(name);
    if (process === undefined) throw new Error(`no node ${name}`);
    process.clock.stepWall(this.#wallErrorMs);
    const node: LocalNode = {
      service: process.service,
      runtime,
      get outage() {
        return leaderlessness(runtime, undefined);
      },
      status: () => runtime.status(),
      figures: () => undefined,
      stop: (leftMs, stopped) =>
        cluster.stop(name, leftMs, () => {
          this.directory.closed();
          this.clock.soon(stopped);
        }),
    };
    this.clock.soon(() => done({ ok: true, node }));
  }
}

function countedProbe(options: ConstructorParameters<typeof StatusProbes>[0] & { dial: Dial }, journal: Journal) {
  let dials = 0;
  const dial: Dial = (each) => {
    dials += 1;
    return options.dial(each);
  };
  const probes = new StatusProbes({ ...options, dial });
  return (...question: Parameters<StatusProbes['ask']>): void => {
    const before = dials;
    probes.ask(...question);
    if (dials === before) journal.count('status probes that kept their place');
  };
}
