import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ChurnMap } from '../../src/commands/index.ts';

const key = fc.nat(20);

const step = fc.oneof(
  fc.record({ kind: fc.constantFrom('set', 'delete'), key }),
  fc.record({ kind: fc.constantFrom('next', 'next', 'end', 'churn', 'clear') }),
);

it('a churn map behaves like a Map, also if it changes a lot during an iteration', async () => {
  const seenIn = (
    map: Map<number, number> | ChurnMap<number, number>,
    steps: readonly { kind: string; key?: number }[],
  ) => {
    let iterator: Iterator<[number, number]> | undefined;
    return steps.map(({ kind, key = 0 }, at) => {
      if (kind === 'set') map.set(key, at);
      if (kind === 'clear') map.clear();
      for (let round = 0; kind === 'churn' && round < 4_096; round += 1) {
        map.set(-1, round);
        map.delete(-1);
      }
      if (kind === 'end') {
        iterator?.return?.();
        iterator = undefined;
      }
      if (kind === 'next') iterator ??= map[Symbol.iterator]();
      const result = kind === 'delete' ? map.delete(key) : kind === 'next' && iterator?.next();
      return [result, map.size, map.has(key), map.get(key), [...map.keys()], [...map.values()]];
    });
  };
  const property = fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
    expect(seenIn(new ChurnMap(), steps)).toEqual(seenIn(new Map(), steps));
  });
  await fc.assert(property);
});
