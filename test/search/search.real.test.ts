import { expect, it } from 'vitest';
import { commandFor, type Layer } from '../sim/layer.ts';
import { FixedRun } from './fixed-run.ts';
import { consecutive, runSeeds } from './run-seeds.ts';
import { propertyTests } from './run-tests.ts';
import { shrink } from './shrink.ts';
import type { Failure } from './turn.ts';

const workerArgs = [
  '-e',
  `process.on('message', (seed) => {
    if (seed === 3) throw new Error('crash in ' + seed);
    while (seed === 11);
    process.send({ counts: [['grants', seed], ['losses', 0]], failures: seed % 10 === 2 ? ['violates a rule'] : [] });
  })`,
];

it('the search goes on after a violation and a crash, names their commands, and sums the counts', async () => {
  const failures: Failure[] = [];
  const { signal } = new AbortController();
  const onFailure = (failure: Failure): void => void failures.push(failure);

  const found = await runSeeds('toy', { seeds: consecutive(1, 4), jobs: 1, signal, onFailure, workerArgs });

  expect(failures).toEqual([
    { text: 'toy: seed 2 violates a rule', command: 'npm run sim -- --layer toy --seed 2', seed: 2 },
    { text: expect.stringContaining('crash in 3'), command: 'npm run sim -- --layer toy --seed 3', seed: 3 },
  ]);
  expect(found).toEqual({ seeds: 4, counts: new Map([['grants', { times: 7, seeds: 3 }]]) });
});

it('a failure is reported while another seed runs, and the end of the turn abandons that seed', async () => {
  const ending = new AbortController();
  const turn = { seeds: consecutive(11, 100), jobs: 2, signal: ending.signal, onFailure: () => ending.abort() };

  expect(await runSeeds('toy', { ...turn, workerArgs })).toMatchObject({ seeds: 1 });
});

it('the search finds the tests that import fast-check or the seed', () => {
  const files = propertyTests();

  expect(files).toContain('test/raft/quorum.test.ts');
  expect(files).toContain('test/table/deadlock-search.long.test.ts');
  expect(files).not.toContain('test/search/search.real.test.ts');
});

it('a failure is shrunk to the faults and the time that it needs, and never to one of another rule', async () => {
  const run: Layer['run'] = (_, { without = [], safetyMs = 8_000 }) => {
    const failure = { rule: without.includes('d') ? 'other' : 'same', message: '', report: '' };
    return {
      steps: 0,
      virtualMs: 0,
      counts: [],
      hash: '',
      failure: without.includes('b') || safetyMs < 900 ? undefined : failure,
    };
  };
  const coverage = { seedsMin: 1, frequent: [], rare: [] };

  const options = await shrink(
    { name: 'toy', faults: [...'abcde'], coverage, run, faultsMsOf: () => 8_000 },
    7,
    'same',
  );

  expect(commandFor('toy', 7, options)).toBe(
    'npm run sim -- --layer toy --seed 7 --clients 0 --safety-ms 1000 --without a,c,e',
  );
});

it('further seeds follow the fixed ones only while an event is missing, and those that add one are named', () => {
  const run = new FixedRun([7, 2], ['grants', 'restores'], 100);
  const seeds: number[] = [];

  for (const seed of run.seeds()) {
    seeds.push(seed);
    run.add(seed, [
      ['grants', 1],
      ['restores', Number(seed === 4)],
    ]);
  }

  expect([seeds, run.useful, run.missing]).toEqual([[7, 2, 1, 3, 4], [7, 4], []]);
});

it('fixed seeds give up on an event that no seed reaches', () => {
  const run = new FixedRun([7], ['restores'], 2);

  expect([[...run.seeds()], run.missing]).toEqual([[7, 1, 2], ['restores']]);
});
