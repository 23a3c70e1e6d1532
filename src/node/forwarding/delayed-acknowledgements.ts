import type { LogIndex } from '../../../raft/index.ts';
import type { SessionId } from '../../commands/index.ts';
import type { SessionHeartbeat } from '../../gateway/index.ts';
import type { ReadBarriers } from '../requests/read-barriers.ts';

export interface ForwardedHeartbeat extends SessionHeartbeat {
  /** The acknowledgement counts once this index is applied. Usually 0. */
  readonly revokedUntil: LogIndex;
}

/** If only the newest acknowledgement were kept, none might ever pass while revocations continue. */
interface Waiting {
  /** The newest one for the index that is awaited. */
  first: ForwardedHeartbeat;
  /** The newest one for a higher index. */
  later: ForwardedHeartbeat | undefined;
}

/**
 * A holder learns of a revocation from this node's table. An acknowledgement that overtook it would extend a hold that is
 * over, for as long as this node gets no entries. So it waits for the entry.
 */
export class DelayedAcknowledgements {
  readonly #reads: Pick<ReadBarriers, 'whenApplied'>;
  readonly #pass: (beat: SessionHeartbeat) => void;
  readonly #waiting = new Map<SessionId, Waiting>();

  constructor(reads: Pick<ReadBarriers, 'whenApplied'>, pass: (beat: SessionHeartbeat) => void) {
    this.#reads = reads;
    this.#pass = pass;
  }

  receive(beat: ForwardedHeartbeat): void {
    const { session, revokedUntil } = beat;
    if (revokedUntil === 0) return this.#pass(beat);
    const waiting = this.#waiting.get(session);
    if (waiting !== undefined) {
      if (revokedUntil <= waiting.first.revokedUntil) waiting.first = beat;
      else waiting.later = beat;
      return;
    }
    const added: Waiting = { first: beat, later: undefined };
    this.#waiting.set(session, added);
    this.#reads.whenApplied(revokedUntil, () => {
      this.#waiting.delete(session);
      this.#pass(added.first);
      if (added.later !== undefined) this.receive(added.later);
    });
  }
}
