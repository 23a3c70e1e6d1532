import type { MemberId } from '../../../raft/index.ts';
import type { Command, SessionId, TableEvent } from '../../commands/index.ts';
import type { PendingRequests } from './pending-requests.ts';

/**
 * Finds out which followers have a session that waits for the entries of a turn. A session is expected at the node that
 * forwarded its last request. If that is wrong, its answer is only late by the delay of commit notices.
 */
export class WaitingFollowers {
  readonly #requests: Pick<PendingRequests, 'listenerOf'>;
  readonly #exists: (session: SessionId) => boolean;
  readonly #forwardedBy = new Map<SessionId, MemberId>();
  #waiting: MemberId[] | 'all' = [];

  /** `exists`: whether the table has a session. Only then does an event tell of its end. */
  constructor(requests: Pick<PendingRequests, 'listenerOf'>, exists: (session: SessionId) => boolean) {
    this.#requests = requests;
    this.#exists = exists;
  }

  forwarded(from: MemberId, commands: readonly Command[]): void {
    for (const command of commands) {
      if (!('sequence' in command) || this.#forwardedBy.get(command.session) === from) continue;
      if (this.#exists(command.session)) this.#forwardedBy.set(command.session, from);
    }
  }

  onEvent(event: TableEvent): void {
    if (event.kind === 'answered') return this.#answered(event.session);
    if (event.kind === 'session-ended') this.#forwardedBy.delete(event.session);
    // Grants and releases come with an answer. Other events are rare, so it does not pay to find out whom they concern.
    if (event.kind !== 'granted' && event.kind !== 'released') this.#waiting = 'all';
  }

  /** The members that wait for the entries that were applied since the last call. */
  take(): readonly MemberId[] | 'all' {
    const waiting = this.#waiting;
    this.#waiting = [];
    return waiting;
  }

  /** The leader has changed, so sessions may move without this node noticing it. */
  forget(): void {
    this.#forwardedBy.clear();
  }

  #answered(session: SessionId): void {
    if (this.#waiting === 'all' || this.#requests.listenerOf(session) !== undefined) return;
    const member = this.#forwardedBy.get(session);
    if (member === undefined) this.#waiting = 'all';
    else if (!this.#waiting.includes(member)) this.#waiting.push(member);
  }
}
