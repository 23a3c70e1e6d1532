/**
 * The locks that this process has lost or stopped waiting for, while the cluster does not know that yet. Until it does,
 * two of its refusals can be wrong:
 *
 *   - An owner loses its lock and asks for it again. The cluster still sees the old hold, and answers `deadlock`.
 *   - A sticky acquire fails with its session, and the caller tries to attach it. The cluster answers `not-held`, and
 *     then grants the old request.
 */
export class UnreportedLosses {
  /** By the grant or session that has left them. */
  readonly #names = new Map<object, ReadonlySet<string>>();
  #removals = 0;

  /** Changes whenever the cluster has learnt of some. An answer to a request that was sent before may still have seen them. */
  get removals(): number {
    return this.#removals;
  }

  add(source: object, names: Iterable<string>): void {
    this.#names.set(source, new Set(names));
  }

  remove(source: object): void {
    if (this.#names.delete(source)) this.#removals += 1;
  }

  has(name: string): boolean {
    for (const names of this.#names.values()) if (names.has(name)) return true;
    return false;
  }
}
