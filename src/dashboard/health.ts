import { contactOf, diagnose, type Finding, stateOf, summaryOf } from '../diagnosis/index.ts';
import type { NodeStatus } from '../gateway/index.ts';
import type { Health, Member } from './answers.ts';

/** The members, and whether they answer, as far as this node can know. `stored`: see `StatusWatch`. */
export function membersOf(status: NodeStatus, stored: ReadonlyMap<string, number>): readonly Member[] {
  const { leader, members } = status;
  const newest = Math.max(0, ...members.map(({ matchIndex = 0 }) => matchIndex));
  return members.map((member) => {
    const contact = contactOf(member, status);
    // A leader begins with 0 for every member.
    const isUnheard = member.matchIndex === 0 && contact === 'none';
    const index = isUnheard ? stored.get(member.id) : member.matchIndex;
    return {
      id: member.id,
      address: member.address,
      role:
        member.id === leader ? 'leader' : member.voter ? 'voter' : member.observer === true ? 'observer' : 'standby',
      contact,
      behind: index === undefined ? null : Math.max(0, newest - index),
      isBehindAtMost: isUnheard,
    };
  });
}

/**
 * Says in one sentence whether locks are granted, and adds the other findings that follow from the status of this one
 * node. `leaderlessMs`: for how long it has known no leader.
 */
export function healthOf(status: NodeStatus, leaderlessMs: number): Health {
  const { nodeId, role, reason = '' } = status;
  if (role === 'quarantined' || role === 'failed' || role === 'stopped') {
    const state = role === 'quarantined' ? 'is in quarantine' : role === 'failed' ? 'has failed' : 'is closed';
    const why = reason === '' ? '' : `${reason.replace(/\.$/, '')}. `;
    const sentence = `Node ${nodeId} ${state}, so this page cannot see the cluster.`;
    return { level: 'bad', sentence, detail: `${why}${askAnother}`, remarks: [] };
  }
  const state = stateOf({ answers: [{ endpoint: 'this page', status }], leaderlessMs });
  const findings = diagnose(state);
  const asSentence = (text: string): string => sentenceOf(text, [nodeId, ...state.members.map(({ id }) => id)]);
  const remarkOn = ({ message, remedy }: Finding): string => `${asSentence(message)} ${asSentence(remedy)}`;
  const error = findings.find(({ severity }) => severity === 'error');
  const warnings = findings.filter(({ severity }) => severity === 'warning');
  if (error === undefined) {
    const isAlone = state.members.filter(({ isVoter }) => isVoter).length === 1;
    const isWell = warnings.every(({ check }) => check === 'spare' && isAlone);
    const sentence = asSentence(summaryOf(state));
    return { level: isWell ? 'good' : 'warning', sentence, detail: '', remarks: warnings.map(remarkOn) };
  }
  const mayBeCutOff = state.leader === undefined && state.members.length > 1;
  const vantage = ` Seen from node ${nodeId}. If only ${nodeId} is cut off, the others continue without it.`;
  return {
    level: 'bad',
    sentence: asSentence(error.brief ?? error.message),
    detail: `${asSentence(error.remedy)}${mayBeCutOff ? vantage : ''}`,
    // The sentence names the missing members already.
    remarks: warnings.filter(({ check }) => check !== 'member' || error.check !== 'majority').map(remarkOn),
  };
}

const askAnother = 'Run "holdfast doctor" with the address of another node: it says what to do.';

/** A node id keeps its case. */
function sentenceOf(text: string, nodeIds: readonly string[]): string {
  const isName = nodeIds.includes(text.split(/[ ,]/, 1)[0] ?? '');
  return `${isName ? text : text.charAt(0).toUpperCase() + text.slice(1)}.`;
}
