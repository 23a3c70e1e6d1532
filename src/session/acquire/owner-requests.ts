import { ChurnMap } from '../../commands/index.ts';
import { keyOf } from '../owner-holds.ts';
import { type AcquireRequest, namesOf } from '../requests/acquire-request.ts';

/** The requests of a session that may give an owner a lock, from their sending until their callers have the result. */
export class OwnerRequests {
  readonly #counts = new ChurnMap<string, number>();

  count(request: AcquireRequest, change: 1 | -1): void {
    const owner = request.kind === 'acquire-all' ? request.owner : undefined;
    if (owner === undefined && request.kind !== 'take-over') return;
    for (const name of namesOf(request)) {
      const key = keyOf(name, owner);
      const count = (this.#counts.get(key) ?? 0) + change;
      if (count === 0) this.#counts.delete(key);
      else this.#counts.set(key, count);
    }
  }

  has(owner: string, name: string): boolean {
    return this.#counts.has(keyOf(name, owner)) || this.#counts.has(keyOf(name, undefined));
  }
}
