import { RandomStream, SimulatedCluster } from '../../../src/testing/index.ts';
import { acquireParams } from '../../acquire-params.ts';
import { FleetOracle } from './fleet-oracle.ts';
import { FleetProcess } from './fleet-process.ts';

export interface FleetOptions {
  readonly seed: number;
  readonly processes: number;
  readonly founders: number;
  readonly ttlMs: number;
  /** How many locks the processes contend for. */
  readonly locks: number;
  /** Mean pause of a process between two locks, in milliseconds. Default 200. */
  readonly thinkMs?: number;
}

/** A process that is no founder, belongs to another fleet, and answers where discovery may find it. */
const foreignNode = 'stranger';

/** A fleet of processes with `join: 'auto'`, which acquire and release locks all the time. */
export class FleetSimulation {
  readonly options: FleetOptions;
  readonly cluster: SimulatedCluster;
  readonly oracle: FleetOracle;
  readonly processes: Map<string, FleetProcess> = new Map();
  readonly founders: Readonly<Record<string, string>>;
  readonly names: readonly string[];
  /** What discovery returns. */
  discover: () => readonly string[] = () => [];
  readonly #stream: RandomStream;

  constructor(options: FleetOptions) {
    const { seed, processes, founders, ttlMs } = options;
    this.options = options;
    this.#stream = new RandomStream(seed, 'workers of a fleet');
    this.names = Array.from({ length: processes }, (_, at) => `p${at}`);
    const nodeIds = this.names.slice(0, founders);
    this.oracle = new FleetOracle(nodeIds);
    this.cluster = new SimulatedCluster(nodeIds, { seed });
    this.founders = { ...this.cluster.members };
    this.cluster.hasTimedTokens = true;
    this.cluster.failed = (nodeId, failure) => this.processes.get(nodeId)?.nodeFailed(failure);
    this.#startForeignCluster();
    this.cluster.founders = { nodeIds, ttlMax: ttlMs };
    this.cluster.observerOf = (nodeId) =>
      this.oracle.observer(() => this.cluster.processes.get(nodeId)?.runtime.status().clusterId);
  }

  /** `founders`: those that the process was configured with. Default: all of them. */
  start(name: string, founders: Readonly<Record<string, string>> = this.founders): void {
    const { cluster } = this;
    const { ttlMs } = this.options;
    const process = new FleetProcess({ name, cluster, founders, ttlMs, discover: () => this.discover() });
    this.processes.set(name, process);
    this.#work(process);
  }

  kill(name: string): void {
    this.processes.get(name)?.kill();
  }

  wipe(name: string): void {
    this.cluster.disks.get(name)?.wipe();
  }

  /** The running process whose node leads the newest cluster. */
  leader(): string | undefined {
    const leaders = this.names.filter((name) => {
      const process = this.processes.get(name);
      return (
        process?.isAlive === true && this.cluster.isAlive(name) && this.cluster.runtime(name).status().role === 'leader'
      );
    });
    return leaders.find((name) => this.cluster.runtime(name).isReady);
  }

  /** The members at the leader: voters, then those that do not vote. */
  members(): { readonly voters: readonly string[]; readonly standbys: readonly string[] } {
    const leader = this.leader();
    const members = leader === undefined ? [] : this.cluster.runtime(leader).status().members;
    const named = (votes: boolean): readonly string[] =>
      members.filter(({ voter }) => voter === votes).map(({ id }) => id);
    return { voters: named(true), standbys: named(false) };
  }

  /** Runs for `ms`, or until `holds`. Throws if a rule was violated. */
  run(ms: number, holds: () => boolean = () => false): boolean {
    const { time } = this.cluster;
    const end = time.now + ms;
    while (time.now < end && !holds()) {
      time.advance(Math.min(100, end - time.now));
      if (this.oracle.violation !== undefined) throw this.oracle.violation;
    }
    return holds();
  }

  /** One line for each process, for failure reports. */
  get table(): readonly string[] {
    return this.names.map((name) => {
      const process = this.processes.get(name);
      const status = this.cluster.isAlive(name) ? this.cluster.runtime(name).status() : undefined;
      const members = status?.members.map(({ id, voter }) => (voter ? id : `(${id})`)).join(' ');
      const node = status && `${status.role} of ${status.clusterId} leader ${status.leader} members ${members}`;
      return `${name} ${process?.isAlive === true ? process.connection.role : 'down'}: ${node ?? 'no node'}`;
    });
  }

  /** Whether a majority of the voters has its data without `name`, as every node sees them. */
  maySpare(name: string): boolean {
    const leader = this.leader();
    if (leader === undefined) return false;
    const { voters, standbys } = this.members();
    // A name that occurs twice is being replaced, and its data do not count yet.
    if (voters.some((id) => standbys.includes(id))) return false;
    const { clusterId } = this.cluster.runtime(leader).status();
    const left = voters.filter(
      (id) => id !== name && this.cluster.disks.get(id)?.image.identity?.clusterId === clusterId,
    );
    return left.length * 2 > voters.length;
  }

  get foreignAddress(): string {
    return `${foreignNode}:7400`;
  }

  #startForeignCluster(): void {
    this.cluster.membersFor = () => ({ [foreignNode]: this.foreignAddress });
    this.cluster.start(foreignNode);
  }

  #work(process: FleetProcess): void {
    if (!process.isAlive) return;
    const name = `lock ${this.#stream.int(1, this.options.locks)}`;
    process.clock.after(this.#stream.exponential(this.options.thinkMs ?? 200), () => {
      process.pool.acquire(acquireParams({ name, waits: true, limitMs: 20_000 }), (outcome) => {
        if (outcome.kind !== 'granted') return this.#work(process);
        const { hold } = outcome;
        this.oracle.granted(process, hold, this.cluster.time.now);
        process.clock.after(this.#stream.exponential(100), () => hold.release(() => this.#work(process)));
      });
    });
  }
}
