import { expect, it } from 'vitest';
import { oldSpaceBytes } from '../../src/platform/heap-limit.ts';

const mib = 2 ** 20;

const oldSpaceMiB = (totalMiB: number, flags: string, workerYoungMiB?: number): number =>
  oldSpaceBytes({ totalBytes: totalMiB * mib, flags, memoryBytes: 24_102 * mib, workerYoungMiB }) / mib;

// The sums are those that Node.js 20 and 26 report.
it.each([
  [80, 128, '--max-old-space-size=80', undefined],
  [80, 176, '--max-old-space-size=64 --require x --max_old_space_size=80', undefined],
  [80, 464, '--max-old-space-size=80 --max-semi-space-size=100', undefined],
  [4_096, 4_480, '--max-semi-space-size=100', undefined],
  [241, 337, '--max-old-space-size-percentage=1 --max-old-space-size=200', undefined],
  [4_096, 4_144, '', 48],
  [80, 176, '', 96],
  [50, 62, '', 10],
  [50, 434, '--max-semi-space-size=100', 10],
])('the old space has %i of %i MiB with the flags "%s" and a young generation of %s', (old, total, flags, young) => {
  expect(oldSpaceMiB(total, flags, young)).toBe(old);
});

it.each([
  [4_096, 4_144, ''],
  [4_096, 4_192, '--max-old-space-size=0'],
  [4_096, 4_144, '--max-old-space-size=80'],
  [4_096, 4_144, '--max-old-space-size=8000'],
])('an old space of %i in %i MiB is estimated from below if the flags "%s" do not explain it', (old, total, flags) => {
  expect(oldSpaceMiB(total, flags)).toBeLessThanOrEqual(old);
  expect(oldSpaceMiB(total, flags)).toBeGreaterThanOrEqual(0.9 * old);
});
