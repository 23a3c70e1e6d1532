import type { Sequence, SessionId } from '../commands/index.ts';
import type { Query } from './gateway.ts';

/** No request has this sequence number, so in a `position` query it stands for the session itself. */
export const wholeSession: Sequence = 0;

/**
 * Asks whether the cluster still has a session. The answer is true if it has, and null if not. It is a `position` query, because
 * nodes accept that from every client.
 */
export const sessionQuery = (session: SessionId): Query => ({
  kind: 'position',
  session,
  sequence: wholeSession,
  consistency: 'linearizable',
});
