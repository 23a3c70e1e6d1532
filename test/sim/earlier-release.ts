import { servedLevel } from '../../src/commands/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';

/** What a search must reach of the rules that bring a cluster to the level of sessions. */
export const levelRiseEvents = [
  'raises that a leader of 0.9.0 refuses to an upgraded process',
  'leaderships that a leader of 0.9.0 gives up below the level',
] as const;

/** Counts `levelRiseEvents` from the log of a process. */
export function countLevelRise(
  cluster: SimulatedCluster,
  name: string,
  text: string,
  count: (event: (typeof levelRiseEvents)[number]) => void,
): void {
  if (text.includes('the leader does not raise it')) count(levelRiseEvents[0]);
  const isAsked = text.startsWith('this node hands leadership') && text.endsWith('was asked to');
  if (isAsked && cluster.runtime(name).level < servedLevel) count(levelRiseEvents[1]);
}
