import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Surface } from '../api-surface/surface.ts';
import { publicCalls, withoutScenario } from './calls.ts';
import { sweepLayer } from './layer.ts';
import { exceptions, listedOutcomes, pageOf } from './manual.ts';
import { scenarios } from './scenarios/index.ts';

// The test of the surface keeps this file equal to the declarations.
const surface: Surface = JSON.parse(readFileSync(new URL('../api-surface/released.txt', import.meta.url), 'utf8'));

const isPartOf = (call: string, excused: string): boolean => call === excused || call.startsWith(`${excused}.`);

function missingScenarios(of: Surface): readonly string[] {
  const swept = scenarios.filter(({ isPair }) => isPair !== true).map(({ name }) => name.replace(/,.*/, ''));
  const isExcused = (call: string): boolean => Object.keys(withoutScenario).some((excused) => isPartOf(call, excused));
  return publicCalls(of).filter((call) => !swept.includes(call) && !isExcused(call));
}

it('has a scenario for each public call that reaches the cluster', () => {
  expect(missingScenarios(surface)).toEqual([]);
});

it('notices a new public call without a scenario', () => {
  const members = { renameLock: { calls: [{ takes: [], gives: ['Promise<void>'] }] } };

  expect(missingScenarios({ entries: {}, types: { HoldfastClient: { direction: 'given', members } } })).toEqual([
    'provider.renameLock',
  ]);
});

it('excuses only calls that exist', () => {
  const calls = publicCalls(surface);

  expect(Object.keys(withoutScenario).filter((excused) => !calls.some((call) => isPartOf(call, excused)))).toEqual([]);
});

it.each(Object.entries(exceptions))('quotes the manual for the exception %s', (_, { page, quote }) => {
  expect(pageOf(page).replaceAll(/\s+/g, ' ')).toContain(quote);
});

it('reads the outcomes of each code from the manual', () => {
  expect(listedOutcomes('TIMEOUT')).toEqual(['applied', 'not-applied', 'unknown']);
  expect(listedOutcomes('SESSION_EXPIRED')).toEqual(['not-applied', 'unknown']);
  expect(listedOutcomes('INVALID_ARGUMENT')).toBeUndefined();
});

it('repeats one moment exactly', async () => {
  const seed = scenarios.findIndex(({ name }) => name === 'provider.acquireLock') + 1;
  const run = () => sweepLayer.run(seed, { moment: 'lost-answer:1' });

  const first = await run();

  expect(first.failure).toBeUndefined();
  expect(first.counts).toContainEqual(['lost answer', 1]);
  expect((await run()).hash).toBe(first.hash);
});
