import { type Emit, type MarkSessions, type Presence, type SessionRequest, withoutGuard } from '../commands/index.ts';
import { presenceOf } from './absence.ts';
import type { Grants } from './grants.ts';
import type { Lock } from './records.ts';
import type { TableState } from './state.ts';

/** Marks sessions as disconnected or absent, and grants what a change of presence allows. */
export class SessionMarks {
  readonly #state: TableState;
  readonly #grants: Grants;

  constructor(state: TableState, grants: Grants) {
    this.#state = state;
    this.#grants = grants;
  }

  /** Changes all sessions before it grants anything, so that those which return together keep their order. */
  apply({ kind, sessions: ids }: MarkSessions, emit: Emit): void {
    const { sessions, marked, changes } = this.#state;
    const affected = new Set<Lock>();
    for (const id of ids) {
      const session = sessions.get(id);
      const presence = session && transitions[kind][session.presence];
      if (session === undefined || presence === undefined) continue;
      session.presence = presence;
      if (presence === 'present') marked.delete(id);
      else marked.add(id);
      changes.sessions.put(session);
      if (presence === 'disconnected') continue;
      for (const waiter of session.waiters.values()) {
        if (presence === 'present') waiter.lock.reconsider(waiter);
        affected.add(waiter.lock);
      }
    }
    this.#grants.next([...affected], emit);
  }

  /**
   * If an owner's only waiter is in a marked session, a second request of that owner makes it an ordinary waiter again.
   * Call it after the answer to the request is stored, because the grants that follow can include that request.
   */
  afterRequest(command: SessionRequest, emit: Emit): void {
    const { marked, owners } = this.#state;
    if (marked.size === 0) return;
    const request = withoutGuard(command);
    if (request.kind !== 'acquire-all' || request.owner === undefined) return;
    const [oldest] = owners.get(request.owner)?.waits ?? [];
    if (oldest === undefined || presenceOf(oldest, owners) === oldest.session.presence) return;
    oldest.lock.reconsider(oldest);
    this.#grants.nextOf(oldest.lock, emit);
  }
}

/** The presence after each command, by the presence before it. Other sessions stay as they are. */
const transitions: Readonly<Record<MarkSessions['kind'], Partial<Record<Presence, Presence>>>> = {
  disconnected: { present: 'disconnected' },
  absent: { present: 'absent', disconnected: 'absent' },
  returned: { disconnected: 'present', absent: 'present' },
};
