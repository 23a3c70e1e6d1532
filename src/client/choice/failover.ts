// Choices when the node in use does not serve at all, and at the end of every move.

import { type Decision, type MoveReason, move, probe, stay } from './decision.ts';
import { isStalled, type Measurements, type Served } from './measurements.ts';
import { isUnreadyDespiteLeader, type NodeView } from './node-view.ts';
import { failover } from './thresholds.ts';

/** A search has found a node, after the one in use was silent or not ready for `waitedMs`. */
export interface NodeFound {
  readonly kind: 'node-found';
  readonly waitedMs: number;
  /** The leader that the found node reports, and whether an answer of that node has been late recently. */
  readonly leader: string | undefined;
  readonly isSlow: boolean;
}

/** The target of a move has attached or refused the sessions, or the time for that is over. */
export interface Attachment {
  readonly kind: 'attachment';
  readonly reason: MoveReason;
  readonly outcome: 'open' | 'attached' | 'refused';
  readonly isOverdue: boolean;
}

/** The spare link is taken without a read: the failed node may have been the leader, and then none could succeed. */
export function onServingEnded({ spare }: Measurements): Decision {
  if (spare === undefined || spare.isAwaitingAnswer) return { action: 'search', why: 'no spare node answers' };
  // For a crowd, even a node that was sick is better than new connections.
  if (spare.trialsLeft > 0 && !spare.view.isCrowded) return { action: 'search', why: 'the spare node was sick' };
  return move({ kind: 'ended' }, 'nothing speaks against the spare node');
}

export function onLeaderOverdue(measured: Served, waitedMs: number): Decision {
  if (waitedMs < measured.thresholds.outageMs && isOutageShared(measured)) return probe('no node can have a leader');
  return { action: 'search', why: 'another node may have a leader' };
}

/**
 * The node in use is silent, the spare one has been late too, and a third still follows the first. If they have all stalled, the one in use
 * answers before the third can confirm a read. A move would only repeat the open requests, while the cluster has the most to do.
 */
export function mayAllHaveStalled({ serving, spare }: Measurements, third: NodeView): boolean {
  if (serving?.isSilent !== true || spare?.isSlow !== true) return false;
  return third.leader === serving.view.nodeId && third.leader !== third.nodeId;
}

/** The client moves in any case. But after an election or a stall of all nodes, the target has only recovered first. */
export function onNodeFound({ serving, spare }: Served, found: NodeFound): Decision {
  const { leader } = serving.view;
  const wasStallShared = (spare ?? found).isSlow && leader === (found.leader ?? leader);
  if (leader === undefined || wasStallShared) return move({ kind: 'outage' }, 'all nodes may have been out');
  const measured = { waitedMs: Math.round(found.waitedMs) };
  return move({ kind: 'sick', isReady: serving.canServe, measured }, 'only this node was out');
}

export function onAttachment(measured: Served, { reason, outcome, isOverdue }: Attachment): Decision {
  if (outcome === 'refused' && reason.kind === 'sick' && isBrieflyUnready(measured)) {
    return stay('the node in use may recover');
  }
  if (mustLeave(measured, reason)) {
    // Leaving ends a refused session. If all nodes were stalled, the one in use is about to recover.
    if (outcome === 'refused' && !isOverdue) return { action: 'wait', why: 'the node in use may recover' };
    return move(reason, 'the sessions are in danger');
  }
  if (outcome !== 'attached') return stay('the target has not attached all sessions');
  if (measured.wouldFailCall && reason.kind !== 'redirected') return stay('a move would fail a call');
  return move(reason, 'the target has attached all sessions');
}

/** Whether the node is left even if that fails a call or ends a session. */
function mustLeave(measured: Served, { kind }: MoveReason): boolean {
  if (kind === 'placement' || kind === 'low-disk') return false;
  const { isSilent, canServe } = measured.serving;
  return isStalled(measured) || (kind !== 'redirected' && (isSilent || !canServe));
}

/** Whether the only fault of the node is that it has just ceased to be ready, as when one write stalls. */
function isBrieflyUnready(measured: Served): boolean {
  const { view, viewAgeMs, isSilent } = measured.serving;
  return isUnreadyDespiteLeader(view) && viewAgeMs < failover.leaderWaitMs && !isSilent && !isStalled(measured);
}

/** Whether both nodes say that they are not ready, and every majority includes one of them. */
function isOutageShared({ serving, spare }: Served): boolean {
  if (spare === undefined || [serving, spare].some(({ view, isSilent }) => view.isReady || isSilent)) return false;
  const voters = serving.view.members.filter(({ id }) => !spare.nonVoters.includes(id));
  const others = voters.filter(({ id }) => id !== serving.view.nodeId && id !== spare.view.nodeId);
  return others.length <= voters.length / 2;
}
