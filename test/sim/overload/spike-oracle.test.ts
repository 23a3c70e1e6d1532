import { expect, it } from 'vitest';
import type { OverloadConditions } from './conditions.ts';
import { SpikeOracle } from './spike-oracle.ts';

type Kinds = Record<string, [successes: number, tookMs: number, host?: string]>;

/** Makes a hundred calls of each kind, of which so many succeed after this time. Returns the violated rules. */
function judge(kinds: Kinds, conditions: Partial<OverloadConditions> = {}): readonly string[] {
  const time = { now: 0 };
  const rules: string[] = [];
  const oracle = new SpikeOracle({
    time,
    conditions: { timeoutMs: 900, population: 'few clients', ...conditions },
    journal: { violate: (rule) => void rules.push(rule) },
    count: () => undefined,
  });
  for (const [kind, [successes, tookMs, host = 'p1']] of Object.entries(kinds)) {
    time.now = 0;
    const calls = Array.from({ length: 100 }, (_, at) => oracle.called(`${kind} ${at}`, host));
    time.now = tookMs;
    for (const succeeded of calls.slice(0, successes)) succeeded();
  }
  oracle.judge(0, 1);
  return rules;
}

it('no kind of call may starve in a spike', () => {
  expect(judge({ 'own lock': [60, 1], 'busy semaphore': [21, 1], lease: [1, 1] })).toEqual([]);
  expect(judge({ 'own lock': [60, 1], 'busy semaphore': [19, 1] })).toEqual(['R9']);
  expect(judge({ 'own lock': [60, 1], lease: [0, 1] })).toEqual(['R9']);
});

it('own locks must succeed a third as often as jobs, and a tenth as often as a shared lock', () => {
  expect(judge({ 'own lock': [8, 1], job: [20, 1], 'busy semaphore': [74, 1] })).toEqual([]);
  expect(judge({ 'own lock': [7, 1], 'busy semaphore': [74, 1] })).toEqual(['R9']);
  expect(judge({ 'own lock': [20, 1], job: [74, 1] })).toEqual(['R9']);
  expect(judge({ 'own lock': [20, 1], 'busy semaphore': [20, 1], 'read lock': [74, 1] })).toEqual(['R9']);
});

it('single flights may all fail only among many clients with the shortest timeout', () => {
  const starved: Kinds = { 'own lock': [50, 300], 'single flight': [0, 1] };

  expect(judge(starved, { population: 'many clients', timeoutMs: 500 })).toEqual([]);
  expect(judge(starved, { population: 'many clients', timeoutMs: 1_000 })).toEqual(['R9']);
  expect(judge(starved, { population: 'few clients', timeoutMs: 500 })).toEqual(['R9']);
});

it('the writes and releases of holders must succeed in a spike, and not take far longer than a plain release', () => {
  expect(judge({ 'release of own lock': [100, 300], 'write of job': [100, 1_099] })).toEqual([]);
  expect(judge({ 'release of own lock': [100, 300], 'write of job': [100, 1_100] })).toEqual(['R10']);
  expect(judge({ 'release of own lock': [99, 300] })).toEqual(['R10']);
});

it('the release of a job also shows how long the cluster takes, and that of a shared lock does not', () => {
  const releases: Kinds = { 'release of own lock': [100, 300], 'release of job': [100, 1_000] };

  expect(judge({ ...releases, 'write of job': [100, 2_499] })).toEqual([]);
  expect(judge({ ...releases, 'write of job': [100, 2_500] })).toEqual(['R10']);
  expect(judge({ ...releases, 'release of read lock': [100, 2_500] })).toEqual(['R10']);
  expect(judge({ ...releases, 'release of job': [99, 1_000] })).toEqual(['R10']);
});

it('if a write of its process has given up, the write of a job may take two timeouts longer, but a release may not', () => {
  const givenUp: Kinds = { 'release of own lock': [100, 300], 'write of guarded write': [99, 300] };

  expect(judge({ ...givenUp, 'write of job': [100, 2_899] })).toEqual([]);
  expect(judge({ ...givenUp, 'write of job': [100, 2_900] })).toEqual(['R10']);
  expect(judge({ ...givenUp, 'write of job': [100, 1_100, 'p2'] })).toEqual(['R10']);
  expect(judge({ ...givenUp, 'release of read lock': [100, 1_100] })).toEqual(['R10']);
  expect(judge({ ...givenUp, 'write of guarded write': [100, 300], 'write of job': [100, 1_100] })).toEqual(['R10']);
});
