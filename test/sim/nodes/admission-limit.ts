import type { SimulatedCluster } from '../../../src/testing/index.ts';
import type { NodeConditions } from './node-conditions.ts';

type CoreLimits = NodeConditions['limits']['core'];

/** With the write of an entry, in milliseconds. */
const roundTripMsMax = 500;

export interface AdmissionLimitDeps {
  readonly cluster: SimulatedCluster;
  readonly limits: CoreLimits;
  readonly endWorkloads: () => void;
}

/** Whether these limits let a leader send a member only one entry for each round trip. */
export const isOneAtATime = (limits: CoreLimits): boolean =>
  Math.min(limits.appendEntriesMax, limits.appendBytesMax) === 1 &&
  Math.min(limits.inflightMessagesMax, limits.inflightBytesMax) === 1;

/**
 * The time in which the recovery must let all machines in.
 *
 * A learner that gets one entry for each round trip replays the log hardly faster than the workloads extend it, and the next
 * learner finds a longer log still. With such limits, the time of a replay does not count, and the workloads end when the
 * usual time is over. Each entry earns at most one round trip, and all of them together five times the usual time.
 */
export class AdmissionLimit {
  readonly #deps: AdmissionLimitDeps;
  readonly #usualEnd: number;
  readonly #replayMsMax: number;
  #replayMs = 0;
  #last: { readonly at: number; readonly applied: ReadonlyMap<string, number> } | undefined;

  constructor(ms: number, deps: AdmissionLimitDeps) {
    this.#deps = deps;
    this.#usualEnd = deps.cluster.time.now + ms;
    this.#replayMsMax = 5 * ms;
  }

  get leftMs(): number {
    return this.#usualEnd + this.#replayMs - this.#deps.cluster.time.now;
  }

  /** Call it every few seconds. */
  observe(nodeIds: readonly string[]): void {
    const { cluster, limits, endWorkloads } = this.#deps;
    if (!isOneAtATime(limits)) return;
    const { now } = cluster.time;
    const nodes = nodeIds.filter((id) => cluster.isAlive(id)).map((id) => ({ id, ...cluster.runtime(id).status() }));
    const last = this.#last;
    this.#last = { at: now, applied: new Map(nodes.map(({ id, appliedIndex }) => [id, appliedIndex])) };
    if (last === undefined) return;
    const formerEnd = Math.max(...last.applied.values());
    const replayed = nodes.map(({ id, role, appliedIndex }) =>
      role === 'learner' && appliedIndex < formerEnd ? appliedIndex - (last.applied.get(id) ?? 0) : 0,
    );
    const earnedMs = Math.min(now - last.at, roundTripMsMax * Math.max(0, ...replayed));
    this.#replayMs = Math.min(this.#replayMs + earnedMs, this.#replayMsMax);
    if (now >= this.#usualEnd) endWorkloads();
  }
}
