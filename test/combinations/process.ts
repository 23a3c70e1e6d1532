import type { HoldfastClient, HoldfastNode } from '../../src/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';

/** One node or client, from its start to its end. */
export class Process {
  readonly host: string;
  /** Differs from the name of an earlier process on the same host. */
  readonly name: string;
  readonly provider: HoldfastNode | HoldfastClient;
  /** When `close` was first called, by `runMs`. */
  closingSince: number | undefined;
  end: 'closed' | 'killed' | undefined;
  readonly #cluster: TestCluster;
  #stop: { readonly since: number; readonly isSuspend: boolean } | undefined;
  #stoppedMs = 0;

  constructor(cluster: TestCluster, host: string, name: string) {
    this.#cluster = cluster;
    this.host = host;
    this.name = name;
    this.provider = cluster.nodeIds.includes(host) ? cluster.node(host) : cluster.client(host);
  }

  get isNode(): boolean {
    return this.#cluster.nodeIds.includes(this.host);
  }

  /** A clock that stands still while the process is stopped. Time limits are checked against it. */
  get runMs(): number {
    return (this.#stop?.since ?? this.#cluster.now) - this.#stoppedMs;
  }

  get isStopped(): boolean {
    return this.#stop !== undefined;
  }

  get wasEverStopped(): boolean {
    return this.isStopped || this.#stoppedMs > 0;
  }

  /** A paused process can still make calls, like one that blocks its event loop. A suspended one cannot. */
  get canAct(): boolean {
    return this.end === undefined && this.#stop?.isSuspend !== true;
  }

  stop(how: 'pause' | 'suspend'): void {
    this.#cluster[how](this.host);
    this.#stop = { since: this.#stop?.since ?? this.#cluster.now, isSuspend: how === 'suspend' || !this.canAct };
  }

  resume(): void {
    if (this.#stop === undefined) return;
    this.#stoppedMs += this.#cluster.now - this.#stop.since;
    this.#stop = undefined;
    this.#cluster.resume(this.host);
  }
}
