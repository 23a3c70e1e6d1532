import { RandomStream } from '../../../src/testing/index.ts';

export const limitFaults = [
  'pauses',
  'transfers',
  'restarts',
  'stalls',
  'broken-streams',
  'deaths',
  'snapshots',
  'clocks',
  'bursts',
] as const;

export type LimitFault = (typeof limitFaults)[number];

/** What a seed decides before its run. */
export interface LimitConditions {
  readonly seed: number;
  readonly faults: readonly LimitFault[];
  /** The speed of each node's clock, by node id; 1 is exact. */
  readonly rates: Readonly<Record<string, number>>;
  readonly ttlMs: number;
  /** The range of `maxHold`, `lockDelay` and `keepFor`. */
  readonly limitMsMin: number;
  readonly limitMsMax: number;
  /** How long the faults go on. */
  readonly faultsMs: number;
}

const chances: Partial<Record<LimitFault, number>> = { deaths: 0.9, bursts: 0.1 };

/** Switching a fault off changes no other condition. */
export function drawLimitConditions(seed: number, without: readonly string[]): LimitConditions {
  const stream = new RandomStream(seed, 'conditions');
  const faults = limitFaults.filter((fault) => stream.chance(chances[fault] ?? 0.5) && !without.includes(fault));
  const nodeIds = ['a', 'b', 'c', 'd', 'e'].slice(0, stream.pick([1, 3, 3, 3, 5]));
  const drift = faults.includes('clocks') ? 0.04 : 0;
  const rates = Object.fromEntries(nodeIds.map((nodeId) => [nodeId, 1 + drift * stream.int(-1, 1)]));
  // Only limits of 100 s or more make time records rarer than one a second.
  const [limitMsMin, limitMsMax] = stream.chance(0.1) ? [60_000, 120_000] : [2_000, 30_000];
  return { seed, faults, rates, ttlMs: stream.pick([4_000, 10_000]), limitMsMin, limitMsMax, faultsMs: 3 * limitMsMax };
}
