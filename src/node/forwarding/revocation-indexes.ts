import type { LogIndex } from '../../../raft/index.ts';
import type { SessionId, TableEvent } from '../../commands/index.ts';
import type { Applier, TableListener } from '../state/applier.ts';

/**
 * For each session, a log index after which none of its holds was revoked. The records of the table cannot tell that:
 * any release of the token removes one, even if the holder does not know of the revocation and has further reentries.
 *
 * A hold that has passed its `maxHold` has no `by`, and is no revocation: no node reports it to its holder, which has given
 * it up before by its own clock.
 */
export class RevocationIndexes implements TableListener {
  readonly #applier: Pick<Applier, 'head' | 'table'>;
  readonly #indexes = new Map<SessionId, LogIndex>();

  constructor(applier: Pick<Applier, 'head' | 'table'>) {
    this.#applier = applier;
    this.loaded();
  }

  /** Undefined if the session has nothing to learn. */
  of(session: SessionId): LogIndex | undefined {
    return this.#indexes.get(session);
  }

  /**
   * The table comes from a checkpoint or snapshot, which does not say when a hold was revoked. A session that has confirmed
   * all its revocations gets no index: it has nothing to learn, and would lose its other locks at a follower that lags.
   */
  loaded(): void {
    const { head, table } = this.#applier;
    this.#indexes.clear();
    for (const session of table.views.sessionIds()) {
      if (table.views.mayBeUnaware(session)) this.#indexes.set(session, head.position.index);
    }
  }

  onEvent(event: TableEvent): void {
    // The head is the entry before the one that is being executed.
    if (event.kind === 'lost' && event.by !== undefined)
      this.#indexes.set(event.session, this.#applier.head.position.index + 1);
    else if (event.kind === 'session-ended') this.#indexes.delete(event.session);
  }
}
