import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { defaultTableLimits } from '../../../src/commands/index.ts';
import { type Steps, Table } from '../../../src/table/index.ts';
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

  it('a list has the locks that the rows of the table have at its last step', async () => {
    let listed = 0;
    function* list({ table }: TableHarness, size: number): Steps<void> {
      for (let waits = 0; waits < 8 * size; waits += 1) yield;
      while (!table.views.prepareList(1)) yield;
      const restoring = Table.restoring(defaultTableLimits);
      for (const row of rowsOf(table)) restoring.add(row);
      const names = (each: Table): readonly string[] => each.views.list().map(({ name }) => name);
      expect(names(table)).toEqual(names(restoring.finish()));
      listed += names(table).length;
    }

    await fc.assert(
      fc.property(anySteps, sizes, (steps, size) => interleave(steps, (each) => list(each, size))),
      { numRuns: runs(100) },
    );

    expect(listed).toBeGreaterThan(50);
  });
});
