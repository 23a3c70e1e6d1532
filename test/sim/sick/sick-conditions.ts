import { defaultNodeLimits } from '../../../src/node/index.ts';
import { RandomStream, simulatedTimings } from '../../../src/testing/index.ts';
import type { SeedOptions } from '../layer.ts';
import { drawNodeConditions, type NodeConditions, nodeFaults } from '../nodes/node-conditions.ts';
import { drawSickness, type Sickness, type SicknessKind, sicknessKinds } from '../sickness.ts';

/** Who gets sick. For a majority, only the disks do (`majority-conditions.ts`). */
export const sickRoles = ['leader', 'follower', 'all', 'majority'] as const;

export type SickRole = (typeof sickRoles)[number];

const disturbanceKinds = ['transfers', 'stops', 'elections', 'sick-elections'] as const;

export type DisturbanceKind = (typeof disturbanceKinds)[number];

/** What can be switched off. */
export const sickFaults: readonly string[] = [
  ...disturbanceKinds,
  'newcomers',
  'threads',
  'crowds',
  'avoided-leadership',
];

export const defaultTtlMs = 10_000;

/** This long after the onset or a disturbance, healthy processes are served at normal speed again. */
export const settleMs = 15_000;

const kindsOfAll: readonly SicknessKind[] = ['slow-disk', 'throttled'];

/** The plan of a run. `afterMs` and `newcomersAfterMs` count from the onset. */
export interface SickConditions {
  readonly cluster: NodeConditions;
  readonly role: SickRole;
  readonly sickness: Sickness;
  readonly healthyMs: number;
  readonly sickMs: number;
  readonly disturbances: readonly { readonly kind: DisturbanceKind; readonly afterMs: number }[];
  readonly newcomersAfterMs: readonly number[];
}

export function drawSickConditions(seed: number, overrides: SeedOptions): SickConditions {
  const stream = new RandomStream(seed, 'sick run');
  const isOn = (fault: string): boolean => overrides.without?.includes(fault) !== true;
  const mayBeAll = overrides.sickness === undefined || kindsOfAll.includes(overrides.sickness);
  const [isAll, one] = [stream.chance(0.1) && mayBeAll, stream.pick(['leader', 'follower'] as const)];
  const role = overrides.role ?? (isAll ? 'all' : one);
  const kind = stream.pick(role === 'all' ? kindsOfAll : sicknessKinds);
  const severity = new RandomStream(seed, 'severity');
  const sickness = drawSickness(severity, overrides.sickness ?? kind, simulatedTimings.electionTimeoutMs);
  const cluster = drawCluster(seed, overrides);
  // Clients have come to rest at their nodes by then.
  if (role === 'all')
    return { cluster, role, sickness, healthyMs: 25_000, sickMs: 90_000, disturbances: [], newcomersAfterMs: [] };
  let afterMs = 0;
  const disturbances = Array.from({ length: stream.pick([0, 0, 1, 1, 2]) }, () => {
    afterMs += stream.int(afterMs === 0 ? 500 : 10_000, 22_000);
    return { kind: stream.pick(disturbanceKinds), afterMs };
  });
  // Long runs show whether clients or leadership return to the sick node.
  const sickMs = afterMs + settleMs + (stream.chance(0.1) ? 130_000 : 20_000);
  const newcomersAfterMs = Array.from({ length: 3 }, () => stream.int(0, sickMs - 5_000));
  return {
    cluster,
    role,
    sickness,
    healthyMs: stream.int(3_000, 15_000),
    sickMs,
    disturbances: disturbances.filter(({ kind }) => isOn(kind)),
    newcomersAfterMs: isOn('newcomers') ? newcomersAfterMs : [],
  };
}

/** A cluster with the settings of production, on good machines in one data centre. */
export function drawCluster(seed: number, { without = [], ttlMs, clients = 4 }: SeedOptions): NodeConditions {
  const stream = new RandomStream(seed, 'sick cluster');
  const has = (fault: string, chance: number): boolean => stream.chance(chance) && !without.includes(fault);
  const otherTtlMs = stream.pick([1_000, 2_000, 4_000, 7_000, 15_000, 30_000]);
  const drawnTtlMs = stream.chance(0.8) ? defaultTtlMs : otherTtlMs;
  const ttl = ttlMs ?? drawnTtlMs;
  const calm = drawNodeConditions(seed, { without: nodeFaults, exclusiveOnly: true });
  return {
    ...calm,
    faults: [
      ...(has('threads', 0.5) ? ['threads' as const] : []),
      ...(has('avoided-leadership', 0.15) ? ['avoided-leadership' as const] : []),
    ],
    isCrowded: has('crowds', 0.15),
    nodes: stream.pick([3, 3, 5]),
    clients,
    ttl,
    pingIntervalMs: Math.min(1_000, ttl / 10),
    timings: { ...calm.timings, ...simulatedTimings },
    limits: defaultNodeLimits,
    network: { ...calm.network, delay: stream.logUniform(0.1, 3), jitter: 0.05 },
    disk: { delay: stream.logUniform(0.5, 8), jitter: 0.5 },
    locks: 2,
    kinds: ['exclusive', 'exclusive'],
    concurrency: 1,
    hold: 1_000,
    think: 6_000,
  };
}
