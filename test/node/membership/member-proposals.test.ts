import { expect, it, vi } from 'vitest';
import { MemberProposals } from '../../../src/node/membership/member-proposals.ts';

// An automatic change could take back the last step of a call. Without its record, the call would then make that step again.
it('no change of members is proposed until the calls that have reached their goals are recorded', () => {
  const configuration = { voters: [], outgoing: [], learners: [] };
  const status = () => ({ leads: true, configuration, configIndex: 1, commitIndex: 1 });
  const [proposeChange, settle] = [vi.fn(), vi.fn().mockReturnValueOnce(false).mockReturnValue(true)];
  const proposals = new MemberProposals({ status, table: () => ({}), proposeChange } as never, { settle }, () => false);
  const propose = () => proposals.propose({ kind: 'remove-learner', member: 'd@1' });

  expect([propose(), proposeChange.mock.calls.length]).toEqual(['busy', 0]);
  expect([propose(), proposeChange.mock.calls.length]).toEqual(['proposed', 1]);
});
