import type { LockEntry } from './records.ts';

/** The holds and waiters of one owner. */
export interface OwnerUsage {
  readonly holds: Set<LockEntry>;
  /** In order of arrival. */
  readonly waits: Set<LockEntry>;
}

/** The owners that have holds or waiters. Kept as an index, so that a lookup needs no search through the locks. */
export class OwnerIndex {
  readonly #rows = new Map<string, OwnerUsage>();

  get(owner: string): OwnerUsage | undefined {
    return this.#rows.get(owner);
  }

  /** Adds a lock entry with an owner. It counts as a hold if it has a token, otherwise as a waiter. */
  add(owner: string, entry: LockEntry): void {
    const row = this.#rows.get(owner) ?? { holds: new Set(), waits: new Set() };
    this.#rows.set(owner, row);
    if (entry.token > 0) row.holds.add(entry);
    else row.waits.add(entry);
  }

  /** Removes a lock entry. Must be called before its token changes. */
  remove(owner: string, entry: LockEntry): void {
    const row = this.#rows.get(owner);
    if (row === undefined) return;
    if (entry.token > 0) row.holds.delete(entry);
    else row.waits.delete(entry);
    if (row.holds.size === 0 && row.waits.size === 0) this.#rows.delete(owner);
  }
}
