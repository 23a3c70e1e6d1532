import { describe, expect, it } from 'vitest';
import { grantsPerSlot, pairMedian, ratioOf } from '../../bench/alternation/ratio.ts';
import { isOnIn, type SlotReport } from '../../bench/alternation/slots.ts';

/** Slots in which a pair takes `msOf(slot)`. */
const slotsOf = (count: number, msOf: (slot: number) => number): readonly SlotReport[] =>
  Array.from({ length: count }, (_, slot) => ({ slot, cpuUs: 1, grants: 2, pairs: [msOf(slot), msOf(slot) + 0.01] }));

describe('alternating slots', () => {
  it('turn the change on in two of every four', () => {
    for (let from = 0; from < 400; from += 4) {
      expect([0, 1, 2, 3].filter((at) => isOnIn(from + at))).toHaveLength(2);
    }
  });

  it('detect a change of 5 % although the machine slows down by half meanwhile', () => {
    const slots = slotsOf(200, (slot) => (2 + slot / 200) * (isOnIn(slot) ? 0.95 : 1));

    const { ratio, standardError } = ratioOf(slots, pairMedian);

    expect(ratio).toBeCloseTo(0.95, 2);
    expect(standardError).toBeLessThan(0.01);
  });

  it('report a standard error that is larger than a random difference', () => {
    const slots = slotsOf(200, (slot) => 2 + ((slot * 7919) % 13) / 10);

    const { ratio, standardError } = ratioOf(slots, pairMedian);

    expect(Math.abs(ratio - 1)).toBeLessThan(3 * standardError);
  });

  it('count grants of all processes in the same slot together', () => {
    const slots = [...slotsOf(8, () => 1), ...slotsOf(8, () => 1)];
    expect(ratioOf(slots, grantsPerSlot)).toMatchObject({ on: 4, off: 4, ratio: 1 });
  });
});
