import type { Member } from '../../../raft/index.ts';
import { fleetVotersMin, isFounder } from './founder-rule.ts';
import type { MembershipDeps } from './member-proposals.ts';
import type { View } from './member-view.ts';

/** The next voters of a fleet. */
export interface NextVoters {
  readonly voters: readonly Member[];
  /** Those that lose their votes because they are silent. They stay as standbys, because they may only be paused. */
  readonly silent: readonly Member[];
}

/** Those of these members that can lose their places long before they count as dead. There are none outside a fleet. */
function silentOthersIn(members: readonly Member[], deps: MembershipDeps, now: number): readonly Member[] {
  const { settings, health, thresholds } = deps;
  const founders = deps.founders();
  if (founders === undefined || !settings().replacesDead) return [];
  return members.filter(
    (member) => !isFounder(member, founders) && health.of(member.id).silentMs(now) >= thresholds.urgentSilentMs,
  );
}

/**
 * Passes the votes of silent voters that are not founders to these standbys. If those are too few, the fleet shrinks as far as it
 * may by itself. Only silent voters go, so those that answer stay a majority.
 */
export function withoutSilentOthers(
  { voters, standbys }: { readonly voters: readonly Member[]; readonly standbys: readonly Member[] },
  view: View,
  deps: MembershipDeps,
): NextVoters {
  const candidates = silentOthersIn(voters, deps, view.now);
  // A standby whose disk has just begun to hang still counts as ready, and would be of no more use than a silent voter.
  const isUpToDate = ({ id }: Member): boolean =>
    view.progress.some((peer) => peer.id === id && peer.match >= view.commitIndex);
  const successors = standbys.filter(isUpToDate).slice(0, candidates.length);
  const dropsMax = deps.settings().hasAutoVoters ? Math.max(0, voters.length - fleetVotersMin) : 0;
  const silent = candidates.slice(0, successors.length + dropsMax);
  return { voters: [...voters.filter((voter) => !silent.includes(voter)), ...successors], silent };
}
