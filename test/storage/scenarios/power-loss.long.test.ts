import { expect, it } from 'vitest';
import { runSeeds } from '../simulation/seeds.ts';
import { writers } from '../simulation/setting.ts';

const given = process.env['HOLDFAST_STORAGE_SEEDS'];
const [first = 0, last = first] = (given ?? '1-30').split('-').map(Number);
const writer = writers.find((each) => each === process.env['HOLDFAST_STORAGE_WRITER']);
const msPerSeedMax = 5_000;

it(
  'the store keeps its promises and stays healthy after any kills and power losses',
  async () => {
    expect(first <= last, 'HOLDFAST_STORAGE_SEEDS is a seed, or a range such as 1-500').toBe(true);

    const counts = await runSeeds(first, last, writer);

    if (given !== undefined) process.stdout.write(`${counts}\n`);
    if (last - first >= 100) expect(counts.missed).toEqual([]);
  },
  (last - first + 10) * msPerSeedMax,
);
