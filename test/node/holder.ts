import type { LockLostError } from '../../src/errors.ts';
import type { Hold } from '../../src/session/holds/hold.ts';
import type { PendingCall } from '../../src/session/requests/reply-handler.ts';
import { SessionPool } from '../../src/session/session-pool.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';
import { acquireParams } from '../acquire-params.ts';

/** A session at a simulated node with one hold, and the events of the hold. */
export class Holder {
  readonly events: string[] = [];
  readonly pool: SessionPool;
  readonly #cluster: SimulatedCluster;
  #hold: Hold | undefined;

  constructor(cluster: SimulatedCluster, nodeId: string, ttlMs = 10_000) {
    this.#cluster = cluster;
    this.pool = new SessionPool({
      gateway: cluster.runtime(nodeId),
      clock: cluster.clock(nodeId),
      random: cluster.random,
      ttlMs,
      label: nodeId,
      isHome: true,
    });
  }

  /** Undefined until the lock is granted. */
  get hold(): Hold | undefined {
    return this.#hold;
  }

  get isHeld(): boolean {
    return this.#hold?.isHeld === true;
  }

  ask(name: string): PendingCall {
    return this.pool.acquire(acquireParams({ name, waits: true, limitMs: undefined }), (outcome) => {
      if (outcome.kind !== 'granted') return void this.events.push(outcome.kind);
      this.#hold = outcome.hold;
      outcome.hold.listen({
        jeopardy: () => this.events.push('jeopardy'),
        recovered: () => this.events.push('recovered'),
        lost: (error: LockLostError) => this.events.push(`lost:${error.reason}`),
      });
    });
  }

  /** Requests the lock, and waits until it is granted. */
  get(name: string): this {
    this.ask(name);
    this.#cluster.time.until(() => this.#hold !== undefined, 20_000, `${name} is granted`);
    return this;
  }
}
