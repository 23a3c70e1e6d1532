import type { LimitKind, LimitOracle } from './limit-oracle.ts';
import type { LimitWorld } from './limit-world.ts';

interface Limit {
  readonly kind: LimitKind;
  /** When it ends by the true time, and how long the node will have run by then if it never stops again. */
  endsAt: number;
  endsAfterRunMs: number;
  /** How much of its time the node may have left uncounted. Infinite after a doubt. */
  slackMs: number;
}

/** A limit counts from the last start of any limit before the first time record, which comes within this many milliseconds. */
const firstSlackMs = 2_500;

/** What each run may lose: a step of the boot clock, and the time in which time records are written. */
const runSlackMs = 1_000;

/** T8: a single node ends at its start what has passed since its last run. `LimitOracle` checks that nothing ends early. */
export class DowntimeOracle {
  readonly #world: LimitWorld;
  readonly #limits = new Map<string, Limit>();
  #formerRunsMs = 0;
  #runningSince: number | undefined = 0;

  constructor(world: LimitWorld, oracle: LimitOracle) {
    this.#world = world;
    const [begin, extend] = [oracle.begin.bind(oracle), oracle.extend.bind(oracle)];
    const [cancel, expire] = [oracle.cancel.bind(oracle), oracle.expire.bind(oracle)];
    oracle.begin = (id, kind, ms) => {
      begin(id, kind, ms);
      this.#limits.getOrInsert(id, { kind, ...this.#endsIn(ms), slackMs: firstSlackMs });
    };
    oracle.extend = (id, ms) => {
      extend(id, ms);
      const [limit, { endsAt, endsAfterRunMs }] = [this.#limits.get(id), this.#endsIn(ms)];
      if (limit === undefined) return;
      limit.endsAt = Math.max(limit.endsAt, endsAt);
      limit.endsAfterRunMs = Math.max(limit.endsAfterRunMs, endsAfterRunMs);
    };
    oracle.cancel = (id) => {
      cancel(id);
      this.#limits.delete(id);
    };
    oracle.expire = (id) => {
      expire(id);
      const limit = this.#limits.get(id);
      this.#limits.delete(id);
      if (limit !== undefined && this.#runMs < limit.endsAfterRunMs)
        world.count(`${limit.kind} ends by counted downtime`);
    };
  }

  runBegan(): void {
    this.#runningSince = this.#world.now;
    for (const limit of this.#limits.values()) limit.slackMs += runSlackMs;
  }

  runEnded(): void {
    this.#formerRunsMs = this.#runMs;
    this.#runningSince = undefined;
  }

  /** The limits that run now may end late. */
  doubt(cause: string): void {
    if (this.#limits.size > 0) this.#world.count(`limits that outlive ${cause}`);
    for (const limit of this.#limits.values()) limit.slackMs = Number.POSITIVE_INFINITY;
  }

  /** Call it when the node has become ready. */
  expectEnded(startedAt: number): void {
    for (const [id, { endsAt, slackMs }] of this.#limits) {
      if (startedAt <= endsAt + slackMs) continue;
      this.#world.journal.violate('T8', `${id} outlasts a start ${Math.round(startedAt - endsAt)} ms after its end`);
    }
  }

  get #runMs(): number {
    return this.#formerRunsMs + this.#world.now - (this.#runningSince ?? this.#world.now);
  }

  #endsIn(ms: number): Pick<Limit, 'endsAt' | 'endsAfterRunMs'> {
    return { endsAt: this.#world.now + ms, endsAfterRunMs: this.#runMs + ms };
  }
}
