import { expect, it } from 'vitest';
import { faults } from './faults.ts';
import { harmlessEvents } from './harmless.ts';
import { simulateHarmless, simulateLoss } from './simulate.ts';

// `npm run sim -- --layer losses` runs more seeds, and checks the share of each fault that is named.
it.each(Object.keys(faults))('a holder names the cause of its loss after the fault %s', async (fault) => {
  const without = ['mixed', 'harmless', ...Object.keys(faults).filter((other) => other !== fault)];
  for (const seed of [1, 2, 3]) {
    const { failure, counts, loss: message } = await simulateLoss(seed, { without });

    expect(failure?.report).toBeUndefined();
    expect(counts, message).toContainEqual([`${fault}: named`, 1]);
  }
});

it.each([874000454, 874001354])(
  'a client does not call nodes unreachable that it has not tried, in seed %i',
  async (seed) => {
    const { failure, loss: message } = await simulateLoss(seed);

    expect(failure?.report).toBeUndefined();
    expect(message).toContain('no leader was known');
  },
);

it('a guest may call its shared node unreachable if the others are down and it answers too late', async () => {
  const { failure, loss: message } = await simulateLoss(699011456);

  expect(failure?.report).toBeUndefined();
  expect(message).toContain('no node was reachable in time');
});

it.each([
  ['the client of a fleet', 1502, 'no answer within'],
  ['a client of isolated nodes', 6233, 'no answer within'],
  ['a client that has one node left', 3588, 'silent for at least'],
])('%s may call nodes unreachable that have no leader and answer too late', async (_, seed, reason) => {
  const without = ['harmless', ...Object.keys(faults).filter((fault) => fault !== 'late' && fault !== 'leaderless')];

  const { failure, counts, loss: message } = await simulateLoss(seed, { without });

  expect(failure?.report).toBeUndefined();
  expect(counts).toContainEqual(['nodes that answer too late are called unreachable', 1]);
  expect(message).toContain(reason);
});

it.each(harmlessEvents)('no lock is lost by this event: %s', (event) => {
  expect([1, 2, 3, 4, 5, 6].flatMap((seed) => simulateHarmless(seed, event) ?? [])).toEqual([]);
});
