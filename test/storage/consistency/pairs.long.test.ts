import * as fc from 'fast-check';
import { beforeAll, expect, test } from 'vitest';
import { type Damage, damaged, pathsOf } from './damage.ts';
import type { Image } from './image.ts';
import { onClasses, onPlaces, type PlannedDamage } from './plan.ts';
import { makeSampleDirectories, type SampleDirectory } from './sample-directories.ts';
import { checkDirectory, type ExpectedDirectory, type Verdict } from './verdict.ts';

/** `HOLDFAST_TEST_PAIRS=20000` tests that many pairs. */
const pairs = Number(process.env['HOLDFAST_TEST_PAIRS'] ?? 60);

interface Subject {
  readonly sample: SampleDirectory;
  /** Both lists are used equally often, although the first one is ten times as long. */
  readonly plans: readonly [readonly PlannedDamage[], readonly PlannedDamage[]];
}

let subjects: readonly Subject[];
beforeAll(async () => {
  const samples = await makeSampleDirectories();
  subjects = samples.map((sample) => ({ sample, plans: [onClasses(sample), onPlaces(sample)] }));
});

/**
 * The newer watermark and the newest write of the log both record the last state. If both are damaged, the store can
 * only detect what the older watermark covers.
 */
function vouchedFor({ image, expected }: SampleDirectory, both: readonly Damage[]): ExpectedDirectory {
  const paths = both.flatMap(pathsOf);
  const isBlind = paths.some((path) => path.startsWith('watermark')) && paths.some((path) => path.startsWith('log'));
  return { image, expected: isBlind ? { ...expected, floor: 0, isWatermarkDamaged: true } : expected };
}

/** Damage to records and blocks comes first, because it needs an intact file. There is at most one of each kind. */
function inOrder(draws: readonly number[], plans: Subject['plans']): readonly Damage[] {
  const both = draws.flatMap((draw) => {
    const plan = plans[draw % 2] ?? [];
    const chosen = plan[(draw >> 1) % plan.length];
    return chosen === undefined ? [] : [chosen.damage];
  });
  const [first, ...others] = both.filter(({ kind }) => kind === 'pieces');
  return [...(first ? [first] : []), ...both.filter((damage) => damage.kind !== 'pieces' && !others.includes(damage))];
}

const isApplicable = (image: Image, damage: Damage): boolean =>
  pathsOf(damage).every((path) =>
    [...image.keys()].some((file) => file === path || (file.startsWith(`${path}/`) && file !== `${path}/`)),
  );

async function checkPair({ sample, plans }: Subject, draws: readonly number[]): Promise<readonly [string, Verdict]> {
  const both = inOrder(draws, plans);
  let image = sample.image;
  for (const damage of both) if (isApplicable(image, damage)) image = damaged(image, damage, sample);
  return [`${sample.name}: ${JSON.stringify(both)}`, await checkDirectory(image, vouchedFor(sample, both))];
}

test('two faults at once are detected, or lose no acknowledged data (S96, S97)', {
  timeout: 3_600_000,
}, async () => {
  const draw = fc.nat({ max: 1_000_000 });
  const found: string[] = [];
  await fc.assert(
    fc.property(draw, draw, draw, async (subject, first, second) => {
      const chosen = subjects[subject % subjects.length];
      if (chosen === undefined) throw new Error('no sample directories');
      const [what, verdict] = await checkPair(chosen, [first, second]);
      if (verdict.kind === 'violation') found.push(`${what}: ${verdict.what}`);
    }),
    { numRuns: pairs },
  );
  expect(found.join('\n')).toBe('');
});
