import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type Claims, calling, claimsIn, claimsText, leaving, noClaims } from '../../../src/api/partitions/claims.ts';
import { type Planned, planOf } from '../../../src/api/partitions/plan.ts';
import { membershipOf, partitionsMax, validateMetadata } from '../../../src/commands/index.ts';

const none: Claims = { owns: [], wants: [] };
const joiner = (rank: number): Planned => ({ ...none, rank });
const indexes = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const sharesOf = (workers: readonly Planned[], count: number): number[][] => {
  const plan = planOf(workers, count);
  return workers.map((_, at) => indexes(count).filter((index) => plan[index] === at));
};
const settled = (workers: readonly Planned[], count: number): Planned[] =>
  sharesOf(workers, count).map((owns, at) => ({ ...joiner(workers[at]?.rank ?? 0), owns }));

const anyClaims = (count: number): fc.Arbitrary<Claims> =>
  fc.array(fc.integer({ min: 0, max: 2 }), { minLength: count, maxLength: count }).map((digits) => ({
    owns: indexes(count).filter((index) => digits[index] === 2),
    wants: indexes(count).filter((index) => digits[index] === 1),
  }));

const anyWorkers = (count: number): fc.Arbitrary<Planned[]> =>
  fc.array(
    fc.tuple(anyClaims(count), fc.nat()).map(([claims, rank]) => ({ ...joiner(rank), ...claims })),
    { minLength: 1, maxLength: 16 },
  );

/** A balanced group with a history of joins (true) and leaves, the same without one worker, and a worker that joins next. */
const changes = fc
  .record({
    count: fc.integer({ min: 1, max: 70 }),
    history: fc.array(fc.oneof(fc.constant(true), fc.constant(true), fc.nat()), { size: 'medium', maxLength: 25 }),
    leaver: fc.nat(),
    ranks: fc.array(fc.nat(), { minLength: 28, maxLength: 28 }),
  })
  .map(({ count, history, leaver, ranks }) => {
    const joiners = ranks.map(joiner);
    const next = (): Planned => joiners.pop() ?? joiner(0);
    let workers = settled([next(), next()], count);
    for (const step of history) {
      if (step === true) workers = settled([...workers, next()], count);
      else if (workers.length > 2) workers = settled(workers.toSpliced(Number(step) % workers.length, 1), count);
    }
    return { count, workers, newest: next(), others: workers.toSpliced(leaver % workers.length, 1) };
  });

describe('the plan', () => {
  it('gives away all partitions in shares that differ by at most one, whatever is claimed', async () => {
    await fc.assert(
      fc.property(anyWorkers(13), (workers) => {
        const sizes = sharesOf(workers, 13).map(({ length }) => length);
        expect(sizes.reduce((sum, size) => sum + size)).toBe(13);
        expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
      }),
    );
  });

  it('moves only the share of a worker that joins, and only that of one that leaves', async () => {
    await fc.assert(
      fc.property(changes, ({ count, workers, others, newest }) => {
        const joined = sharesOf([...workers, newest], count);
        for (const [at, { owns }] of workers.entries()) expect(owns).toEqual(expect.arrayContaining(joined[at] ?? []));
        expect(joined.at(-1)?.length).toBeLessThanOrEqual(Math.ceil(count / joined.length));
        const left = sharesOf(others, count);
        for (const [at, { owns }] of others.entries()) expect(left[at]).toEqual(expect.arrayContaining([...owns]));
      }),
    );
  });

  it('moves nothing between running workers if one joins while only some have taken over from one that has left', async () => {
    await fc.assert(
      fc.property(
        changes,
        fc.array(fc.boolean(), { minLength: 30, maxLength: 30 }),
        ({ count, others, newest }, isQuick) => {
          const running = settled(others, count).map((claims, at) => (isQuick[at] ? claims : (others[at] ?? claims)));
          const plan = planOf([...running, newest], count);
          for (const [at, { owns }] of running.entries())
            for (const index of owns) expect([at, running.length]).toContain(plan[index]);
        },
      ),
    );
  });

  it('gives a running worker a free partition, and only the new worker one that has an owner', () => {
    const workers = [{ ...joiner(0), owns: [0, 1, 2] }, { ...joiner(1), owns: [3] }, joiner(2)];

    expect(sharesOf(workers, 6)).toEqual([
      [0, 1],
      [3, 4],
      [2, 5],
    ]);
  });

  it('stays the same while the workers claim their shares in any order', async () => {
    await fc.assert(
      fc.property(
        changes,
        fc.array(fc.nat(), { maxLength: 3 }),
        fc.array(fc.nat()),
        ({ count, others }, joins, order) => {
          const workers = [...others, ...joins.map(joiner)];
          const shares = sharesOf(workers, count);
          for (const at of order.map((pick) => pick % workers.length)) {
            const { owns, rank } = workers[at] ?? joiner(0);
            workers[at] = { ...joiner(rank), owns, wants: shares[at]?.filter((index) => !owns.includes(index)) ?? [] };
            expect(sharesOf(workers, count)).toEqual(shares);
          }
        },
      ),
    );
  });

  it('stays the same when workers stand in on partitions that others want', async () => {
    const picks = fc.array(fc.tuple(fc.nat(), fc.option(fc.nat())), { minLength: 1 });
    await fc.assert(
      fc.property(changes, picks, ({ count, workers }, failing) => {
        fc.pre(count > 1);
        const standIns = new Map(failing.map(([index, at]) => [index % count, at === null ? at : at % workers.length]));
        const troubled = workers.map((worker, at) => ({
          ...worker,
          owns: indexes(count).filter((index) =>
            standIns.has(index) ? standIns.get(index) === at : worker.owns.includes(index),
          ),
          wants: worker.owns.filter((index) => standIns.has(index) && standIns.get(index) !== at),
        }));
        expect(sharesOf(troubled, count)).toEqual(workers.map(({ owns }) => owns));
      }),
    );
  });
});

describe('a membership', () => {
  it.each([1, partitionsMax])('of %i partitions has the released permits and limit, with 1,000 places', (count) => {
    const { permits, limit } = membershipOf('p', count);

    expect([permits, limit]).toEqual([999_999 + count, (1_000_000 + count) * 1_000]);
    expect(Math.floor(limit / permits)).toBe(1_000);
  });
});

describe('claims', () => {
  it('are absent from the marks of a newcomer and of a worker without partitions', () => {
    expect([calling, noClaims].map((text) => [text, claimsIn(text, 4)])).toEqual([
      ['-', none],
      ['.', none],
    ]);
  });

  it('are restored from their text', async () => {
    await fc.assert(
      fc.property(anyClaims(23), (claims) => void expect(claimsIn(claimsText(claims), 23)).toEqual(claims)),
    );
  });

  it('keep the format that processes of other releases read', () => {
    expect([claimsText(none), claimsText({ owns: [0, 1, 2, 3, 9], wants: [8] }), leaving]).toEqual([
      '',
      '~.5',
      'is leaving',
    ]);
  });

  it('fit into the metadata for the highest count', () => {
    expect(validateMetadata(claimsText({ owns: indexes(partitionsMax), wants: [] }))).toBeUndefined();
  });
});
