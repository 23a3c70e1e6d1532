import { sharedPartOf } from '../commands/index.ts';
import type { Session } from './records.ts';

/** Groups the sessions of each node or client, and keeps their `oldestId` up to date. Only views depend on it. */
export class SiblingSessions {
  readonly #groups = new Map<string, readonly Session[]>();

  add(session: Session): void {
    this.#change(session, (group) => [...group, session]);
  }

  delete(session: Session): void {
    this.#change(session, (group) => group.filter((each) => each !== session));
  }

  #change({ nonce }: Session, changed: (group: readonly Session[]) => readonly Session[]): void {
    const key = sharedPartOf(nonce);
    const group = changed(this.#groups.get(key) ?? []);
    if (group.length === 0) this.#groups.delete(key);
    else this.#groups.set(key, group);
    const oldestId = group.reduce((least, { id }) => Math.min(least, id), Number.POSITIVE_INFINITY);
    for (const each of group) each.oldestId = oldestId;
  }
}
