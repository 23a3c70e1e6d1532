import type { Failure, Gateway } from '../gateway/index.ts';
import { failureIn, leaderlessness, type NodeEnvironment } from '../host/embedded/index.ts';
import type { Runtime } from '../node/index.ts';
import type { Clock, Random } from '../platform/index.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

/** One process of a simulated node, as the environment of a `HoldfastNode`. */
export class SimulatedHost implements NodeEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly runtime: Runtime;
  readonly #cluster: SimulatedCluster;
  readonly #nodeId: string;
  #onFailed: (failure: Failure) => void = () => undefined;

  /** Starts the process. */
  constructor(cluster: SimulatedCluster, nodeId: string) {
    this.#cluster = cluster;
    this.#nodeId = nodeId;
    this.runtime = cluster.start(nodeId);
    this.clock = cluster.clock(nodeId);
    this.random = cluster.random;
  }

  get gateway(): Gateway {
    return this.runtime;
  }

  readonly figures: NodeEnvironment['figures'] = () => this.runtime.figures();

  get stoppedBy(): Failure | undefined {
    return failureIn(this.runtime.status());
  }

  get outage(): Failure | undefined {
    return leaderlessness(this.runtime, undefined) ?? this.runtime.holdUp;
  }

  set onFailed(listener: (failure: Failure) => void) {
    this.#onFailed = listener;
  }

  /** The node has stopped by itself or was killed. */
  fail(failure: Failure): void {
    this.#onFailed(failure);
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
