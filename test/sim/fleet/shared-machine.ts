import { FleetProvider } from '../../../src/api/provider/index.ts';
import type { FleetConnection } from '../../../src/client/index.ts';
import { HostInbox } from '../../../src/host/contract/index.ts';
import { SwitchingHost } from '../../../src/host/remote/index.ts';
import { silentLogger as logger } from '../../../src/platform/index.ts';
import { NodeClock, type SimulatedCluster } from '../../../src/testing/index.ts';

export interface SharingProcess {
  readonly clock: NodeClock;
  readonly connection: FleetConnection;
  readonly provider: FleetProvider;
}

/** How often a process looks whether the data directory is free, in milliseconds. */
const pollMs = 100;

/** Processes that share a node. `#host` stands for the lock of the data directory, which ends only with its process. */
export class SharedMachine {
  readonly processes: Set<SharingProcess> = new Set();
  readonly nodeId: string;
  readonly #cluster: SimulatedCluster;
  #host: SharingProcess | undefined;
  /** How many processes have hosted the node. */
  hosts = 0;

  constructor(cluster: SimulatedCluster, nodeId: string) {
    this.#cluster = cluster;
    this.nodeId = nodeId;
  }

  start(): void {
    const { time, random } = this.#cluster;
    const clock = new NodeClock(time);
    const common = { clock, random, logger, label: this.nodeId };
    const dial = this.#cluster.dialFrom(this.nodeId, clock);
    const inbox = new HostInbox();
    const host = new SwitchingHost({ ...common, dial, pingIntervalMs: 200, insecure: true }, inbox);
    const settings = { logger, sessionTtl: 2_000, closeTimeout: 1_000 };
    const provider = new FleetProvider({ host, inbox, label: this.nodeId, settings });
    const { connection } = host;
    const process = { clock, connection, provider };
    this.processes.add(process);
    connection.gateway.start(() => undefined);
    connection.connect({ endpoints: [`${this.nodeId}:7400`], isFixed: true });
    this.#seek(process);
  }

  kill(process: SharingProcess): void {
    process.clock.kill();
    this.processes.delete(process);
    if (process !== this.#host) return;
    this.#cluster.kill(this.nodeId);
    this.#host = undefined;
  }

  pause(process: SharingProcess, ms: number): void {
    for (const clock of [process.clock, ...(process === this.#host ? [this.#cluster.clock(this.nodeId)] : [])]) {
      clock.pause();
      this.#cluster.time.at(ms, () => clock.resume());
    }
  }

  #seek(process: SharingProcess): void {
    if (this.#host !== undefined) return void process.clock.after(pollMs, () => this.#seek(process));
    this.#host = process;
    this.hosts += 1;
    const runtime = this.#cluster.start(this.nodeId);
    const service = this.#cluster.processes.get(this.nodeId)?.service;
    if (service === undefined) throw new Error(`no node ${this.nodeId}`);
    process.connection.host({ service, outage: undefined, status: () => runtime.status(), figures: () => undefined });
  }
}
