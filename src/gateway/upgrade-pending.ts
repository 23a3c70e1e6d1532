import { servedLevel } from '../commands/index.ts';
import type { Failure } from './failure.ts';

/** A member that may not know a level. */
export interface MemberBelow {
  readonly nodeId: string;
  readonly isConnected: boolean;
}

/** The failure of a request that needs a higher level than the cluster can have at the moment. Nothing was changed. */
export function upgradePending(level: number, below: readonly MemberBelow[]): Failure {
  const reasons = below.map(
    ({ nodeId, isConnected }) =>
      `${nodeId} ${isConnected ? 'runs an earlier version of holdfast' : 'is not connected'}`,
  );
  const text = `this needs feature level ${level} on every member, but ${reasons.join(', and ')}`;
  return { code: 'UPGRADE_PENDING', text: `${text}: upgrade and start all nodes, then try again` };
}

/** Why a process opens no session. `refusal`: what the leader has answered when it was last asked to raise the level. */
export function awaitsLevel(level: number, refusal: string | undefined): Failure {
  const text = `the cluster is at feature level ${level}, and sessions need level ${servedLevel}`;
  const step =
    refusal === undefined ? 'run "holdfast level --raise"' : `the leader does not raise it, because ${refusal}`;
  return { code: 'UPGRADE_PENDING', text: `${text}: ${step}` };
}

/** Why a node or client that lacks `servedLevel` is refused. */
export const tooOld = (who: string): string =>
  `${who} runs a release of holdfast without feature level ${servedLevel}: upgrade all nodes and clients to 0.9.0 first`;
