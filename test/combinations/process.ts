import type { HoldfastClient, HoldfastNode } from '../../src/index.ts';
import type { HostThread, Threads } from '../sim/world/threads.ts';
import type { World } from '../sim/world/world.ts';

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
  /** When its clock was last stepped forward, or its machine suspended. Both end a hold with `maxHold`. */
  jumpedAtMs: number = Number.NEGATIVE_INFINITY;
  readonly #world: World;
  /** Since when the event loop of the application is stopped. */
  #stoppedSince: number | undefined;
  #stoppedMs = 0;
  readonly #stops = new Set<Stop>();
  /** The start of the current block. It ends only when the event loop has turned. */
  #blockedSince: number | undefined;
  #longestBlockMs = 0;

  constructor(world: World, host: string, name: string, threads: Threads) {
    this.#world = world;
    this.host = host;
    this.name = name;
    this.provider = world.nodeIds.includes(host) ? world.hosts.node(host) : world.startClient(host).provider;
    this.thread = threads.byHost.get(host);
  }

  get isNode(): boolean {
    return this.#world.nodeIds.includes(this.host);
  }

  /** A clock that stands still while the process is stopped. Time limits are checked against it. */
  get runMs(): number {
    return (this.#stoppedSince ?? this.#world.now) - this.#stoppedMs;
  }

  get isStopped(): boolean {
    return this.#stoppedSince !== undefined;
  }

  /** Whether its application is in a long computation. Its code runs, but its event loop does not turn. */
  get isBlocked(): boolean {
    return this.#stops.has('block') && !this.#stops.has('pause');
  }

  get blockedMs(): number {
    return this.#world.now - (this.#blockedSince ?? this.#world.now);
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
    const { faults, hosts, now } = this.#world;
    this.#stops.add(how);
    if (how !== 'block') faults.halt(how === 'suspend' ? how : 'pause', [hosts.clock(this.host)]);
    if (how === 'pause thread') return;
    if (this.thread !== undefined) faults.block([this.thread.application]);
    this.#stoppedSince ??= now;
    if (how === 'block') this.#blockedSince ??= now;
  }

  /** Ends these stops, or all of them. Returns whether there was one. */
  resume(stops: readonly Stop[] = [...this.#stops]): boolean {
    const left = this.#stops;
    if (stops.filter((stop) => left.delete(stop)).length === 0) return false;
    if ([...left].every((stop) => stop === 'block')) this.#world.faults.resume([this.#world.hosts.clock(this.host)]);
    if ([...left].every((stop) => stop === 'pause thread')) this.#resumeApplication();
    return true;
  }

  #resumeApplication(): void {
    this.#stoppedMs += this.#world.now - (this.#stoppedSince ?? this.#world.now);
    this.#stoppedSince = undefined;
    this.thread?.application.unpause();
    this.thread?.application.soon(() => {
      this.#longestBlockMs = this.longestBlockMs;
      this.#blockedSince = undefined;
    });
  }
}
