import type { CoreStatus } from '../../../raft/index.ts';
import type { Founders, MemberSettings } from '../../commands/index.ts';
import type { Logger } from '../../platform/index.ts';
import type { MemberProposals } from './member-proposals.ts';
import type { SilentMembers } from './silent-members.ts';

/** What a leader needs to choose other voters by itself. */
export interface VoterChangeDeps {
  readonly status: () => CoreStatus;
  readonly settings: () => MemberSettings;
  readonly founders: () => Founders | undefined;
  readonly proposals: MemberProposals;
  readonly silence: Pick<SilentMembers, 'msOf'>;
  readonly electionTimeout: number;
  readonly logger: Logger;
}
