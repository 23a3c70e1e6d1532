import { RandomStream, simulatedTimings } from '../../../src/testing/index.ts';
import { drawSpreadMs } from '../disk-majority.ts';
import type { SeedOptions } from '../layer.ts';
import type { NodeConditions } from '../nodes/node-conditions.ts';
import { pauseMsMax } from '../nodes/stalled-leaders.ts';
import { defaultTtlMs, drawCluster } from './sick-conditions.ts';

/** What can happen while the disks are in trouble. The names are those that `--without` takes. */
export const majorityDisturbances = ['kills', 'stops', 'cuts', 'forced-releases', 'members', 'transfers'] as const;

export type MajorityDisturbance = (typeof majorityDisturbances)[number];

/** What the disks of a majority do. */
export type DiskTrouble =
  /** Each stands still for `ms`. They begin within `spreadMs`, and the leader's is one of them. */
  | { readonly kind: 'paused'; readonly ms: number; readonly spreadMs: number }
  | { readonly kind: 'slow'; readonly ms: number; readonly writeMs: number };

export interface MajorityConditions {
  readonly cluster: NodeConditions;
  readonly healthyMs: number;
  readonly trouble: DiskTrouble;
  /** The processes only keep their locks, apart from a single pair just after the onset. */
  readonly isIdle: boolean;
  readonly disturbance: Disturbance | undefined;
}

export interface Disturbance {
  readonly kind: MajorityDisturbance;
  /** It counts from the onset. */
  readonly afterMs: number;
  /** For a kill, stop or cut: whether it meets the leader, and whether that node returns before the trouble ends. */
  readonly hitsLeader: boolean;
  readonly isBrief: boolean;
}

/** G11: the longest time without a grant, while a majority works. */
export const grantMsMaxFor = (writeMs: number, { network }: NodeConditions): number =>
  6_000 + 12 * (writeMs + 2 * network.delay);

/** Whether the disks of a majority fall ill in this run, instead of one node or all. */
export function hasSickMajority(seed: number, { role, sickness }: SeedOptions): boolean {
  if (role !== undefined || sickness !== undefined) return role === 'majority';
  return new RandomStream(seed, 'sick majority').chance(0.3);
}

export function drawMajorityConditions(seed: number, options: SeedOptions): MajorityConditions {
  const stream = new RandomStream(seed, 'disks of a majority');
  const drawn = drawCluster(seed, { ...options, ttlMs: options.ttlMs ?? defaultTtlMs });
  const nodes = stream.pick([1, 3, 3, 5, 5]);
  const trouble = stream.chance(0.6) ? drawPause(stream) : drawSlowness(stream, drawn);
  const isIdle = stream.chance(0.15);
  const kind = stream.pick(majorityDisturbances);
  // The first seconds matter most, because the nodes have not noticed the trouble yet.
  const afterMs = stream.between(0, stream.chance(0.5) ? 2_500 : trouble.ms / 2);
  const isPossible = nodes > 1 || (kind !== 'cuts' && kind !== 'transfers');
  const isDisturbed = stream.chance(0.7) && !isIdle && isPossible && options.without?.includes(kind) !== true;
  const administration = isDisturbed && kind === 'members' ? oneSpare : undefined;
  const [hitsLeader, isBrief] = [nodes === 1 || stream.chance(0.5), nodes === 1 || stream.chance(0.4)];
  return {
    cluster: { ...drawn, nodes, administration, concurrency: isIdle ? 0 : drawn.concurrency },
    healthyMs: stream.int(3_000, 8_000),
    trouble,
    isIdle,
    disturbance: isDisturbed ? { kind, afterMs, hitsLeader, isBrief } : undefined,
  };
}

/** No administrator acts by itself. */
const oneSpare = { spares: 1, everyMs: Number.POSITIVE_INFINITY, hasLongTimeouts: false };

function drawPause(stream: RandomStream): DiskTrouble {
  const ms = stream.chance(0.8) ? stream.int(3_000, pauseMsMax - 1) : stream.int(pauseMsMax, 45_000);
  return { kind: 'paused', ms, spreadMs: drawSpreadMs(stream, simulatedTimings.electionTimeoutMs) };
}

/** It lasts long enough to show whether the cluster serves again after a disturbance. */
function drawSlowness(stream: RandomStream, cluster: NodeConditions): DiskTrouble {
  const writeMs = stream.int(300, 4_000);
  return { kind: 'slow', writeMs, ms: Math.round(10_000 + 2 * grantMsMaxFor(writeMs, cluster)) };
}
