import { claimMs } from '../health/thresholds.ts';

/**
 * Tracks the members of an existing cluster that have connected to this blank node. Such a claim shows that this node
 * was a member and has lost its disk, so it must not found a new cluster.
 */
export class Claims {
  readonly #claimants = new Map<string, number>();
  readonly #now: (() => number) | undefined;
  readonly #createdAt: number;

  /** With `now`, claims expire unless repeated, and a founder waits for the first ones. Otherwise they never expire. */
  constructor(now: (() => number) | undefined) {
    this.#now = now;
    this.#createdAt = now?.() ?? 0;
  }

  add(nodeId: string): void {
    this.#claimants.set(nodeId, this.#now?.() ?? 0);
  }

  /** The node ids of the claimants. */
  get nodeIds(): readonly string[] {
    const now = this.#now?.() ?? 0;
    return [...this.#claimants].flatMap(([nodeId, at]) => (now - at < claimMs ? [nodeId] : []));
  }

  /** Whether this node may take part in founding a cluster. */
  get allowFounding(): boolean {
    const isEarly = this.#now !== undefined && this.#now() - this.#createdAt < claimMs;
    return !isEarly && this.nodeIds.length === 0;
  }
}
