import type { LockHandle } from '../../../src/index.ts';
import type { NodeClock } from '../../../src/testing/index.ts';
import { type Holder, Holders } from '../holders.ts';
import type { World } from '../world/world.ts';

/** The exceptions of the guarantees that a layer can reach. */
export interface Exceptions {
  /** Whether these two clusters need not exclude each other. */
  readonly areUnrelated?: (one: string, other: string) => boolean;
  /** Whether an operator has ended this hold or its session. */
  readonly wasForced?: (token: number) => boolean;
}

/** A partition has no `remaining`. */
export type Handle = Pick<LockHandle, 'name' | 'fencingToken' | 'isHeld'> & Partial<Pick<LockHandle, 'remaining'>>;

export interface Holding {
  readonly client: { readonly clock: Pick<NodeClock, 'isAsleep' | 'frozenSince'> };
  readonly handle: Handle;
  /** How much of the lock it takes: 1 if it is exclusive, and 0.5 for two of four permits. */
  readonly share: number;
  readonly clusterId: string;
  /** By the clock of its client. */
  readonly askedAt: number;
}

/** E2: holders never rely on more than the whole of a lock, and its tokens rise, in whichever cluster. */
export class HoldOracle {
  readonly #world: Pick<World, 'journal' | 'ttlMs'>;
  readonly #exceptions: Exceptions;
  /** By name: all holds so far. */
  readonly #holdings = new Map<string, readonly Holding[]>();
  readonly #holders = new Holders<Holder & Holding>();

  constructor(world: Pick<World, 'journal' | 'ttlMs'>, exceptions: Exceptions) {
    this.#world = world;
    this.#exceptions = exceptions;
  }

  /** A caller has just got this hold. */
  add(holding: Holding): void {
    const { name, fencingToken: token } = holding.handle;
    const former = this.#holdings.get(name) ?? [];
    this.#holdings.set(name, [...former, holding]);
    const { journal } = this.#world;
    const isRelated = ({ clusterId }: Holding): boolean =>
      !this.#exceptions.areUnrelated?.(clusterId, holding.clusterId);
    const conflict = this.#holders.add(
      { ...holding, name, token, isReliedOn: () => this.isReliedOn(holding) },
      isRelated,
    );
    if (conflict !== undefined) journal.violate('E2', conflict);
    if (!this.isReliedOn(holding)) return;
    const related = former.filter(isRelated);
    const newer = related.find(({ share, handle }) => share + holding.share > 1 && handle.fencingToken >= token);
    if (newer !== undefined) journal.violate('E2', `${name} has the token ${token} after ${newer.handle.fencingToken}`);
  }

  isReliedOn({ handle, client: { clock }, askedAt }: Holding): boolean {
    return (
      !clock.isAsleep &&
      handle.isHeld &&
      // No clock shows the time for which a machine was stopped with all of them (G8).
      (handle.remaining?.() ?? 1) > clock.frozenSince(askedAt - this.#world.ttlMs) &&
      this.#exceptions.wasForced?.(handle.fencingToken) !== true
    );
  }
}
