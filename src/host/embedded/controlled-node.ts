import type { Failure, NodeStatus, NodeSummary } from '../../gateway/index.ts';
import type { NodeFigures } from '../../metrics/index.ts';
import type { StartOutcome } from '../../node/index.ts';
import type { CheckedNode } from './health.ts';

/** What a host needs to start its node, report on it, and stop it. */
export interface ControlledNode {
  /** Opens the store, and does not wait for a leader. */
  start(done: (outcome: StartOutcome) => void): void;
  /** Calls back when the node has caught up or ended; at once if it has already. */
  whenReady(done: (outcome: StartOutcome) => void): void;
  status(): NodeStatus;
  summary(): NodeSummary;
  figures(): NodeFigures;
  /** Why requests wait although a leader is known. */
  readonly blockage: Failure | undefined;
  /** For a node that knows no leader: whether no other node answers it either. */
  readonly isAlone: boolean;
  /** The node is about to stop, and must not become the leader. */
  retire(): void;
  /** Calls `done` after `deadlineMs` at the latest. */
  stop(limit: { readonly deadlineMs: number }, done: () => void): void;
}

/** What a process that joins by itself needs to decide whether it uses and keeps its node, and to answer health checks. */
export interface AutoJoinNode extends CheckedNode, Pick<ControlledNode, 'retire'> {
  readonly isReady: boolean;
  /** Whether no session was ever opened in its cluster. */
  readonly isUnused: boolean;
  /** The addresses of nodes of other clusters that it has met lately. */
  readonly otherClustersAt: readonly string[];
  /** True from the question for its original on, until that has ended without an answer. */
  readonly mayBeCopy: boolean;
  /** Why its cluster cannot have the founders of its options. */
  readonly refusalOfFounders: Failure | undefined;
}
