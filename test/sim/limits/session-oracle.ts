import type { SessionId } from '../../../src/commands/index.ts';
import { HeartbeatObserver } from '../world/heartbeat-observer.ts';
import { endingMs, type Sample } from './limit-oracle.ts';
import type { LimitWorld } from './limit-world.ts';

interface Session {
  readonly label: string;
  /** By counter: when each heartbeat has first reached a node. */
  readonly arrivals: Map<number, number>;
  /** When it was opened, or its newest acknowledged heartbeat has arrived. */
  confirmedAt: number;
  /** For how long the present leader has served since the process has ended. */
  deadMs: number;
  wasInterrupted: boolean;
}

/** T3 and T4: a session lasts for its TTL after a heartbeat, and ends when one leader has served for a TTL without its process. */
export class SessionOracle {
  readonly #world: LimitWorld;
  readonly #rates: readonly number[];
  readonly #sessions = new Map<SessionId, Session>();
  #term = 0;

  constructor(world: LimitWorld) {
    const { cluster, time, conditions } = world;
    this.#world = world;
    this.#rates = Object.values(conditions.rates);
    const start = cluster.start.bind(cluster);
    cluster.start = (nodeId) => {
      const runtime = start(nodeId);
      new HeartbeatObserver(runtime, {
        received: ({ session, counter }) => {
          const arrivals = this.#sessions.get(session)?.arrivals;
          if (arrivals?.has(counter) === false) arrivals.set(counter, time.now);
        },
        acknowledged: ({ session, counter }) => {
          const known = this.#sessions.get(session);
          if (known !== undefined) known.confirmedAt = Math.max(known.confirmedAt, known.arrivals.get(counter) ?? 0);
        },
      });
      return runtime;
    };
  }

  opened(id: SessionId, label: string): void {
    if (this.#sessions.has(id)) return;
    const confirmedAt = this.#world.time.now;
    this.#sessions.set(id, { label, arrivals: new Map(), confirmedAt, deadMs: 0, wasInterrupted: false });
  }

  ended(id: SessionId, hasExpired: boolean): void {
    const { time, conditions, journal } = this.#world;
    const session = this.#sessions.get(id);
    this.#sessions.delete(id);
    if (session === undefined || !hasExpired) return;
    const earlyMs = session.confirmedAt + conditions.ttlMs / Math.max(...this.#rates) - time.now;
    if (earlyMs > 0.001) journal.violate('T3', `the session of ${session.label} expires ${earlyMs} ms early`);
    this.#world.count('session ends', session.label);
    if (session.wasInterrupted) this.#world.count('session ends after a pause or stall');
  }

  pass({ ms, leader }: Sample): void {
    const { conditions, journal } = this.#world;
    for (const session of this.#sessions.values()) {
      if (!this.#world.hasEnded(session.label)) continue;
      if (leader === undefined) session.wasInterrupted = true;
      else if (leader.term === this.#term) session.deadMs += ms;
      else [session.deadMs, session.wasInterrupted] = [0, false];
      if (session.deadMs <= conditions.ttlMs / Math.min(...this.#rates) + endingMs) continue;
      journal.violate(
        'T4',
        `the session of ${session.label} has outlived it for ${session.deadMs} ms under one leader`,
      );
    }
    this.#term = leader?.term ?? this.#term;
  }
}
