import type { Mutant } from '../mutant.ts';

const killer = { tests: ['test/node/voters/working-voters.long.test.ts'] };

/** Bugs in judging which voters work, and whether one can stop. */
export const workingVoterMutants: readonly Mutant[] = [
  {
    id: 'new-cluster-beside-silent-voters',
    guard: 'doctor advises a new cluster only if the voters say themselves that their data is gone',
    in: 'majorityRemedy',
    find: 'missing.filter(hasNoData)',
    plant: "missing.filter((member) => hasNoData(member) || member.state === 'down')",
    killer: { tests: ['test/diagnosis/safe-advice.long.test.ts'] },
  },
  {
    id: 'stop-without-new-entry',
    guard: 'a voter counts for a stop only if it stores an entry that is newer than the question',
    in: 'StopChecks',
    find: 'lastIndex + 1',
    plant: 'lastIndex',
    killer,
  },
  {
    id: 'stop-beside-stopping-voter',
    guard: 'a voter that is stopping does not count for a stop',
    in: 'StopChecks',
    find: "code === 'SHUTTING_DOWN'",
    plant: 'false',
    killer,
  },
  {
    id: 'stop-without-successor',
    guard: 'a leader can stop only if the others reach each other',
    in: 'StopChecks',
    find: 'answers.get(id)?.ok === true',
    plant: 'answers.has(id)',
    killer,
  },
];
