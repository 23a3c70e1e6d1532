/** A hold as its caller sees it. */
export interface Holder {
  readonly name: string;
  readonly token: number;
  /** How much of the lock it takes: 1 if it is exclusive, and 0.5 for two of four permits. */
  readonly share: number;
  /** False while its caller would not act on it, such as after a release, a loss or the death of its process. */
  isReliedOn(): boolean;
}

/**
 * The check for two holders in simulations: callers never rely on more than the whole of a lock. O1 and the test of
 * linearizability have their own, so that one mistake cannot blind all of them.
 */
export class Holders<Each extends Holder = Holder> {
  readonly #byName = new Map<string, Set<Each>>();

  /**
   * A caller has just got this hold. Returns a description if the lock now has too many holders. `excludes` selects the
   * others that count.
   */
  add(holder: Each, excludes: (other: Each) => boolean = () => true): string | undefined {
    const { name } = holder;
    const all = this.#byName.get(name) ?? new Set();
    this.#byName.set(name, all.add(holder));
    if (!holder.isReliedOn()) return undefined;
    const held = [...all].filter((each) => each === holder || (excludes(each) && each.isReliedOn()));
    if (held.reduce((sum, { share }) => sum + share, 0) <= 1) return undefined;
    return `${name} is held at once with the tokens ${held.map(({ token }) => token)}`;
  }

  /** Forgets the holds of a lock that have ended for good. It only saves time. */
  forget(name: string, hasEnded: (holder: Each) => boolean): void {
    const all = this.#byName.get(name);
    for (const holder of all ?? []) if (hasEnded(holder)) all?.delete(holder);
  }
}
