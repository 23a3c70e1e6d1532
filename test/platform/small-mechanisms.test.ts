import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import {
  Backoff,
  BoundedMap,
  backoffMs,
  codeOf,
  GrowingLimit,
  isLoopback,
  jittered,
} from '../../src/platform/index.ts';

describe('a back-off', () => {
  it('doubles from its minimum to its maximum, and begins again after a reset', () => {
    const backoff = new Backoff({ minMs: 100, maxMs: 500 });
    expect(Array.from({ length: 5 }, () => backoff.next())).toEqual([100, 200, 400, 500, 500]);
    backoff.reset();
    expect([backoff.ms, backoff.ms]).toEqual([100, 100]);
  });

  it('grows by another factor on request', () => {
    expect([0, 1, 2, 3].map((steps) => backoffMs({ minMs: 1, maxMs: 500, factor: 10 }, steps))).toEqual([
      1, 10, 100, 500,
    ]);
  });

  it('is a number after any count of steps, also with a minimum of zero', () => {
    expect([0, 1].map((minMs) => backoffMs({ minMs, maxMs: 500 }, 10_000))).toEqual([0, 500]);
  });

  it('is spread by jitter from the least share to all of it', () => {
    const always = (u32: number) => ({ u32: () => u32, hex: () => '' });
    expect([jittered(always(0), 100), jittered(always(0), 100, 0), jittered(always(2 ** 31), 100)]).toEqual([
      50, 0, 75,
    ]);
    expect(jittered(always(2 ** 32 - 1), 100)).toBeCloseTo(100);
  });

  it('grows as a time limit only after a step has used it up', () => {
    const limit = new GrowingLimit(100, 4);
    const after = (elapsedMs: number): number => {
      limit.took(elapsedMs);
      return limit.ms;
    };
    expect([50, 95, 100, 200, 400].map(after)).toEqual([100, 200, 200, 400, 400]);
  });
});

describe('a bounded map', () => {
  it('forgets the key that was set longest ago, whatever was read', () => {
    const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3);
    map.get('b');
    expect([...map.set('c', 4)]).toEqual([
      ['a', 3],
      ['c', 4],
    ]);
  });

  it('reports only what it has pushed out', () => {
    const evicted: unknown[] = [];
    const map = new BoundedMap<string, number>(1, (value, key) => evicted.push([key, value, map.has(key)]));
    map.set('a', 1).set('a', 2).set('b', 3).delete('b');
    expect(evicted).toEqual([['a', 2, false]]);
  });

  it('has the newest keys after any mixture of set, delete and clear', async () => {
    const step = fc.tuple(fc.constantFrom('set', 'set', 'set', 'set', 'set', 'set', 'delete', 'clear'), fc.nat(7));
    const check = fc.property(fc.nat(5), fc.array(step, { maxLength: 300, size: 'max' }), (sizeMax, steps) => {
      const map = new BoundedMap<number, number>(sizeMax);
      let newest: number[] = [];
      for (const [action, key] of steps) {
        map[action](key, key);
        newest = action === 'clear' ? [] : newest.filter((each) => each !== key);
        if (action === 'set' && newest.push(key) > sizeMax) newest.shift();
        expect([...map.keys()]).toEqual(newest);
      }
    });
    await fc.assert(check);
  });

  it('seldom searches for the oldest key from the start, which passes the place of each deleted key', () => {
    const map = new BoundedMap<number, number>(1_000);
    const search = vi.fn(map[Symbol.iterator]);
    map[Symbol.iterator] = search;

    for (let key = 0; key < 5_500; key += 1) map.set(key, key);

    expect(search).toHaveBeenCalledTimes(5);
  });

  it.each(['delete', 'clear'] as const)('keeps no value alive after it was emptied with %s', async (action) => {
    setFlagsFromString('--expose-gc');
    const map = new BoundedMap<number, object>(64);
    const fill = () => Array.from({ length: 70 }, (_, key) => new WeakRef(map.set(key, {}).get(key) ?? map));
    const values = fill();

    for (let key = 0; key < 70; key += 1) map[action](key);
    await nextTurn();
    runInNewContext('gc')();

    expect(values.filter((value) => value.deref() !== undefined)).toHaveLength(0);
    expect(map.size).toBe(0);
  });
});

it('codeOf reads a string from any thrown value, also from an error of another context', () => {
  const foreign: unknown = runInNewContext("Object.assign(new Error(), { code: 'ENOENT' })");
  expect([foreign, { code: 'TIMEOUT' }].map(codeOf)).toEqual(['ENOENT', 'TIMEOUT']);
  expect([{ code: 14 }, new Error(), 'ENOENT', null, undefined].flatMap((thrown) => codeOf(thrown) ?? [])).toEqual([]);
});

it('isLoopback accepts all of 127.0.0.0/8, and no text that only contains such an address', () => {
  const loopback = ['127.0.0.1', '127.255.0.9', '127.1', '::1', '::ffff:127.0.0.2', 'localhost', 'LocalHost.'];
  const others = ['', '0.0.0.0', '::', '128.0.0.1', '127.0.0.1.example', 'a.localhost', '1@127.0.0.1', '127.0.0.1/x'];
  expect([...loopback, ...others].filter(isLoopback)).toEqual(loopback);
});
