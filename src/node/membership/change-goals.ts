import { type Configuration, type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { MemberSettings } from '../../commands/index.ts';
import type { ChangeRequest } from '../../gateway/index.ts';

/** The members and their settings, when no change is half done. */
export interface Membership {
  readonly configuration: Configuration;
  readonly settings: MemberSettings;
}

const policyFields = ['hasAutoVoters', 'replacesDead', 'deadAfterMs'] as const;

/** What the request changes. A later change of one of these stops it. */
export function subjectsOf(request: ChangeRequest): readonly string[] {
  if (request.kind === 'resize') return ['voters'];
  if (request.kind === 'policy') return policyFields.filter((name) => request[name] !== undefined);
  return request.nodeIds.map((nodeId) => `member ${nodeId}`);
}

/**
 * Whether the request needs no further step. `leaving`: the members that it had to remove when it began. A node that has joined
 * since, perhaps again under the same name, is not among them.
 */
export function isReached(request: ChangeRequest, leaving: readonly MemberId[], membership: Membership): boolean {
  const { configuration, settings } = membership;
  if (membersOf(configuration).some(({ id }) => leaving.includes(id))) return false;
  switch (request.kind) {
    case 'add':
      return isAdded(request, membership);
    case 'remove':
      return true;
    case 'resize':
      return configuration.voters.length === request.voters;
    case 'policy':
      return policyFields.every((name) => request[name] === undefined || request[name] === settings[name]);
    default:
      return request satisfies never;
  }
}

/** Whether the present leader is the one that a transfer has asked for. `former`: the leader that began it. */
export const isTransferred = (to: string | undefined, former: readonly MemberId[], leader: MemberId): boolean =>
  to === undefined ? !former.includes(leader) : nodeIdOf(leader) === to;

/** The best number of voters for this many members that could vote. */
export const votersFor = (members: number): number => (members < 3 ? 1 : members < 5 ? 3 : 5);

/** How many of the learners that a request adds as voters get a vote. With automatic voters, the number of members decides. */
export function votesToGive(learners: number, { configuration: { voters }, settings }: Membership): number {
  return Math.min(learners, settings.hasAutoVoters ? votersFor(voters.length + learners) - voters.length : learners);
}

function isAdded({ nodeIds, role }: ChangeRequest & { readonly kind: 'add' }, membership: Membership): boolean {
  const { configuration, settings } = membership;
  const isAmong = (members: Configuration['voters']) => (nodeId: string) =>
    members.some(({ id }) => nodeIdOf(id) === nodeId);
  if (!nodeIds.every((nodeId) => settings.observers.includes(nodeId) === (role === 'observer'))) return false;
  const learners = nodeIds.filter((nodeId) => !isAmong(configuration.voters)(nodeId));
  if (!learners.every(isAmong(configuration.learners))) return false;
  return role === 'voter' ? votesToGive(learners.length, membership) <= 0 : learners.length === nodeIds.length;
}
