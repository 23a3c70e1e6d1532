import { postponement } from '../../../src/client/choice/thresholds.ts';
import { RemoteGateway } from '../../../src/client/index.ts';
import { diskLow, type Failure } from '../../../src/gateway/index.ts';
import { silentLogger } from '../../../src/platform/index.ts';
import { SessionPool } from '../../../src/session/session-pool.ts';
import { NodeClock, RandomStream } from '../../../src/testing/index.ts';
import { SimulatedThread } from '../../thread/simulated-thread.ts';
import { countingStreamEvents } from '../crowd.ts';
import { Violation } from '../violation.ts';
import { dialOf } from './fleet-dial.ts';
import type { FleetSimulation } from './fleet-simulation.ts';
import { type Habits, type LockUser, LockWorker } from './lock-worker.ts';

/** The option `readyTimeout`, in virtual milliseconds. */
const readyTimeoutMs = 30_000;

/** For how long clients may still be refused after a full disk has got room, in virtual milliseconds. A crowd learns of it late. */
const diskNewsMs = 10_000;

/** A process that uses `Holdfast.connect` with the addresses of the founders. It runs on the host `name`. */
export class RemoteClient implements LockUser {
  readonly name: string;
  readonly clock: NodeClock;
  readonly pool: SessionPool;
  readonly gateway: RemoteGateway;
  /** If there is one, `gateway` is in it, and `clock` is that of the application. */
  readonly thread: SimulatedThread | undefined;
  readonly isRemote = true;
  isAlive = true;
  /** No node has served it in time, so `connect` has rejected. */
  hasFailedToConnect = false;

  /** `blockMsMax`: the option `maxEventLoopBlock`, or 0 for a thread without it. Undefined: no thread. */
  constructor({ cluster, founders, journal }: FleetSimulation, name: string, ttlMs: number, blockMsMax?: number) {
    const { random, time } = cluster;
    const clock = new NodeClock(time);
    this.name = name;
    this.gateway = new RemoteGateway({
      endpoints: Object.values(founders),
      clock,
      random,
      logger: silentLogger,
      label: name,
      insecure: true,
      clusterId: undefined,
      requireLeader: true,
      pingIntervalMs: Math.min(1_000, ttlMs / 10),
      dial: countingStreamEvents(dialOf(cluster, name, clock), (event) => journal.count(event)),
    });
    const { gateway } = this;
    const stoppedBy = (): Failure | undefined => gateway.dismissal;
    const direct = { gateway, clock, stoppedBy };
    const thread =
      blockMsMax === undefined ? undefined : new SimulatedThread({ ...direct, time, ttlMs, blockMsMax, leadMs: 700 });
    if (thread !== undefined) thread.onKeptAlive = () => journal.count('heartbeats of threads');
    const relayed = thread && {
      gateway: thread.gateway,
      clock: thread.gateway.clock,
      stoppedBy: () => thread.gateway.stoppedBy,
    };
    this.thread = thread;
    this.clock = thread?.application ?? clock;
    this.pool = new SessionPool({ ...(relayed ?? direct), random, ttlMs, label: name, isHome: false });
    const timer = clock.after(readyTimeoutMs, () => {
      this.hasFailedToConnect = true;
    });
    gateway.start(() => timer.cancel());
  }

  get clusterId(): string | undefined {
    return (this.thread ?? this).gateway.clusterId;
  }

  kill(): void {
    this.isAlive = false;
    this.gateway.close();
    this.clock.kill();
    this.thread?.clock.kill();
  }
}

interface Running {
  readonly client: RemoteClient;
  readonly worker: LockWorker;
}

/** Remote clients that contend with the fleet for its locks, through all faults and clusters. Half of them wait without a limit. */
export class RemoteClients {
  readonly #fleet: FleetSimulation;
  readonly #stream: RandomStream;
  readonly #running = new Map<string, Running>();
  /** Undefined if the clients have no threads. */
  readonly #threads: RandomStream | undefined;
  /** When each machine last had a full disk. */
  readonly #diskFullAt = new Map<string, number>();
  /** For each client, the nodes that would serve it, and by when it must have found that out. */
  readonly #alternatives = new WeakMap<RemoteClient, Map<string, Alternative>>();
  #started = 0;

  constructor(fleet: FleetSimulation, hasThreads: boolean) {
    this.#fleet = fleet;
    this.#stream = new RandomStream(fleet.options.seed, 'remote clients of a fleet');
    this.#threads = hasThreads ? new RandomStream(fleet.options.seed, 'threads of clients') : undefined;
    fleet.clientTable = () => this.table;
    fleet.watch(() => this.#restartRefused());
  }

  get workers(): readonly LockWorker[] {
    return [...this.#running.values()].map(({ worker }) => worker);
  }

  /** One line for each client, for failure reports. */
  get table(): readonly string[] {
    return [...this.#running.values()].map(({ client: { name, clusterId, gateway }, worker }) => {
      const state = gateway.outage?.text ?? `served by ${gateway.view?.nodeId}`;
      return `${name} of ${clusterId?.slice(0, 4)}: ${worker.grants} grants, last outcome ${worker.lastOutcome}; ${state}`;
    });
  }

  /** Starts another client. */
  add(): void {
    this.#started += 1;
    this.#start(`c${this.#started}`);
  }

  #start(name: string): void {
    const fleet = this.#fleet;
    const stream = this.#stream;
    const { ttlMs, locks } = fleet.options;
    const client = new RemoteClient(fleet, name, ttlMs, this.#threads?.pick([0, 2 * ttlMs, 6 * ttlMs]));
    const habits: Habits = {
      lock: () => `lock ${stream.int(1, locks)}`,
      thinkMs: () => stream.exponential(3_000),
      holdMs: () => (stream.chance(0.05) ? stream.between(5_000, 15_000) : stream.exponential(700)),
      limitMs: stream.chance(0.5) ? undefined : 20_000,
    };
    let servedBy: string | undefined;
    const worker = new LockWorker(client, habits, (hold) => {
      const hasFollowed = servedBy !== undefined && servedBy !== client.clusterId;
      if (hasFollowed) fleet.journal.count('clients that followed a new cluster', name);
      servedBy = client.clusterId;
      fleet.journal.count('grants to remote clients');
      if (client.gateway.isCrowded) fleet.journal.count('grants by a crowded node');
      fleet.oracle.granted(client, hold, fleet.cluster.time.now);
    });
    fleet.applications.set(name, client);
    this.#running.set(name, { client, worker });
  }

  /** An application ends if it cannot connect, or on an error that is not retryable, and is started again. */
  #restartRefused(): void {
    const { journal, histories, cluster, now } = this.#fleet;
    for (const [name, disk] of cluster.disks) if (disk.bytesFree !== undefined) this.#diskFullAt.set(name, now);
    for (const [name, { client, worker }] of this.#running) {
      const hasAlternative = this.#reviewAlternatives(client);
      if (client.hasFailedToConnect) this.#restart(client);
      if (client.hasFailedToConnect || worker.refusal === undefined) continue;
      const { code, message } = worker.refusal;
      if (!hasAlternative && this.#namesFullDisk(message)) {
        journal.count('clients refused at a full disk', name);
        this.#restart(client);
        continue;
      }
      if (code !== 'WRONG_CLUSTER' || histories.length === 1) {
        throw new Violation('J9', `${name} is refused for good with ${code}: ${message}`);
      }
      journal.count('clients refused for good', `${name}: ${message}`);
      this.#restart(client);
    }
  }

  /**
   * Returns whether the client should know a node with space. It pauses before it dials one again that was unusable. Each
   * pause is twice the one before, so the latest is at most about as long as the node has been unusable in all.
   */
  #reviewAlternatives(client: RemoteClient): boolean {
    const { now, names } = this.#fleet;
    if (!this.#alternatives.has(client) && client.gateway.view?.isReady !== true) return false;
    const known = this.#alternatives.get(client) ?? new Map<string, Alternative>();
    const usable = this.#nodesWithSpace(client);
    this.#alternatives.set(client, known);
    for (const id of names) {
      const node = known.get(id) ?? { reviewedAt: now, unusableMs: 0, foundBy: now + diskNewsMs };
      known.set(id, node);
      if (!usable.includes(id)) {
        node.unusableMs += now - node.reviewedAt;
        node.foundBy = now + diskNewsMs + Math.min(postponement.maxMs, postponement.minMs + 2 * node.unusableMs);
      }
      node.reviewedAt = now;
    }
    return usable.some((id) => (known.get(id)?.foundBy ?? now) <= now);
  }

  /** Without such a node, as during a partition or an election, a client stays at a full disk and is refused there. */
  #nodesWithSpace({ name, gateway, thread }: RemoteClient): readonly string[] {
    const { cluster } = this.#fleet;
    if (thread?.clock.isStopped === true) return [];
    return this.#fleet.names.filter((id) => {
      if (!this.#fleet.isUp(id) || !cluster.isAlive(id) || cluster.clock(id).isStopped) return false;
      if (cluster.isCut(name, id) || cluster.isCut(id, name)) return false;
      const { isReady, isDiskLow } = cluster.runtime(id);
      return isReady && !isDiskLow && this.#fleet.historyOf(id)?.clusterId === gateway.clusterId;
    });
  }

  #namesFullDisk(message: string): boolean {
    const { now } = this.#fleet;
    return [...this.#diskFullAt].some(([name, at]) => now - at < diskNewsMs && message === diskLow(name).text);
  }

  #restart(client: RemoteClient): void {
    client.kill();
    this.#start(client.name);
  }
}

/** A node to which a client could move from a full disk. */
interface Alternative {
  reviewedAt: number;
  unusableMs: number;
  /** By when the client must have found it, if it stays usable. */
  foundBy: number;
}
