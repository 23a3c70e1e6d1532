import { expect, test } from 'vitest';
import { sectorBytes } from '../../../storage/log/frame.ts';
import { DamageResults } from '../consistency/damage-results.ts';
import type { Image } from '../consistency/image.ts';
import { onByte, type PlannedDamage } from '../consistency/plan.ts';
import { RecordedMember } from '../recorded-member.ts';

/** `HOLDFAST_TEST_BYTES=all` damages every byte of the chosen sectors. Otherwise one of each field of a sector. */
const isExhaustive = process.env['HOLDFAST_TEST_BYTES'] === 'all';
const offsets = isExhaustive ? Array.from({ length: sectorBytes }, (_, at) => at) : [3, 5, 9, 70, sectorBytes - 1];

/** The first sectors of each segment, its last used ones, and the first unused one. */
function planFor(image: Image): readonly PlannedDamage[] {
  return [...image].flatMap(([file, bytes]) => {
    if (!file.endsWith('.seg')) return [];
    const used = (bytes.lastIndexOf(0xff) + 1) / sectorBytes;
    const sectors = [...new Set([0, 1, 2, used - 3, used - 2, used - 1, used])].filter((sector) => sector >= 0);
    const places = sectors.flatMap((sector) => offsets.map((at) => sector * sectorBytes + at));
    return places.flatMap((at) => onByte(file, at).map((damage) => ({ name: `${file}: ${damage.kind}`, damage })));
  });
}

test('a damaged byte of a segment loses no acknowledged data, or the directory is refused', {
  timeout: 3_600_000,
}, async () => {
  const member = await RecordedMember.with('segments');
  const earlier = member.image;
  for (const bytes of [100, 60_000, 10_000, 100, 700]) await member.append(bytes);
  const [crashed, stopped] = [await member.crash(), member.image];
  const sample = { earlier, expected: member.recorder.expected, blankIdentity: Buffer.alloc(0) };
  const results = new DamageResults();

  await results.run({ ...sample, name: 'stopped', image: stopped }, planFor(stopped));
  // Until the watermark has caught up, zeros in the newest write cannot be told from a torn write.
  const withoutZeros = planFor(crashed).filter(({ damage }) => damage.kind !== 'zero');
  await results.run({ ...sample, name: 'crashed', image: crashed }, withoutZeros);

  if (isExhaustive) console.log(results.report);
  expect(results.violations).toEqual([]);
  for (const kind of ['flip', 'cut', 'zero']) {
    for (const file of [1, 2]) expect(results.count('refused', new RegExp(`${file}.seg: ${kind}`))).toBeGreaterThan(10);
  }
});
