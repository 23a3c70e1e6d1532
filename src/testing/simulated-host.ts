import type { Failure, Gateway } from '../gateway/index.ts';
import type { Host, HostListener, NodeReader } from '../host/contract/index.ts';
import { type ControlledNode, leaderlessness } from '../host/embedded/index.ts';
import type { Clock, Random } from '../platform/index.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

/** One process of a simulated node, as the host of a `HoldfastNode`. */
export class SimulatedHost implements Host {
  readonly clock: Clock;
  readonly random: Random;
  readonly role = 'host';
  readonly server: undefined;
  readonly runtime: ControlledNode & Gateway;
  readonly #cluster: SimulatedCluster;
  readonly #nodeId: string;
  readonly #listener: HostListener;

  /** Starts the process. */
  constructor(cluster: SimulatedCluster, nodeId: string, listener: HostListener) {
    this.#cluster = cluster;
    this.#nodeId = nodeId;
    this.#listener = listener;
    this.runtime = cluster.start(nodeId);
    this.clock = cluster.clock(nodeId);
    this.random = cluster.random;
    this.runtime.whenReady(() => listener.caughtUp());
  }

  get gateway(): Gateway {
    return this.runtime;
  }

  get node(): NodeReader {
    return this.runtime;
  }

  get stoppedBy(): Failure | undefined {
    const { role, reason = 'this node has failed' } = this.runtime.status();
    return role === 'failed' ? { code: 'BACKEND', text: reason } : undefined;
  }

  get outage(): Failure | undefined {
    return leaderlessness(this.runtime, undefined) ?? this.runtime.blockage;
  }

  /** The node has stopped by itself or was killed. */
  fail(failure: Failure): void {
    this.#listener.failed(failure);
  }

  async reload(): Promise<void> {}

  /** Simulated nodes have no health port. */
  drain(): void {}

  retire(stopMs: number): void {
    if (this.#isRunning) this.#cluster.retire(this.#nodeId, stopMs);
  }

  shutDown(leftMs: number): Promise<void> {
    if (!this.#isRunning) return Promise.resolve();
    return new Promise((resolve) => this.#cluster.stop(this.#nodeId, leftMs, resolve));
  }

  /** False if this process has ended, even if another process of the same node is running. */
  get #isRunning(): boolean {
    return this.#cluster.isAlive(this.#nodeId) && this.#cluster.runtime(this.#nodeId) === this.runtime;
  }
}
