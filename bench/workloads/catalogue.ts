import { contended, handOff } from './contended.ts';
import type { TurnWorkload } from './contest.ts';
import { failover } from './failures.ts';
import { pairs } from './pairs.ts';
import { profiles } from './profile.ts';
import type { Workload } from './round.ts';

/** They need an option that earlier revisions lack, or explain other figures. */
const onlyByName = [handOff, ...profiles].map((workload) => ({
  ...workload,
  isOnlyByName: true,
}));

/** Of those that run by default, the one that kills comes last. */
export const workloads: readonly (Workload | TurnWorkload)[] = [pairs, contended, failover, ...onlyByName];
