import type { HoldfastClient, HoldfastNode } from '../../src/index.ts';
import type { TestCluster } from '../../src/testing/public.ts';
import type { HostThread, Threads } from '../sim/world/threads.ts';

/** `block` and `pause thread` stop one side of a process with a thread. */
export type Stop = 'pause' | 'suspend' | 'block' | 'pause thread';

/** One node or client, from its start to its end. */
export class Process {
  readonly host: string;
  /** Differs from the name of an earlier process on the same host. */
  readonly name: string;
  readonly provider: HoldfastNode | HoldfastClient;
  readonly thread: HostThread | undefined;
  /** When `close` was first called, by `runMs`. */
  closingSince: number | undefined;
  end: 'closed' | 'killed' | undefined;
  readonly #cluster: TestCluster;
  /** Since when the event loop of the application is stopped. */
  #stoppedSince: number | undefined;
  #stoppedMs = 0;
  readonly #stops = new Set<Stop>();
  /** The start of the current block. It ends only when the event loop has turned. */
  #blockedSince: number | undefined;
  #longestBlockMs = 0;

  constructor(cluster: TestCluster, host: string, name: string, threads: Threads) {
    this.#cluster = cluster;
    this.host = host;
    this.name = name;
    this.provider = cluster.nodeIds.includes(host) ? cluster.node(host) : cluster.client(host);
    this.thread = threads.byHost.get(host);
  }

  get isNode(): boolean {
    return this.#cluster.nodeIds.includes(this.host);
  }

  /** A clock that stands still while the process is stopped. Time limits are checked against it. */
  get runMs(): number {
    return (this.#stoppedSince ?? this.#cluster.now) - this.#stoppedMs;
  }

  get isStopped(): boolean {
    return this.#stoppedSince !== undefined;
  }

  /** Whether its application is in a long computation. Its code runs, but its event loop does not turn. */
  get isBlocked(): boolean {
    return this.#stops.has('block') && !this.#stops.has('pause');
  }

  get blockedMs(): number {
    return this.#cluster.now - (this.#blockedSince ?? this.#cluster.now);
  }

  get longestBlockMs(): number {
    return Math.max(this.#longestBlockMs, this.blockedMs);
  }

  get wasEverStopped(): boolean {
    return this.isStopped || this.#stoppedMs > 0;
  }

  /** A paused process can still make calls, like one that blocks its event loop. A suspended one cannot. */
  get canAct(): boolean {
    return this.end === undefined && !this.#stops.has('suspend');
  }

  stop(how: Stop): void {
    const cluster = this.#cluster;
    this.#stops.add(how);
    if (how !== 'block') cluster[how === 'suspend' ? 'suspend' : 'pause'](this.host);
    if (how === 'pause thread') return;
    this.thread?.application.pause();
    this.#stoppedSince ??= cluster.now;
    if (how === 'block') this.#blockedSince ??= cluster.now;
  }

  /** Ends these stops, or all of them. Returns whether there was one. */
  resume(stops: readonly Stop[] = [...this.#stops]): boolean {
    const left = this.#stops;
    if (stops.filter((stop) => left.delete(stop)).length === 0) return false;
    if ([...left].every((stop) => stop === 'block')) this.#cluster.resume(this.host);
    if ([...left].every((stop) => stop === 'pause thread')) this.#resumeApplication();
    return true;
  }

  #resumeApplication(): void {
    this.#stoppedMs += this.#cluster.now - (this.#stoppedSince ?? this.#cluster.now);
    this.#stoppedSince = undefined;
    this.thread?.application.unpause();
    this.thread?.application.soon(() => {
      this.#longestBlockMs = this.longestBlockMs;
      this.#blockedSince = undefined;
    });
  }
}
