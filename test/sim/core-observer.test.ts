import { expect, it } from 'vitest';
import type { CoreStatus } from '../../raft/index.ts';
import { drawCoreConditions } from './core-conditions.ts';
import { CoreObserver } from './core-observer.ts';
import { CoreSimulation } from './core-simulation.ts';
import { InvariantChecker } from './invariant-checker.ts';
import { noMutant } from './mutant.ts';

type Step = readonly [CoreStatus['role'], term: number];

/** Shows these steps of one member to the checker. Each list is one run of its process. */
function observe(...runs: readonly (readonly Step[])[]): InvariantChecker {
  const [process] = new CoreSimulation(drawCoreConditions(1), { mutant: noMutant, ignoredRules: [] }).up;
  if (process?.status === undefined) throw new Error('no member runs');
  const { status, disk } = process;
  const checker = new InvariantChecker();
  for (const steps of runs) {
    const observer = new CoreObserver(checker, { disk: disk.log, status, restored: disk.restored });
    for (const [role, term] of steps) observer.stepped({ ...status, role, term });
  }
  return checker;
}

const leads: Step = ['leader', 1];

it('I23 reports a member that leads a term again after it has stepped down', () => {
  expect(() => observe([leads, ['follower', 1], leads])).toThrow('leads term 1 a second time');
});

it('I23 reports a member that leads a term again after a restart', () => {
  expect(() => observe([leads], [leads])).toThrow('leads term 1 a second time');
});

it('I23 allows a member to go on leading, and to lead later terms', () => {
  expect(() => observe([leads, leads, ['leader', 2]], [['leader', 3]])).not.toThrow();
});

it('an election counts as won by a late vote only if a pre-candidate leads its own term', () => {
  const timely = observe([['pre-candidate', 0], leads]);
  const late = observe([['pre-candidate', 1], leads]);

  expect([timely, late].map(({ counts }) => counts.get('elections won by a late vote'))).toEqual([undefined, 1]);
});
