import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { defaultTableLimits } from '../../../src/commands/index.ts';
import { firstNames, rangeOf } from '../../../src/table/collections/name-paging.ts';
import type { Steps } from '../../../src/table/index.ts';
import { runs } from '../../linearizability/runs.ts';
import { CommandGenerator } from '../command-generator.ts';
import { leaseSteps, randomSteps, type Step } from '../random-steps.ts';
import { rowsOf, TableHarness } from '../table-harness.ts';
import { Model } from './model.ts';

/** Applies one command after each step of `work`, which begins again whenever it ends. */
function interleave(steps: readonly Step[], work: (harness: TableHarness) => Steps<void>): void {
  const harness = new TableHarness();
  const model = new Model(defaultTableLimits);
  const generator = new CommandGenerator(model);
  let working = work(harness);
  for (const step of steps) {
    if (typeof step === 'string') continue;
    const command = generator.write(step);
    harness.apply(command, step.stamp);
    model.apply(step.stamp, command);
    if (working.next().done === true) working = work(harness);
  }
  Array.from(working);
}

const anySteps = fc.oneof(randomSteps, leaseSteps);
const sizes = fc.integer({ min: 1, max: 4 });

describe('while random commands are applied', () => {
  it('changed rows that are taken a few at a time give the table of the moment when none is left', async () => {
    let spread = 0;
    function* checkpoint(harness: TableHarness, size: number): Steps<void> {
      for (let waits = 0; waits < 8; waits += 1) yield;
      const { table, disk } = harness;
      const index = table.appliedIndex;
      for (harness.checkpoint(size); table.changedRows > 0; harness.checkpoint(size + 2)) yield;
      expect(disk).toEqual(new Map(rowsOf(table).map(({ key, value }) => [key, value])));
      if (table.appliedIndex > index) spread += 1;
    }

    await fc.assert(
      fc.property(anySteps, sizes, (steps, size) => interleave(steps, (each) => checkpoint(each, size))),
      { numRuns: runs(80) },
    );

    expect(spread).toBeGreaterThan(50);
  });

  it('a backup shows the table at the end of its scan', async () => {
    const changed = { scanning: 0, sorting: 0 };
    function* backUp({ table }: TableHarness, size: number): Steps<void> {
      const before = table.facts();
      const sorting = yield* table.scanFacts(size);
      const expected = table.facts();
      expect(yield* sorting).toEqual(expected);
      if (!isDeepStrictEqual(before.others, expected.others)) changed.scanning += 1;
      if (!isDeepStrictEqual(table.facts().others, expected.others)) changed.sorting += 1;
    }

    await fc.assert(
      fc.property(anySteps, sizes, (steps, size) => interleave(steps, (each) => backUp(each, size))),
      { numRuns: runs(150) },
    );

    expect(changed.scanning).toBeGreaterThan(20);
    expect(changed.sorting).toBeGreaterThan(5);
  });
});

it('a page has the first names at its last step, whichever come and go between the steps', async () => {
  const some = fc.array(fc.nat(40).map(String), { maxLength: 40, size: 'max' });
  let repeated = 0;
  await fc.assert(
    fc.property(
      some,
      fc.array(some),
      fc.constantFrom('', '', '2'),
      sizes,
      sizes,
      (first, changes, prefix, count, size) => {
        const names = new Set(first);
        const scans = vi.spyOn(names, 'keys');
        const steps = firstNames(names, rangeOf(prefix, '1'), count, 2 * size);
        let step = steps.next();
        for (let at = 0; step.done !== true; step = steps.next()) {
          for (const name of changes[at++] ?? []) if (!names.delete(name)) names.add(name);
        }

        expect(step.value).toEqual(
          [...names]
            .filter((name) => name > '1' && name.startsWith(prefix))
            .sort()
            .slice(0, count),
        );
        if (scans.mock.calls.length > 1) repeated += 1;
      },
    ),
    { numRuns: runs(1_000) },
  );

  expect(repeated).toBeGreaterThan(5);
});

it('a page is finished although names are added faster than a step reads them', () => {
  const names = new Set(['a', 'b']);

  for (const _ of firstNames(names, rangeOf('', undefined), 1, 1)) {
    for (let count = 0; count < 10; count += 1) names.add(`${names.size}`);
    expect(names.size).toBeLessThan(200);
  }
});
