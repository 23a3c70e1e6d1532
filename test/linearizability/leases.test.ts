import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type LeaseCall, LeaseOracle, type LeaseResult } from '../sim/workloads/lease-oracle.ts';
import { leaseScenarios } from './commands.ts';
import { checkHistory, describeVerdict } from './index.ts';
import { noBug, type PlantedBug } from './planted-bugs.ts';
import { RecordedSimulation } from './recorded-simulation.ts';
import { assertUntil, outcomeOf, runs } from './runs.ts';

it('leases and extensions of whole nodes under faults have only linearizable histories', {
  timeout: 3_600_000,
}, async () => {
  const missing = new Set([
    'take-lease leased',
    'take-lease busy',
    'extend-lease leased',
    'release-lease released',
    'extend extended',
  ]);
  const counting: PlantedBug = {
    ...noBug,
    changeAnswer: (request, answer) => {
      missing.delete(`${request.kind} ${answer.kind}`);
      return answer;
    },
  };
  await assertUntil(
    fc.property(leaseScenarios, (scenario) => {
      const verdict = checkHistory(new RecordedSimulation(scenario, counting).run());
      expect(verdict.passed, describeVerdict(verdict)).toBe(true);
    }),
    runs(25),
    () => missing.size === 0,
  );
});

it('a history is rejected if an extension changes the token', async () => {
  const bug: PlantedBug = {
    ...noBug,
    changeAnswer: ({ kind }, answer) =>
      kind === 'extend-lease' && answer.kind === 'leased' ? { ...answer, token: answer.token + 1 } : answer,
  };
  const isAccepted = fc.property(
    leaseScenarios,
    (scenario) => checkHistory(new RecordedSimulation(scenario, bug).runCommands()).verdict !== 'violation',
  );

  expect((await outcomeOf(isAccepted, { numRuns: 300, endOnFailure: true })).failed).toBe(true);
});

const term = (fencingToken: number): LeaseResult => ({ fencingToken, remaining: () => 100 });

type Step = readonly [at: number, kind: LeaseCall['kind'], id: string, result: LeaseResult];

it.each<readonly [string, readonly Step[], string | undefined]>([
  ['a grant after the term', [[200, 'lock', 'bob', term(2)]], undefined],
  [
    'a grant after a release',
    [
      [10, 'release', 'ann', true],
      [20, 'lock', 'bob', term(2)],
    ],
    undefined,
  ],
  ['a grant during the term', [[50, 'lock', 'bob', term(2)]], 'a lock was granted during a lease'],
  ['a refused extension', [[50, 'extend', 'ann', null]], 'a lease ended early'],
  ['an extension by another id', [[50, 'extend', 'bob', term(1)]], 'a token was granted twice'],
])('the oracle of leases judges %s', (_, steps, expected) => {
  const oracle = new LeaseOracle();
  for (const [from, kind, id, result] of [[0, 'tryAcquire', 'ann', term(1)] as const, ...steps]) {
    oracle.resolved(oracle.begin({ kind, name: 'x', id, from }), from + 1, result);
  }

  expect(oracle.violations()[0]?.split(':')[0]).toBe(expected);
});

it.each([
  { kind: 'tryAcquire', id: 'bob', token: 6, expected: undefined },
  { kind: 'extend', id: 'bob', token: 4, expected: undefined },
  { kind: 'tryAcquire', id: 'bob', token: 4, expected: 'a lease has a token that was superseded' },
  { kind: 'extend', id: 'bob', token: 5, expected: 'a token was granted twice' },
] as const)(
  'the oracle of leases judges $kind with token $token in another cluster than a lease with 5',
  ({ kind, id, token, expected }) => {
    const oracle = new LeaseOracle();
    oracle.resolved(oracle.begin({ kind: 'tryAcquire', name: 'x', id: 'ann', from: 0 }), 1, term(5));
    const later = oracle.begin({ kind, name: 'x', id, from: 50 });
    later.clusterId = 'restored';
    oracle.resolved(later, 51, term(token));

    expect(oracle.violations()[0]?.split(':')[0]).toBe(expected);
  },
);
