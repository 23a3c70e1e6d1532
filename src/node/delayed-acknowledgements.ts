import type { LogIndex } from '../../raft/index.ts';
import type { SessionId } from '../commands/index.ts';
import type { SessionHeartbeat } from '../gateway/index.ts';
import type { ReadBarriers } from './read-barriers.ts';

export interface ForwardedHeartbeat extends SessionHeartbeat {
  /** The acknowledgement counts once this index is applied. Usually 0. */
  readonly revokedUntil: LogIndex;
}

/**
 * A holder learns of a revocation from this node's table. An acknowledgement that overtook it would extend a hold that is
 * over, for as long as this node gets no entries. So it waits for the entry.
 */
export class DelayedAcknowledgements {
  readonly #reads: Pick<ReadBarriers, 'whenApplied'>;
  readonly #pass: (beat: SessionHeartbeat) => void;
  /** At most one per session. */
  readonly #waiting = new Map<SessionId, ForwardedHeartbeat>();

  constructor(reads: Pick<ReadBarriers, 'whenApplied'>, pass: (beat: SessionHeartbeat) => void) {
    this.#reads = reads;
    this.#pass = pass;
  }

  receive(beat: ForwardedHeartbeat): void {
    const { session, revokedUntil } = beat;
    if (revokedUntil === 0) return this.#pass(beat);
    const waiting = this.#waiting.get(session);
    // One for a later index is dropped. If it replaced the other, none might ever pass while revocations continue.
    if (waiting === undefined || revokedUntil <= waiting.revokedUntil) this.#waiting.set(session, beat);
    if (waiting !== undefined) return;
    this.#reads.whenApplied(revokedUntil, () => {
      const newest = this.#waiting.get(session) ?? beat;
      this.#waiting.delete(session);
      this.#pass(newest);
    });
  }
}
