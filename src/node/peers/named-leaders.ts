import { BoundedMap } from '../../platform/index.ts';
import type { NamedLeader } from '../../transport/index.ts';

/** The most leaders that are remembered. The one named longest ago is dropped first. */
const leadersMax = 8;

/**
 * The leaders that members have named to this node when it asked to join. Only the leader admits nodes, and only those
 * that have asked it. Former leaders are kept, because they name the next one if the listed members stop.
 */
export class NamedLeaders {
  readonly #addresses = new BoundedMap<string, string>(leadersMax);

  get nodeIds(): readonly string[] {
    return [...this.#addresses.keys()];
  }

  addressOf(nodeId: string): string | undefined {
    return this.#addresses.get(nodeId);
  }

  /** Returns true if that is new. */
  add({ nodeId, address }: NamedLeader): boolean {
    const isNew = this.#addresses.get(nodeId) !== address;
    this.#addresses.set(nodeId, address);
    return isNew;
  }
}
