import type { CoreStatus, MemberId } from '../../../raft/index.ts';
import type { AdminOutcome, LeadQuestion } from '../../gateway/index.ts';
import type { RuntimeOptions } from '../options.ts';
import { isDiskLow } from '../status/disk-watch.ts';

/** What decides whether this node would be a useful leader. */
export interface OwnCondition {
  readonly options: RuntimeOptions;
  readonly status: CoreStatus;
  readonly isConnected: (member: MemberId) => boolean;
  /** Milliseconds since the start of the current write to the log. */
  readonly writeMs: number;
  /** As a leader, it would let sessions wait: see `ReturnWait`. */
  readonly hasJustReturned: boolean;
}

/** Answers a leader that looks for a successor. A refusal says why. */
export function answerToLeadQuestion({ mayAvoid }: LeadQuestion, condition: OwnCondition): AdminOutcome {
  const { nodeId, avoidsLeadership } = condition.options;
  const isUnwilling = avoidsLeadership === true && !mayAvoid;
  const reason = isUnwilling ? 'has the option avoidLeadership (--avoid-leadership)' : obstacleIn(condition);
  return reason === undefined
    ? { ok: true }
    : { ok: false, failure: { code: 'NOT_READY', text: `${nodeId} ${reason}` } };
}

function obstacleIn({ options, status, isConnected, writeMs, hasJustReturned }: OwnCondition): string | undefined {
  const { voters } = status.configuration;
  const reached = voters.filter(({ id }) => id === status.self || isConnected(id));
  if (2 * reached.length <= voters.length) return 'is not connected to a majority of the voters';
  if (isDiskLow(options)) return 'has too little disk space';
  if (writeMs > options.timings.diskStallTimeoutMs / 2) return 'waits for its disk';
  return hasJustReturned ? 'has just started, and would open no session for some seconds' : undefined;
}
