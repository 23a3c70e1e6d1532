import type { Mutant } from '../mutant.ts';

const repeated = { tests: ['test/node/membership/repeated-changes.long.test.ts'] };

/** Changes of administrators, which act at most once. */
export const changeMutants: readonly Mutant[] = [
  {
    id: 'change-without-identity',
    guard: 'all copies of a request belong to one call',
    in: 'MemberChanges',
    find: 'const { call = this.#records.newIdentity() } = request;',
    plant: 'const call = this.#records.newIdentity();',
    killer: repeated,
  },
  {
    id: 'change-overtaken-by-automatic-one',
    guard: 'a change that has reached its goal is recorded before the next one is made',
    in: 'MemberProposals',
    find: "    if (!this.#records.settle()) return 'busy';\n",
    plant: '',
    killer: { tests: ['test/node/membership/member-proposals.test.ts'] },
  },
  {
    id: 'change-without-step-unrecorded',
    guard: 'a change that has nothing to do is recorded too',
    in: 'MemberChanges',
    find: 'record !== undefined && isOver && !this.#awaitsRecord(open)',
    plant: 'isOver && !this.#awaitsRecord(open)',
    killer: repeated,
  },
  {
    id: 'change-forgotten-acts-again',
    guard: 'a call that the cluster may have forgotten is refused',
    in: 'ChangeRecords',
    find: 'call.since < this.#deps.table().adminChanges.forgottenUpTo',
    plant: 'call.since < 0',
    killer: repeated,
  },
  {
    id: 'change-never-stopped',
    guard: 'a later change of the same member stops an unfinished one',
    in: 'AdminChanges',
    find: "      if (isStopped) this.#put({ ...earlier, state: 'stopped' });\n",
    plant: '',
    killer: repeated,
  },
  {
    id: 'change-of-leader-unrecorded',
    guard: 'a repeated transfer of leadership does not take back a later one',
    in: 'LeaderTransfers',
    find: 'call && this.#records.beginTransfer(call, to)',
    plant: 'call && undefined',
    killer: repeated,
  },
];
