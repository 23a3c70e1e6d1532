import { type MemberId, nodeIdOf } from '../../../raft/index.ts';
import { sicknessTexts } from '../../gateway/index.ts';

/** Why a member cannot be counted on. */
export type Fault =
  | { readonly cause: 'disconnected' | 'silent' | 'reverted' | 'late' | 'catching-up' | 'stopping' }
  | { readonly cause: 'slow-answers'; readonly ms: number }
  | HangingDisk;

export interface HangingDisk {
  readonly cause: 'hanging-disk';
  readonly ms: number;
}

/** Undefined if the member has none. */
export type FaultOf = (member: MemberId) => Fault | undefined;

/** A phrase that follows the name of the member. */
export function describeFault(fault: Fault): string {
  switch (fault.cause) {
    case 'disconnected':
      return 'is not connected';
    case 'silent':
      return 'does not answer';
    case 'reverted':
      return 'has lost entries that it had stored';
    case 'late':
      return 'does not store new entries in time';
    case 'catching-up':
      return 'has not caught up with the log';
    case 'stopping':
      return 'is stopping';
    case 'slow-answers':
      return `keeps the leader waiting ${Math.round(fault.ms)} ms for its answers`;
    case 'hanging-disk':
      return `${sicknessTexts['hanging-disk']} (a write began ${Math.round(fault.ms)} ms ago)`;
    default:
      return fault satisfies never;
  }
}

/** A clause such as "b is not connected". */
export const describeMember = (member: MemberId, fault: Fault): string => `${nodeIdOf(member)} ${describeFault(fault)}`;

/** One clause for each of these members that has a fault. */
export const describeFaults = (members: readonly MemberId[], faultOf: FaultOf): readonly string[] =>
  members.flatMap((member) => {
    const fault = faultOf(member);
    return fault === undefined ? [] : [describeMember(member, fault)];
  });
