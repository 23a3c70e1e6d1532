import type { Clock, Logger } from '../platform/index.ts';
import type { Failure, FailureCode } from './failure.ts';
import type { Gateway } from './gateway.ts';

/** A member that stops for good. */
export interface Leaving {
  readonly nodeId: string;
  readonly gateway: Pick<Gateway, 'administer'>;
  /** Why the gateway cannot reach the cluster; undefined if it can. */
  readonly outage: () => Failure | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The pause before a request is repeated, in milliseconds. */
const againMs = 50;

/** The leader changes, or is busy with another change. */
const passing: ReadonlySet<FailureCode> = new Set(['CONNECTION', 'OVERLOADED', 'SHUTTING_DOWN']);

/**
 * Asks the leader to remove the member, and repeats that for up to `limitMs`. Calls `done` once. If the node may still be a
 * member then, that is logged with the reason.
 */
export function leaveCluster(leaving: Leaving, limitMs: number, done: (hasLeft: boolean) => void): void {
  const { nodeId, gateway, outage, clock, logger } = leaving;
  let reason = 'the cluster did not answer in time';
  let isOver = false;
  const end = (hasLeft: boolean): void => {
    isOver = true;
    limit.cancel();
    if (!hasLeft) logger.warn({ reason }, `${nodeId} may still be a member: see "holdfast members"`);
    done(hasLeft);
  };
  const limit = clock.after(limitMs, () => end(false));
  const ask = (): void => {
    if (isOver) return;
    gateway.administer({ kind: 'leave', nodeId }, (outcome) => {
      if (isOver) return;
      if (outcome.ok || outcome.failure.code === 'REMOVED') return end(true);
      reason = outcome.failure.text;
      if (passing.has(outcome.failure.code) || outage() !== undefined) clock.after(againMs, ask);
      else end(false);
    });
  };
  ask();
}
