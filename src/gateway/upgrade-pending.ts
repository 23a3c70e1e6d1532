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

/** Why a process opens no session. Every supported leader raises the level before a node is ready. */
export const awaitsLevel = (level: number): Failure => ({
  code: 'UPGRADE_PENDING',
  text: `the cluster is at feature level ${level}, and sessions need level ${servedLevel}: ${upgradeAtOnce}`,
});

/** Why a node or client that lacks `servedLevel` is refused. */
export const tooOld = (who: string): string =>
  `${who} runs a release of holdfast without feature level ${servedLevel}: ${upgradeAtOnce}`;

const upgradeAtOnce = 'stop all nodes and clients, and upgrade them together';
