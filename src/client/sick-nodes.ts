import { BoundedMap, backoffMs, type Clock } from '../platform/index.ts';
import { rememberedMax, sickNode } from './choice/thresholds.ts';

interface Sickness {
  readonly avoidedUntil: number;
  readonly relapses: number;
  trialsLeft: number;
}

/** The nodes that have served this client badly, by node id. It moves to them only if its own node is worse. */
export class SickNodes {
  readonly #clock: Clock;
  readonly #sicknesses = new BoundedMap<string, Sickness>(rememberedMax);
  readonly #endedAt = new BoundedMap<string, number>(rememberedMax);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(nodeId: string): void {
    if (this.isAvoided(nodeId)) return;
    const now = this.#clock.now();
    const { avoidance, trials } = sickNode;
    const former = this.#sicknesses.get(nodeId);
    const isRelapse = former !== undefined && now - former.avoidedUntil < avoidance.maxMs;
    const relapses = isRelapse ? former.relapses + 1 : 0;
    this.#sicknesses.set(nodeId, { avoidedUntil: now + backoffMs(avoidance, relapses), relapses, trialsLeft: trials });
  }

  /** A link to this node has ended, and not by the client's choice. Proxies also end spare links for being idle. */
  linkEnded(nodeId: string, wasInUse: boolean): void {
    const now = this.#clock.now();
    const isRepeated = now - (this.#endedAt.get(nodeId) ?? Number.NEGATIVE_INFINITY) < sickNode.crashLoopMs;
    if (isRepeated || this.has(nodeId)) this.add(nodeId);
    if (wasInUse) this.#endedAt.set(nodeId, now);
  }

  /** The node has been as quick as the one that serves, or has served well itself. */
  passedTrial(nodeId: string): void {
    const sickness = this.#sicknesses.get(nodeId);
    if (sickness !== undefined && sickness.trialsLeft > 0 && !this.isAvoided(nodeId)) sickness.trialsLeft -= 1;
  }

  /** Whether the node has yet to prove that it has recovered. */
  has(nodeId: string): boolean {
    return this.trialsLeft(nodeId) > 0;
  }

  trialsLeft(nodeId: string): number {
    return this.#sicknesses.get(nodeId)?.trialsLeft ?? 0;
  }

  /** Whether it is too early to try the node again. */
  isAvoided(nodeId: string): boolean {
    return this.#clock.now() < (this.#sicknesses.get(nodeId)?.avoidedUntil ?? Number.NEGATIVE_INFINITY);
  }
}
