import { expect, it } from 'vitest';
import { runSeeds } from './run-seeds.ts';
import { propertyTests } from './run-tests.ts';
import type { Failure } from './turn.ts';

const simulator = { name: 'toy', commandFor: (seed: number): string => `toy ${seed}` };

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

  const found = await runSeeds(simulator, { firstSeed: 1, seedsMax: 4, jobs: 1, signal, onFailure, workerArgs });

  expect(failures).toEqual([
    { text: 'toy: seed 2 violates a rule', command: 'toy 2' },
    { text: expect.stringContaining('crash in 3'), command: 'toy 3' },
  ]);
  expect(found).toEqual({ seeds: 4, counts: new Map([['grants', { times: 7, seeds: 3 }]]) });
});

it('a failure is reported while another seed runs, and the end of the turn abandons that seed', async () => {
  const ending = new AbortController();
  const turn = { firstSeed: 11, seedsMax: 100, jobs: 2, signal: ending.signal, onFailure: () => ending.abort() };

  expect(await runSeeds(simulator, { ...turn, workerArgs })).toMatchObject({ seeds: 1 });
});

it('the search finds the tests that import fast-check or the seed', () => {
  const files = propertyTests();

  expect(files).toContain('test/raft/quorum.test.ts');
  expect(files).toContain('test/table/deadlock-search.test.ts');
  expect(files).not.toContain('test/search/search.test.ts');
});
