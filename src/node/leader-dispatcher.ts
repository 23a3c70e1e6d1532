import type { CoreStatus } from '../../raft/index.ts';
import type { SessionHeartbeat } from '../gateway/index.ts';
import type { Forwarder } from './forwarder.ts';
import type { LeaderServices } from './leader-services.ts';
import type { PendingRequests } from './pending-requests.ts';

/** Passes the requests and heartbeats of this node's sessions to the leader, which may be this node. */
export class LeaderDispatcher {
  readonly #pendingRequests: PendingRequests;
  readonly #leadership: LeaderServices;
  readonly #forward: Forwarder;
  #beats: SessionHeartbeat[] = [];

  constructor(pendingRequests: PendingRequests, leadership: LeaderServices, forward: Forwarder) {
    this.#pendingRequests = pendingRequests;
    this.#leadership = leadership;
    this.#forward = forward;
  }

  /** Sends a heartbeat in the next turn. It is dropped if no leader is known then. */
  beat(beat: SessionHeartbeat): void {
    this.#beats.push(beat);
  }

  /** Tells the sessions of this node which of their heartbeats were acknowledged. */
  acknowledged(beats: readonly SessionHeartbeat[]): void {
    for (const { session, counter } of beats) this.#pendingRequests.listenerOf(session)?.beatAcknowledged(counter);
  }

  /** Call it once per turn. Requests that find no leader are repeated by `PendingRequests`. */
  dispatch({ role, leader }: Pick<CoreStatus, 'role' | 'leader'>): void {
    const outbox = this.#pendingRequests.takeOutbox();
    const beats = this.#beats;
    this.#beats = [];
    if (role === 'leader') {
      const commands = outbox.map(({ command }) => command);
      if (outbox.length > 0)
        this.#leadership.take(commands, (receipt) => this.#pendingRequests.receipt(outbox, receipt));
      if (beats.length > 0) this.#leadership.beat(beats, (acked) => this.acknowledged(acked));
    } else if (leader !== undefined) {
      if (outbox.length > 0) this.#forward.sendCommands(leader, outbox);
      if (beats.length > 0) this.#forward.sendBeats(leader, beats);
    }
  }
}
