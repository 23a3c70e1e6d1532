import type { Layer, SeedOptions, SeedResult } from '../layer.ts';
import { sicknessKinds } from '../sickness.ts';
import { runWorld } from '../world/run-world.ts';
import type { ServiceRule } from './service-oracle.ts';
import { defaultTtlMs, drawSickConditions, type SickConditions, sickFaults } from './sick-conditions.ts';
import { SickRun } from './sick-run.ts';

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
];

export const sickLayer: Layer = {
  name: 'sick',
  faults: sickFaults,
  coverage: { seedsMin: 200, frequent: [], rare: expectedSickEvents },
  run: simulateSickness,
};

/** Runs a healthy cluster that gets a lasting sickness. */
export function simulateSickness(seed: number, options: SeedOptions = {}): Promise<SeedResult> {
  const conditions = drawSickConditions(seed, options);
  const run = new SickRun(conditions, rulesFor(conditions, options));
  return runWorld(run.simulation, { layer: 'sick', options, conditions }, async () => {
    const group = `runs: ${conditions.sickness.kind}, ${conditions.role}`;
    run.journal.count(group);
    await run.run();
    for (const rule of run.journal.violations.keys()) run.journal.count(`${group}, failed ${rule}`);
  });
}

function rulesFor({ cluster, role, disturbances }: SickConditions, { ttlMs }: SeedOptions): readonly ServiceRule[] {
  if (cluster.ttl >= defaultTtlMs) return ['H1', 'H2', 'H3'];
  const keepsItsLeader = role === 'follower' && disturbances.length === 0;
  return ttlMs !== undefined || keepsItsLeader ? ['H1'] : [];
}
