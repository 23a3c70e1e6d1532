import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Configuration } from '../../raft/index.ts';
import { isQuorum, majority, reachedByQuorum } from '../../raft/quorum.ts';
import { member } from './entries.ts';

const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'];

const configurations: fc.Arbitrary<Configuration> = fc.record({
  voters: fc.subarray(ids, { minLength: 1 }).map((some) => some.map(member)),
  outgoing: fc.subarray(ids).map((some) => some.map(member)),
  learners: fc.constant([]),
});

/** Is there, in each part, a majority for which `holds` is true? By counting. */
function quorumHolds({ voters, outgoing }: Configuration, holds: (id: string) => boolean): boolean {
  const parts = outgoing.length === 0 ? [voters] : [voters, outgoing];
  return parts.every((part) => part.filter(({ id }) => holds(id)).length * 2 > part.length);
}

test('the quorum index is the highest on a majority of each voter set, for any acknowledgements (S26)', async () => {
  const acknowledgements = fc.array(fc.tuple(fc.constantFrom(...ids), fc.integer({ min: 0, max: 12 })), {
    maxLength: 60,
  });

  await fc.assert(
    fc.property(configurations, acknowledgements, (configuration, acks) => {
      const match = new Map<string, number>();
      for (const [id, index] of acks) {
        match.set(id, Math.max(match.get(id) ?? 0, index));
        const reached = reachedByQuorum(configuration, (each) => match.get(each) ?? 0);

        expect(quorumHolds(configuration, (each) => (match.get(each) ?? 0) >= reached)).toBe(true);
        expect(quorumHolds(configuration, (each) => (match.get(each) ?? 0) > reached)).toBe(false);
      }
    }),
    { numRuns: 300 },
  );
});

test('members are a quorum exactly if they are a majority of each voter set', async () => {
  await fc.assert(
    fc.property(configurations, fc.subarray([...ids, 'stranger']), (configuration, members) => {
      expect(isQuorum(configuration, new Set(members))).toBe(quorumHolds(configuration, (id) => members.includes(id)));
    }),
    { numRuns: 300 },
  );
});

test('a majority is more than half, for even numbers too', () => {
  expect([1, 2, 3, 4, 5, 6, 7].map(majority)).toEqual([1, 2, 2, 3, 3, 4, 4]);
});

test('an empty configuration has no quorum', () => {
  const empty: Configuration = { voters: [], outgoing: [], learners: [] };

  expect(isQuorum(empty, new Set(ids))).toBe(false);
  expect(reachedByQuorum(empty, () => 9)).toBe(Number.NEGATIVE_INFINITY);
});
