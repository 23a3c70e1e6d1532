import { type SessionId, sharedPartOf } from '../commands/index.ts';
import type { Session } from './records.ts';

/**
 * Gives the overlapping sessions of one node or client the same `firstId`, which stays when that first session ends. Only
 * views depend on it, and it is not stored: a table that is loaded from rows begins with a session that still exists.
 */
export class SiblingSessions {
  readonly #groups = new Map<string, { readonly firstId: SessionId; size: number }>();

  add(session: Session): void {
    const key = sharedPartOf(session.nonce);
    const group = this.#groups.getOrInsertComputed(key, () => ({ firstId: session.id, size: 0 }));
    group.size += 1;
    session.firstId = group.firstId;
  }

  delete(session: Session): void {
    const key = sharedPartOf(session.nonce);
    const group = this.#groups.get(key);
    if (group !== undefined && group.size > 1) group.size -= 1;
    else this.#groups.delete(key);
  }
}
