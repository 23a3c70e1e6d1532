import type { LogIndex } from '../../../raft/index.ts';
import type { SessionId, TableEvent } from '../../../src/commands/index.ts';
import type { SessionHeartbeat } from '../../../src/gateway/index.ts';
import type { InvariantChecker } from '../invariant-checker.ts';

/** An entry that has ended a session or revoked one of its holds. */
interface Revocation {
  readonly index: LogIndex;
  readonly endsSession: boolean;
}

/** The node that acknowledges a heartbeat, and the last entry that it has executed. */
export interface AcknowledgingNode {
  readonly nodeId: string;
  readonly appliedIndex: LogIndex;
}

/**
 * O13: if any node has executed the end of a session before a heartbeat of it reaches the cluster, no node
 * acknowledges that heartbeat. After the revocation of a hold, only nodes do that have executed the revocation.
 *
 * Earlier heartbeats are not restricted: their round may be answered before a new leader executes a revocation.
 */
export class HeartbeatChecker {
  /** The tokens of the holds whose revocation any node has executed. */
  readonly revokedTokens = new Set<number>();
  readonly #checker: InvariantChecker;
  /** The latest revocation that any node has executed, by session. */
  readonly #revocations = new Map<SessionId, Revocation>();
  /** The latest revocation before each heartbeat that has one. */
  readonly #preceding = new Map<string, Revocation>();

  /** A client repeats a heartbeat at its next node, and it counts from the first time. */
  readonly #received = new Set<string>();

  constructor(checker: InvariantChecker) {
    this.#checker = checker;
  }

  /** A new cluster has its own log and session ids. */
  newCluster(): void {
    this.revokedTokens.clear();
    this.#revocations.clear();
    this.#preceding.clear();
    this.#received.clear();
  }

  /** An entry was executed for the first time, with these events. */
  executed(index: LogIndex, events: readonly TableEvent[]): void {
    for (const event of events) {
      // The holds of a session are lost before it ends, so its end is recorded last.
      const endsSession = event.kind === 'session-ended' && event.end !== 'unknown';
      if (endsSession || event.kind === 'lost') this.#revocations.set(event.session, { index, endsSession });
      if (event.kind === 'lost' && event.by !== undefined) this.revokedTokens.add(event.token);
    }
  }

  /** The heartbeat has reached the node to which its session is attached. */
  received(beat: SessionHeartbeat): void {
    if (this.#received.has(keyOf(beat))) return;
    this.#received.add(keyOf(beat));
    const revocation = this.#revocations.get(beat.session);
    if (revocation === undefined) return;
    this.#checker.count('heartbeats after revocations');
    this.#preceding.set(keyOf(beat), revocation);
  }

  acknowledged(beat: SessionHeartbeat, { nodeId, appliedIndex }: AcknowledgingNode): void {
    const revocation = this.#preceding.get(keyOf(beat));
    if (revocation === undefined) return;
    const { index, endsSession } = revocation;
    this.#checker.assert(!endsSession && appliedIndex >= index, 'O13', () => {
      const what = `heartbeat ${beat.counter} of session ${beat.session}`;
      const effect = endsSession ? 'ended the session' : 'revoked one of its holds';
      return `${nodeId} acknowledges ${what} at index ${appliedIndex}, although entry ${index} had ${effect} before`;
    });
  }
}

/** Identifies a heartbeat within one cluster. */
const keyOf = ({ session, counter }: SessionHeartbeat): string => `${session}/${counter}`;
