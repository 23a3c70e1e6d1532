import type { Mutant } from '../mutant.ts';

const repeated = { tests: ['test/node/membership/repeated-changes.long.test.ts'] };
const interrupted = { tests: ['test/api/provider/interrupted-changes.long.test.ts'] };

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
  {
    id: 'change-answered-before-record',
    guard: 'the addition of a member that came back is answered only once it is recorded',
    in: 'MemberChanges',
    find: 'isOver && !this.#awaitsRecord(open))',
    plant: 'isOver)',
    killer: repeated,
  },
  {
    id: 'change-goes-on-while-completing',
    guard: 'a change whose end is being recorded makes no further step',
    in: 'MemberChanges',
    find: " || next === 'done' || open.isCompleting;",
    plant: " || next === 'done';",
    killer: repeated,
  },
  {
    id: 'change-unsent-goes-to-new-cluster',
    guard: 'a change that was not sent yet does not go to a new cluster',
    in: 'Administration',
    find: 'if (this.#clusterId === undefined || ',
    plant: 'if (this.#begun === undefined || ',
    killer: interrupted,
  },
  {
    id: 'change-of-disk-refused-at-step-down',
    guard: 'a replacement whose leader steps down has an unknown outcome',
    in: 'Replacements',
    find: "interrupted('the leader changed;",
    plant: "refused('the leader changed;",
    killer: interrupted,
  },
  {
    id: 'change-of-disk-refused-at-stop',
    guard: 'a replacement whose leader stops has an unknown outcome',
    in: 'Replacements',
    find: "interrupted('this node has stopped",
    plant: "refused('this node has stopped",
    killer: interrupted,
  },
];
