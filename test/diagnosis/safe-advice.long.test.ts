import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Answer, diagnose, stateOf } from '../../src/diagnosis/index.ts';
import type { NodeStatus } from '../../src/gateway/index.ts';

/** What is true of a voter, and what the observer gets from it. Every way to fail can hide a node that runs. */
const voter = fc.record({
  truth: fc.constantFrom('connected', 'connected', 'cut-off', 'ended', 'blank', 'quarantined'),
  sight: fc.oneof(
    fc.constant('answer'),
    fc.constantFrom('refused', 'timeout', 'denied', 'expired', 'other', 'unasked', 'namesake', 'stranger'),
  ),
});

const worlds = fc.record({ voters: fc.array(voter, { minLength: 1, maxLength: 5 }), isFleet: fc.boolean() });

type World = typeof worlds extends fc.Arbitrary<infer Value> ? Value : never;

const isMajority = ({ voters }: World, truths: readonly string[]): boolean =>
  2 * voters.filter(({ truth }) => truths.includes(truth)).length > voters.length;

function statusIn(world: World, at: number, truth: string): NodeStatus {
  const { voters, isFleet } = world;
  const levels = { min: 1, max: 6 };
  const figures = { term: 1, commitIndex: 1, appliedIndex: 1, levels };
  const own = { ...figures, nodeId: `n${at}`, reason: undefined, leader: undefined, members: [] };
  if (truth === 'blank') return { ...own, role: truth, clusterId: undefined };
  if (truth === 'quarantined') return { ...own, role: truth, clusterId: 'x' };
  const members = voters.map((other, place) => ({
    id: `n${place}`,
    address: `n${place}:7400`,
    voter: true,
    matchIndex: undefined,
    ...(place === at || (truth === 'connected' && other.truth === truth) ? { levels, silentMs: 0 } : {}),
  }));
  const member = { ...own, clusterId: 'x', members, ...(isFleet ? { founders: members.map(({ id }) => id) } : {}) };
  if (truth !== 'connected' || !isMajority(world, [truth])) return { ...member, role: 'candidate' };
  const first = voters.findIndex((other) => other.truth === truth);
  return { ...member, role: at === first ? 'leader' : 'follower', leader: `n${first}` };
}

function adviceIn(world: World): string {
  const answers = world.voters.flatMap(({ truth, sight }, at): readonly Answer[] => {
    const endpoint = `n${at}:7400`;
    const silence = { endpoint, error: 'it fails' };
    if (sight === 'unasked') return [];
    if (sight === 'namesake') return [{ endpoint: 'other:7400', status: statusIn(world, at, 'blank') }];
    if (sight === 'stranger') return [{ endpoint, status: { ...statusIn(world, at, 'cut-off'), clusterId: 'y' } }];
    if (sight !== 'answer') return [{ ...silence, cause: sight === 'other' ? undefined : sight }];
    return [truth === 'ended' ? { ...silence, cause: 'refused' } : { endpoint, status: statusIn(world, at, truth) }];
  });
  return diagnose(stateOf({ answers }))
    .map(({ remedy }) => remedy)
    .join('\n');
}

it.each([
  {
    claim: 'a new cluster is advised only if no majority has its data',
    steps: /new cluster|restore|wipe|unseal|without --join|The majority is lost/,
    isSafe: (world: World) => !isMajority(world, ['connected', 'cut-off', 'ended']),
  },
  {
    claim: 'giving up one disk is advised only while a majority works',
    steps: /holdfast replace [n-]|A disk is lost|empty/,
    isSafe: (world: World) => isMajority(world, ['connected']),
  },
])('$claim, whatever the observer sees', async ({ steps, isSafe }) => {
  let advised = 0;
  const property = fc.property(worlds, (world) => {
    const advice = adviceIn(world);
    if (!steps.test(advice)) return;
    advised += 1;
    expect(isSafe(world), advice).toBe(true);
  });

  await fc.assert(property, { numRuns: 3_000 });

  expect(advised).toBeGreaterThan(10);
});
