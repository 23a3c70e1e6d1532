import type { Journal } from '../world/journal.ts';
import type { LimitConditions } from './conditions.ts';

export type LimitKind = 'maxHold' | 'lockDelay' | 'keepFor' | 'lease';

/** The state of the cluster during a short time. */
export interface Sample {
  readonly ms: number;
  /** Undefined while commits do not succeed. */
  readonly leader: { readonly nodeId: string; readonly term: number } | undefined;
  /** The nodes that are down, paused or behind. */
  readonly away: readonly string[];
}

/** How long a leader may take to end what is due, in milliseconds. */
export const endingMs = 1_000;

interface Limit {
  readonly kind: LimitKind;
  readonly ms: number;
  readonly beganAt: number;
  /** That of its time records. An extension can have the one of a longer time before it. */
  readonly intervalMs: number;
  /** The time since then in which commits have succeeded. */
  servedMs: number;
  /** By node: how much of that time it may have missed. */
  readonly missedMs: Map<string, number>;
  /** The same as of when each node has last led. Its time records pass that loss on to nodes that restart. */
  readonly passedOnMs: Map<string, number>;
  /** What the log lacks of it: its first interval, and the time in which time records were committed. */
  unloggedMs: number;
  /** For how long the present leader has served since the limit was due. */
  dueMs: number;
  /** The nodes that have gone on from a time record. */
  readonly reloaded: Set<string>;
  readonly survived: Set<string>;
}

export interface LimitOracleDeps {
  readonly conditions: Pick<LimitConditions, 'rates'>;
  readonly time: { readonly now: number };
  readonly journal: Pick<Journal, 'violate'>;
  count(event: string): void;
}

/**
 * T1 and T2: `maxHold`, `lockDelay` and `keepFor` end neither early nor late. A limit is early if not even the fastest clock
 * has counted it. It is due when the slowest clock has counted it, and also the time that its leader may have missed.
 */
export class LimitOracle {
  readonly #deps: LimitOracleDeps;
  readonly #rates: readonly number[];
  /** Each limit with its extensions. It is early if one of them is, and due when all are. */
  readonly #running = new Map<string, readonly Limit[]>();
  #term = 0;

  constructor(deps: LimitOracleDeps) {
    this.#deps = deps;
    this.#rates = Object.values(deps.conditions.rates);
  }

  get running(): readonly string[] {
    return [...this.#running.keys()];
  }

  /** The first node has applied the start. A repeated start has no effect. */
  begin(id: string, kind: LimitKind, ms: number): void {
    if (!this.#running.has(id)) this.#running.set(id, [this.#limitOf(kind, ms, 0)]);
  }

  /** The first node has applied an extension. */
  extend(id: string, ms: number): void {
    const limits = this.#running.get(id) ?? [];
    const last = limits.at(-1);
    if (last === undefined) return this.#deps.journal.violate('T1', `${id} is extended, but does not run`);
    limits[0]?.survived.add('an extension');
    this.#running.set(id, [...limits, this.#limitOf(last.kind, ms, last.intervalMs)]);
  }

  /** The limit does not apply any more, as after a release. */
  cancel(id: string): void {
    this.#running.delete(id);
  }

  /** The cluster has decided that the time is over. */
  expire(id: string): void {
    const { time, journal } = this.#deps;
    const limits = this.#running.get(id) ?? [];
    const [limit] = limits;
    if (limit === undefined) return journal.violate('T1', `${id} ends before it has begun`);
    this.#running.delete(id);
    const earlyMs = Math.max(...limits.map(({ beganAt, ms }) => beganAt + ms / Math.max(...this.#rates))) - time.now;
    if (earlyMs > 0.001) journal.violate('T1', `${id} ends ${earlyMs.toFixed(3)} ms early`);
    this.#deps.count(`${limit.kind} ends`);
    for (const event of limit.survived) this.#deps.count(`${limit.kind} ends after ${event}`);
  }

  /** The node has forgotten its counts. It goes on from the last time record. */
  reload(nodeId: string, cause: 'a restart' | 'a snapshot'): void {
    for (const limit of [...this.#running.values()].flat()) {
      const missedMs = (limit.missedMs.get(nodeId) ?? 0) + limit.intervalMs;
      limit.missedMs.set(nodeId, missedMs);
      limit.reloaded.add(nodeId);
      limit.survived.add(cause);
    }
  }

  timeRecord(commitMs: number): void {
    for (const limit of [...this.#running.values()].flat()) limit.unloggedMs += commitMs;
  }

  pass({ ms, leader, away }: Sample): void {
    for (const limit of [...this.#running.values()].flat()) {
      if (leader?.term !== this.#term) limit.dueMs = 0;
      if (leader === undefined) continue;
      if (leader.term !== this.#term) limit.survived.add('a change of leader');
      limit.servedMs += ms;
      for (const nodeId of away) limit.missedMs.set(nodeId, (limit.missedMs.get(nodeId) ?? 0) + ms);
      limit.passedOnMs.set(leader.nodeId, limit.missedMs.get(leader.nodeId) ?? 0);
      if (limit.servedMs >= this.#boundMs(limit, leader.nodeId)) limit.dueMs += ms;
    }
    for (const [id, limits] of this.#running) {
      const limit = limits.at(-1);
      if (limit === undefined || limits.some(({ dueMs }) => dueMs <= endingMs)) continue;
      const text = `${id}, of ${limit.ms} ms, has not ended after ${limit.servedMs} ms of commits`;
      this.#deps.journal.violate('T2', [text, ...limit.survived].join(', and '));
    }
    this.#term = leader?.term ?? this.#term;
  }

  #limitOf(kind: LimitKind, ms: number, intervalMsMin: number): Limit {
    const intervalMs = Math.max(intervalMsMin, this.#intervalMs(ms));
    const counts = { servedMs: 0, dueMs: 0, unloggedMs: intervalMs, missedMs: new Map(), passedOnMs: new Map() };
    return { kind, ms, intervalMs, beganAt: this.#deps.time.now, reloaded: new Set(), survived: new Set(), ...counts };
  }

  /** Only a leader that relies on time records lacks more than it has missed itself. */
  #boundMs({ ms, missedMs, passedOnMs, unloggedMs, reloaded }: Limit, leader: string): number {
    const lostMs = reloaded.has(leader) ? [unloggedMs, ...passedOnMs.values()] : [missedMs.get(leader) ?? 0];
    return lostMs.reduce((sum, each) => sum + each, ms / Math.min(...this.#rates));
  }

  #intervalMs(limitMs: number): number {
    return (1_000 * Math.min(180, Math.max(1, Math.floor(limitMs / 50_000)))) / Math.min(...this.#rates);
  }
}
