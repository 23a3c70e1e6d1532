import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { diskEvents } from '../nodes/expected-events.ts';
import { sicknessKinds } from '../sickness.ts';
import { runWorld } from '../world/run-world.ts';
import { drawMajorityConditions, hasSickMajority, majorityDisturbances } from './majority-conditions.ts';
import { MajorityRun } from './majority-run.ts';
import type { ServiceRule } from './service-oracle.ts';
import { defaultTtlMs, drawSickConditions, type SickConditions, sickFaults } from './sick-conditions.ts';
import { SickRun } from './sick-run.ts';

/** Events that the runs with the sick disks of a majority must reach. */
export const majorityEvents: readonly string[] = [
  ...[1, 3, 5].flatMap((voters) => ['paused', 'slow'].map((kind) => majorityGroupOf(kind, voters))),
  ...diskEvents,
  'pauses of disks that must cost no lock',
  'idle clusters with slow disks',
  'grants that were timed',
];

/** Events that a search must reach. */
const expectedSickEvents: readonly string[] = [
  ...sicknessKinds.flatMap((kind) => [`runs: ${kind}, leader`, `runs: ${kind}, follower`]),
  'runs: slow-disk, all',
  'runs: throttled, all',
  'pairs that were timed',
  'clients at a node that gets sick',
  'elections of the sick node',
  'transfers for sickness',
  'transfers for a member that is cut off',
  'moves for sickness',
  'calls held back for an unready node',
  'stops',
  'crashes',
  'stops that were approved',
  'stops that were refused',
  'questions beside a voter that cannot store',
  'sick nodes that were behind',
  ...majorityEvents,
];

export const sickLayer: Layer = {
  name: 'sick',
  faults: [...new Set([...sickFaults, ...majorityDisturbances])],
  coverage: { seedsMin: 400, frequent: [], rare: expectedSickEvents },
  run: simulateSickness,
};

/** Runs a healthy cluster that gets a lasting sickness. */
export function simulateSickness(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  if (hasSickMajority(seed, options)) return simulateMajority(seed, options);
  const conditions = drawSickConditions(seed, options);
  const run = new SickRun(conditions, rulesFor(conditions, options));
  return runWorld(run.simulation, { layer: 'sick', options, conditions }, async () => {
    const group = `runs: ${conditions.sickness.kind}, ${conditions.role}`;
    run.journal.count(group);
    await run.run();
    for (const rule of run.journal.violations.keys()) run.journal.count(`${group}, failed ${rule}`);
  });
}

function simulateMajority(seed: number, options: SeedOptions): Promise<SeedResult> {
  const conditions = drawMajorityConditions(seed, options);
  const run = new MajorityRun(conditions);
  run.simulation.count(majorityGroupOf(conditions.trouble.kind, conditions.cluster.nodes));
  return runWorld(run.simulation, { layer: 'sick', options, conditions }, () => run.run());
}

function majorityGroupOf(kind: string, voters: number): string {
  return `runs: ${kind} disks, majority of ${voters}`;
}

function rulesFor({ cluster, role, disturbances }: SickConditions, { ttlMs }: SeedOptions): readonly ServiceRule[] {
  if (cluster.ttl >= defaultTtlMs) return ['H1', 'H2', 'H3'];
  const keepsItsLeader = role === 'follower' && disturbances.length === 0;
  return ttlMs !== undefined || keepsItsLeader ? ['H1'] : [];
}
