import type { World } from '../world/world.ts';

/** After a write of this many milliseconds, a leader steps down even if nobody can replace it. */
export const pauseMsMax = 30_000;

export const stalledLeaderEvents = {
  confirmed: 'heartbeats that a stalled leader confirmed',
  madeWay: 'stalled leaders that made way',
  gaveUp: 'stalled leaders that stepped down after 30 s',
} as const;

interface Write {
  readonly since: number;
  /** Until when its node was seen to lead while this write was stalled. */
  ledUntil: number | undefined;
}

/** Counts what becomes of leaders whose write to the log has stalled. */
export class StalledLeaders {
  readonly #world: World;
  /** By node: the write that is under way. */
  readonly #writes = new Map<string, Write>();

  constructor(world: World) {
    this.#world = world;
  }

  writeBegan(nodeId: string): void {
    this.#writes.set(nodeId, { since: this.#world.now, ledUntil: undefined });
  }

  /** The write is durable, or its process was replaced. */
  writeEnded(nodeId: string): void {
    this.#writes.delete(nodeId);
  }

  /** The node acknowledges the heartbeat of a session. It counts if a leader with the only bad disk would be gone by now. */
  acknowledged(nodeId: string): void {
    const { now, cluster } = this.#world;
    const { diskStallTimeoutMs, electionTimeoutMs } = cluster.timings;
    const since = this.#writes.get(nodeId)?.since ?? now;
    if (now - since > diskStallTimeoutMs + electionTimeoutMs && this.#leads(nodeId))
      this.#world.count(stalledLeaderEvents.confirmed);
  }

  /** Call it often. */
  inspect(): void {
    const { now, cluster } = this.#world;
    for (const [nodeId, write] of this.#writes) {
      if (now - write.since <= cluster.timings.diskStallTimeoutMs || !cluster.isAlive(nodeId)) continue;
      if (this.#leads(nodeId)) write.ledUntil = now;
      else if (write.ledUntil !== undefined) this.#countEnd(nodeId, write.ledUntil - write.since);
    }
  }

  #countEnd(nodeId: string, ledMs: number): void {
    const hasGivenUp = ledMs >= pauseMsMax;
    if (!hasGivenUp && this.#world.leader() === undefined) return;
    this.#world.count(hasGivenUp ? stalledLeaderEvents.gaveUp : stalledLeaderEvents.madeWay, nodeId);
    this.#writes.delete(nodeId);
  }

  #leads(nodeId: string): boolean {
    return this.#world.cluster.runtime(nodeId).status().role === 'leader';
  }
}
