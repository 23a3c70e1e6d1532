import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { DeadlineQueue } from '../../../src/node/time-limits/deadline-queue.ts';
import type { Serial } from '../../../src/table/index.ts';

it('gives the due items in order, whatever was added, moved and deleted', async () => {
  const items = Array.from({ length: 61 }, (_, at) => ({ serial: 1_000 * at }));
  const step = fc.tuple(
    fc.constantFrom('set', 'set', 'set', 'set', 'delete', 'take'),
    fc.constantFrom(...items),
    fc.nat(1_000),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 300, size: 'max' }), (steps) => {
      const queue = new DeadlineQueue<Serial>();
      const model = new Map<Serial, number>();
      for (const [kind, item, time] of steps) {
        // The fraction makes all deadlines different.
        if (kind === 'set') for (const each of [queue, model]) each.set(item, time + item.serial / 100_000);
        else if (kind === 'delete') for (const each of [queue, model]) each.delete(item);
        else {
          const due = [...model].filter(([, at]) => at <= time).sort(([, a], [, b]) => a - b);
          const taken = queue.takeDue(time, 2);
          expect(taken).toEqual(due.slice(0, 2).map(([each]) => each));
          for (const each of taken) model.delete(each);
        }
      }
    }),
  );
});
