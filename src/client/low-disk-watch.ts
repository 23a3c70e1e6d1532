import type { Clock } from '../platform/index.ts';
import type { NodeView } from './choice/node-view.ts';
import { failover } from './choice/thresholds.ts';

/** Knows for how long a client has found only nodes with too little disk space. */
export class LowDiskWatch {
  readonly #clock: Clock;
  /** The node id of each candidate that had too little disk space, before the first node served. */
  readonly #lowDisks: string[] = [];
  #since: number | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Ask only while the node in use has too little disk space. */
  get lowMs(): number {
    return this.#clock.now() - (this.#since ?? 0);
  }

  /** The node in use has sent this view. */
  servedBy(view: NodeView): void {
    if (view.isDiskLow) this.#since ??= this.#clock.now();
    else this.#since = undefined;
  }

  /** Whether a new client should look for another node than this one. */
  passesOver(view: NodeView, isBehindBalancer: boolean): boolean {
    if (!view.isDiskLow || view.members.length < 2) return false;
    this.#lowDisks.push(view.nodeId);
    if (this.#lowDisks.length <= failover.lowDisksMax) return true;
    // A balancer may have chosen the same node each time.
    const isMajority = new Set(this.#lowDisks).size > view.members.length / 2;
    if (isMajority || !isBehindBalancer) this.#since = Number.NEGATIVE_INFINITY;
    return false;
  }
}
