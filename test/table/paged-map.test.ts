import * as fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { PagedMap } from '../../src/table/collections/paged-map.ts';
import { SortedMap } from '../../src/table/collections/sorted-map.ts';
import { runs } from '../linearizability/runs.ts';

/** By code units the emoji comes before U+FF5E, and by code points after it. */
const anyName = fc.string({ unit: fc.constantFrom('a', 'b', '😀', '\uff5e', '\uffff'), maxLength: 3 });
const someNames = fc.array(anyName, { maxLength: 60, size: 'max' });

function mapOf(names: Iterable<string>): PagedMap<string> {
  const map = new PagedMap<string>();
  for (const name of names) map.set(name, name);
  return map;
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `${(at * 7_919) % count}`);

function comeAndGo(map: PagedMap<string>, times: number): void {
  for (let count = 0; count < times; count += 1) {
    map.set('brief', '');
    map.delete('brief');
  }
}

afterEach(() => vi.restoreAllMocks());

it('sorted names stay in order while their blocks are split and joined', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(someNames, someNames, anyName)), fc.integer({ min: 2, max: 9 }), (rounds, size) => {
      const [names, expected] = [new SortedMap<string>(size), new Set<string>()];
      for (const [added, deleted, first] of rounds) {
        for (const name of added) {
          names.set(name, name);
          expected.add(name);
        }
        for (const name of deleted) for (const each of [names, expected]) each.delete(name);
        const sorted = [...expected].sort();
        expect(names.range(first, '', 1_000)).toEqual(sorted.filter((name) => name >= first));
        for (const prefix of ['a', 'b', first]) {
          const inRange = sorted.filter((name) => name >= first && name.startsWith(prefix));
          expect(names.range(first, prefix, 7)).toEqual(inRange.slice(0, 7));
        }
      }
      for (const name of expected) names.delete(name);
      expect(names.range('', '', 1)).toEqual([]);
    }),
    { numRuns: runs(50) },
  );
});

it('a page has the first names of its range, whichever come and go between steps and pages', async () => {
  const page = fc.record({
    changes: fc.array(someNames, { minLength: 1, maxLength: 4 }),
    idle: fc.constantFrom(0, 0, 500),
    // Cut by code units, so it can end in half a character.
    prefix: fc.tuple(anyName, fc.nat(2)).map(([name, length]) => name.slice(0, length)),
    after: fc.option(anyName, { nil: undefined }),
    count: fc.integer({ min: 1, max: 50 }),
  });
  await fc.assert(
    fc.property(someNames, fc.array(page), fc.integer({ min: 1, max: 8 }), (first, pages, size) => {
      const [map, expected] = [mapOf(first), new Set(first)];
      const toggle = (names: readonly string[] = []): void => {
        for (const name of names) {
          if (!map.delete(name)) map.set(name, name);
          if (!expected.delete(name)) expected.add(name);
        }
      };
      for (const { changes, idle, prefix, after, count } of pages) {
        comeAndGo(map, idle);
        toggle(changes[0]);
        for (let step = 1; !map.prepare(size); step += 1) toggle(changes[step]);

        const inRange = [...expected].filter(
          (name) => name.startsWith(prefix) && (after === undefined || name > after),
        );
        expect(map.page(prefix, after, count)).toEqual(inRange.sort().slice(0, count));
        expect([...map.keys()]).toEqual([...expected]);
      }
    }),
    { numRuns: runs(100) },
  );
});

describe('the work for pages', () => {
  it('is none in a map that nobody has listed', () => {
    const added = vi.spyOn(SortedMap.prototype, 'set');

    comeAndGo(mapOf(numbered(100)), 10);

    expect(added).not.toHaveBeenCalled();
  });

  it('is spread over steps at first, which all readers share, however fast names come and go', () => {
    const map = mapOf(numbered(100));
    let steps = 1;

    for (; !map.prepare(10) && steps < 100; steps += 1) {
      for (const name of numbered(20)) map.set(`${steps}/${name}`, '');
      comeAndGo(map, 1_500);
    }

    expect(steps).toBe(10);
  });

  it.for([100, 5_000])('is then a few comparisons for each page, among %i that come and go', (size) => {
    const map = mapOf(numbered(size));
    map.prepare(size);
    const compared = vi.spyOn(String.prototype, 'startsWith');
    const scans = vi.spyOn(map, Symbol.iterator);

    for (let round = 0; round < 20; round += 1) {
      comeAndGo(map, 100);
      expect(map.page('', '5', 10)).toHaveLength(10);
      expect(map.page('5x', undefined, 10)).toEqual([]);
    }

    expect(compared.mock.calls.length).toBeLessThan(20 * 30);
    expect(scans).not.toHaveBeenCalled();
  });

  it('ends when many names have come and gone without a page', () => {
    const map = mapOf(numbered(100));
    map.page('', undefined, 1);
    comeAndGo(map, 500);
    const added = vi.spyOn(SortedMap.prototype, 'set');

    comeAndGo(map, 10);

    expect(added).not.toHaveBeenCalled();
  });
});
