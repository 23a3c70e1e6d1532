import { burst } from './burst.ts';
import { contended, handOff } from './contended.ts';
import { failover, holder, restart } from './failures.ts';
import { floor } from './floor.ts';
import { held } from './held.ts';
import { idle } from './idle.ts';
import { micro, scaling } from './micro.ts';
import { open } from './open.ts';
import { pairs } from './pairs.ts';
import { profiles } from './profile.ts';
import type { Workload } from './round.ts';
import { soak } from './soak.ts';
import { startup } from './startup.ts';

/** In the order in which they run: those that kill come last. */
export const workloads: readonly Workload[] = [
  startup,
  micro,
  idle,
  pairs,
  contended,
  open,
  held,
  holder,
  restart,
  failover,
];

/**
 * Run only when they are named: one runs for a given duration, another needs an option that earlier revisions lack, one
 * overloads the cluster, and the others say what a figure is made of.
 */
export const onlyByName: readonly Workload[] = [soak, ...profiles, floor, handOff, scaling, burst];
