import type { LockRecord } from './records.ts';

/** The holds and waiters of one owner. */
export interface OwnerUsage {
  readonly holds: Set<LockRecord>;
  /** In order of arrival. */
  readonly waits: Set<LockRecord>;
}

/** The owners that have holds or waiters. Kept as an index, so that a lookup needs no search through the locks. */
export class OwnerIndex {
  readonly #rows = new Map<string, OwnerUsage>();

  get(owner: string): OwnerUsage | undefined {
    return this.#rows.get(owner);
  }

  /** The waiter of an owner that holds and awaits nothing else. */
  onlyWaiterOf(owner: string): LockRecord | undefined {
    const row = this.#rows.get(owner);
    return row?.holds.size === 0 && row.waits.size === 1 ? row.waits.values().next().value : undefined;
  }

  /** Adds a lock record with an owner. It counts as a hold if it has a token, otherwise as a waiter. */
  add(owner: string, record: LockRecord): void {
    const row = this.#rows.getOrInsertComputed(owner, () => ({ holds: new Set(), waits: new Set() }));
    if (record.token > 0) row.holds.add(record);
    else row.waits.add(record);
    if (row.waits.size > 2 && record.token === 0) record.lock.noteTies(record, 'waits');
    else noteTiesOfFew(row);
  }

  /** Removes a lock record. Must be called before its token changes. */
  remove(owner: string, record: LockRecord): void {
    const row = this.#rows.get(owner);
    if (row === undefined) return;
    if (record.token > 0) row.holds.delete(record);
    else row.waits.delete(record);
    if (row.holds.size === 0 && row.waits.size === 0) this.#rows.delete(owner);
    else noteTiesOfFew(row);
  }
}

/** One record more or less changes the ties of an owner's other waiters only if it has at most two. */
function noteTiesOfFew({ holds, waits }: OwnerUsage): void {
  if (waits.size === 0 || waits.size > 2) return;
  const ties = waits.size > 1 ? 'waits' : holds.size > 0 ? 'holds' : 'none';
  for (const waiter of waits) waiter.lock.noteTies(waiter, ties);
}
