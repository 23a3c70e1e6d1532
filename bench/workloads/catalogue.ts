import { batch } from './batch.ts';
import { burst } from './burst.ts';
import { contended, handOff } from './contended.ts';
import type { TurnWorkload } from './contest.ts';
import { crashes } from './crashes.ts';
import { etcdGo } from './etcd-go.ts';
import { failover, holder } from './failures.ts';
import { held } from './held.ts';
import { pairs } from './pairs.ts';
import { profiles } from './profile.ts';
import { reads } from './reads.ts';
import type { Workload } from './round.ts';
import { scaling } from './scaling.ts';

/** They need an option that earlier revisions lack, overload the cluster, take minutes, or explain other figures. */
const onlyByName = [handOff, etcdGo, burst, batch, ...reads, crashes, scaling, ...profiles].map((workload) => ({
  ...workload,
  isOnlyByName: true,
}));

/** Of those that run by default, the ones that kill come last. */
export const workloads: readonly (Workload | TurnWorkload)[] = [
  pairs,
  contended,
  held,
  holder,
  failover,
  ...onlyByName,
];
