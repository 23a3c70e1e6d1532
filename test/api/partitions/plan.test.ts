import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Claims, claimsIn, claimsText, countMax, leaving } from '../../../src/api/partitions/claims.ts';
import { planOf } from '../../../src/api/partitions/plan.ts';
import { validateMetadata } from '../../../src/commands/index.ts';

const none: Claims = { owns: [], wants: [] };
const indexes = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const sharesOf = (workers: readonly Claims[], count: number): number[][] => {
  const plan = planOf(workers, count);
  return workers.map((_, at) => indexes(count).filter((index) => plan[index] === at));
};
const settled = (workers: readonly Claims[], count: number): Claims[] =>
  sharesOf(workers, count).map((owns) => ({ owns, wants: [] }));

const anyClaims = (count: number): fc.Arbitrary<Claims> =>
  fc.array(fc.integer({ min: 0, max: 2 }), { minLength: count, maxLength: count }).map((digits) => ({
    owns: indexes(count).filter((index) => digits[index] === 2),
    wants: indexes(count).filter((index) => digits[index] === 1),
  }));

/** A balanced group with a history of joins (true) and leaves, and which of its workers leave and how many join next. */
const changes = fc
  .record({
    count: fc.integer({ min: 1, max: 70 }),
    history: fc.array(fc.oneof(fc.constant(true), fc.constant(true), fc.nat()), { size: 'medium', maxLength: 25 }),
    leaver: fc.nat(),
  })
  .map(({ count, history, leaver }) => {
    let workers = settled([none, none], count);
    for (const step of history) {
      if (step === true) workers = settled([...workers, none], count);
      else if (workers.length > 2) workers = settled(workers.toSpliced(Number(step) % workers.length, 1), count);
    }
    return { count, workers, others: workers.toSpliced(leaver % workers.length, 1) };
  });

describe('the plan', () => {
  it('gives away all partitions in shares that differ by at most one, whatever is claimed', () => {
    fc.assert(
      fc.property(fc.array(anyClaims(13), { minLength: 1, maxLength: 16 }), (workers) => {
        const sizes = sharesOf(workers, 13).map(({ length }) => length);
        expect(sizes.reduce((sum, size) => sum + size)).toBe(13);
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
      }),
    );
  });

  it('moves only the share of a worker that joins, and only that of one that leaves', () => {
    fc.assert(
      fc.property(changes, ({ count, workers, others }) => {
        const joined = sharesOf([...workers, none], count);
        for (const [at, { owns }] of workers.entries()) expect(owns).toEqual(expect.arrayContaining(joined[at] ?? []));
        expect(joined.at(-1)).toHaveLength(Math.floor(count / joined.length));
        const left = sharesOf(others, count);
        for (const [at, { owns }] of others.entries()) expect(left[at]).toEqual(expect.arrayContaining([...owns]));
      }),
    );
  });

  it('moves nothing between running workers if one joins while only some have taken over from one that has left', () => {
    fc.assert(
      fc.property(changes, fc.array(fc.boolean(), { minLength: 30, maxLength: 30 }), ({ count, others }, isQuick) => {
        const running = settled(others, count).map((claims, at) => (isQuick[at] ? claims : (others[at] ?? none)));
        const plan = planOf([...running, none], count);
        for (const [at, { owns }] of running.entries())
          for (const index of owns) expect([at, running.length]).toContain(plan[index]);
      }),
    );
  });

  it('stays the same while the workers claim their shares in any order', () => {
    fc.assert(
      fc.property(changes, fc.nat(3), fc.array(fc.nat()), ({ count, others }, joins, order) => {
        const workers = [...others, ...indexes(joins).map(() => none)];
        const shares = sharesOf(workers, count);
        for (const at of order.map((pick) => pick % workers.length)) {
          const { owns } = workers[at] ?? none;
          workers[at] = { owns, wants: shares[at]?.filter((index) => !owns.includes(index)) ?? [] };
          expect(sharesOf(workers, count)).toEqual(shares);
        }
      }),
    );
  });
});

describe('claims', () => {
  it('are restored from their text', () => {
    fc.assert(fc.property(anyClaims(23), (claims) => void expect(claimsIn(claimsText(claims), 23)).toEqual(claims)));
  });

  it('keep the format that processes of other releases read', () => {
    expect([claimsText(none), claimsText({ owns: [0, 1, 2, 3, 9], wants: [8] }), leaving]).toEqual([
      '',
      '~.5',
      'is leaving',
    ]);
  });

  it('fit into the metadata for the highest count', () => {
    expect(validateMetadata(claimsText({ owns: indexes(countMax), wants: [] }))).toBeUndefined();
  });
});
