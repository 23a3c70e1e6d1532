import { expect, it } from 'vitest';
import { World } from '../world/world.ts';
import { features } from './features.ts';
import type { Round } from './rounds.ts';

type Work = (handle: { fencingToken: number }) => Promise<unknown>;

const handle = { fencingToken: 1 };
const runEachTime = async (work: Work) => ({ ran: true, value: await work(handle) });
const forgetful = {
  createLock: () => ({ use: (_: unknown, work: Work) => work(handle) }),
  createRegister: () => ({ get: async () => null, set: async () => undefined }),
};

it.each([
  ['guarded writes', 'E4: 0 is read after 1', forgetful],
  ['flights', 'E5: no work has returned 7', { singleFlight: async () => ({ value: 7 }) }],
  ['flights', 'E5: work with the token 1 begins', { singleFlight: (_: string, work: Work) => runEachTime(work) }],
  ['jobs', 'K1: slot', { oncePerTick: (_name: string, _slot: number, work: Work) => runEachTime(work) }],
  ['jobs', 'K2: a job wrongly reports', { oncePerTick: async () => ({ ran: true }) }],
])('two rounds of %s with a faulty provider violate %s', async (name, violation, provider) => {
  const world = new World(['a'], { seed: 1, ttlMs: 4_000 });
  const feature = features[name]?.(world);
  const round = { provider, clusterId: () => 'first', holds: () => true, work: async () => {} } as unknown as Round;

  await feature?.(round);
  await feature?.(round);

  expect([...world.journal.violations].map((each) => each.join(': '))).toEqual([expect.stringContaining(violation)]);
});
