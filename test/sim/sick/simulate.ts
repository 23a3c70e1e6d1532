import type { SeedResult } from '../layer.ts';
import { failureOf } from '../nodes/simulate.ts';
import { sicknessKinds } from '../sickness.ts';
import type { ServiceRule } from './service-oracle.ts';
import { defaultTtlMs, drawSickConditions, type SickConditions, type SickOverrides } from './sick-conditions.ts';
import { SickRun } from './sick-run.ts';

/** Events that a search must reach. */
export const expectedSickEvents: readonly string[] = [
  ...sicknessKinds.flatMap((kind) => [`runs: ${kind}, leader`, `runs: ${kind}, follower`]),
  'runs: slow-disk, all',
  'runs: throttled, all',
  'pairs that were timed',
  'clients at a node that gets sick',
  'elections of the sick node',
  'transfers for sickness',
  'transfers for a member that is cut off',
  'moves for sickness',
  'stops',
  'crashes',
  'stops that were approved',
  'stops that were refused',
  'questions beside a voter that cannot store',
  'sick nodes that were behind',
];

/** Runs `seed` with a lasting sickness. `logs` prints what nodes and clients have logged. */
export function simulateSickness(seed: number, options: SickOverrides & { readonly logs?: boolean } = {}): SeedResult {
  const conditions = drawSickConditions(seed, options);
  const run = new SickRun(conditions, rulesFor(conditions, options));
  const { simulation, journal } = run;
  const found = failureOf(simulation, () => run.run());
  if (options.logs === true) console.log(journal.lines.join('\n'));
  const { role, sickness, cluster, disturbances } = conditions;
  const group = `runs: ${sickness.kind}, ${role}`;
  const verdicts = found === undefined ? [] : ['', ...journal.violations.keys()];
  const groups = [group, ...verdicts.map((rule) => `${group}, failed ${rule}`)].map((event) => [event, 1] as const);
  const counts = [...simulation.checker.counts, ...run.counts, ...groups];
  const { steps, now: virtualMs } = simulation.cluster.time;
  const result = { seed, steps, virtualMs, counts, hash: simulation.hash };
  if (found === undefined) return { ...result, failure: undefined };
  const extras = [...cluster.faults, ...(cluster.isCrowded ? ['crowds'] : []), ...disturbances.map(({ kind }) => kind)];
  const setting = [`${role} of ${cluster.nodes}`, JSON.stringify(sickness), `TTL ${cluster.ttl}`, ...extras];
  const message = `${found.error.message} [${setting.join(', ')}]`;
  const report = [
    ...(options.logs === true ? [] : journal.storyOf(found.rule)),
    ...(journal.violations.has(found.rule) ? [] : [...found.tail, found.error.stack]),
    '',
    ...found.table,
    '',
    `seed ${seed} violates ${message}`,
    `repeat: ${replaySickness(seed, options)}`,
  ].join('\n');
  return { ...result, failure: { rule: found.rule, message, report } };
}

/** The command that repeats the run of `seed`. */
export function replaySickness(seed: number, { without = [], sickness, role, ttlMs, clients }: SickOverrides): string {
  const flags = { seed, sickness, role, ttl: ttlMs, clients, without: without.length > 0 ? without.join() : undefined };
  const words = Object.entries(flags).flatMap(([flag, value]) => (value === undefined ? [] : [`--${flag} ${value}`]));
  return `npm run sim -- --layer sick ${words.join(' ')}`;
}

function rulesFor({ cluster, role, disturbances }: SickConditions, { ttlMs }: SickOverrides): readonly ServiceRule[] {
  if (cluster.ttl >= defaultTtlMs) return ['H1', 'H2', 'H3'];
  const keepsItsLeader = role === 'follower' && disturbances.length === 0;
  return ttlMs !== undefined || keepsItsLeader ? ['H1'] : [];
}
