import { expect, it } from 'vitest';
import type { OverloadConditions } from './conditions.ts';
import { SpikeOracle } from './spike-oracle.ts';

type Kinds = Record<string, [successes: number, tookMs: number]>;

/** Makes a hundred calls of each kind, of which so many succeed after this time. */
function judge(kinds: Kinds, conditions: Partial<OverloadConditions> = {}) {
  const time = { now: 0 };
  const rules: string[] = [];
  const counts: Record<string, number> = {};
  const oracle = new SpikeOracle({
    time,
    conditions: { timeoutMs: 900, population: 'few clients', ...conditions },
    journal: { violate: (rule) => void rules.push(rule) },
    count: (event) => {
      counts[event] = (counts[event] ?? 0) + 1;
    },
  });
  for (const [kind, [successes, tookMs]] of Object.entries(kinds)) {
    time.now = 0;
    const calls = Array.from({ length: 100 }, (_, at) => oracle.called(`${kind} ${at}`));
    time.now = tookMs;
    for (const succeeded of calls.slice(0, successes)) succeeded();
  }
  oracle.judge(0, 1);
  return { rules, counts };
}

it('no kind of call may starve in a spike', () => {
  expect(judge({ 'own lock': [60, 1], lease: [1, 1] }).rules).toEqual([]);
  expect(judge({ 'own lock': [60, 1], lease: [0, 1] }).rules).toEqual(['R9']);
});

it('single flights may all fail only among many clients with the shortest timeout', () => {
  const starved: Kinds = { 'own lock': [50, 300], 'single flight': [0, 1] };

  expect(judge(starved, { population: 'many clients', timeoutMs: 500 }).rules).toEqual([]);
  expect(judge(starved, { population: 'many clients', timeoutMs: 1_000 }).rules).toEqual(['R9']);
  expect(judge(starved, { population: 'few clients', timeoutMs: 500 }).rules).toEqual(['R9']);
});

it('shares and times are only counted', () => {
  const { rules, counts } = judge({ 'own lock': [7, 900], 'write of job': [100, 5_000] });

  expect(rules).toEqual([]);
  expect(counts).toMatchObject({
    'in a spike: own lock succeeds': 7,
    'in a spike: own lock fails': 93,
    'in a spike: write of job succeeds late': 100,
  });
});
