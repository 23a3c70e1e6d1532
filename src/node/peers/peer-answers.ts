import { memberId } from '../../../raft/index.ts';
import type { PeerAnswer, PeerQuestion, PeerTransport, Refused } from '../../transport/index.ts';
import { inquiryMsMax } from './original-inquiry.ts';
import type { PeerRegistry } from './peer-registry.ts';

export interface PeerAnswersDeps {
  readonly members: PeerRegistry;
  readonly ask: PeerTransport['ask'];
  readonly isLeader: () => boolean;
  /** See `Store.confirmDirectory`. False unless this node is a running member. */
  readonly confirmDirectory: (done: (isConfirmed: boolean) => void) => void;
}

/**
 * The other side of an `OriginalInquiry`. A peer passes the question on to the process that it is linked to. The link alone
 * proves nothing: it outlasts a power loss, and a process outlasts the loss of its volume.
 */
export function answerQuestion(
  { about, to, from }: PeerQuestion,
  { members, ask, isLeader, confirmDirectory }: PeerAnswersDeps,
  done: (answer: PeerAnswer | Refused) => void,
): void {
  const answer = (runsAt: string | undefined): void => done({ runsAt, isLeader: isLeader() });
  if (about === 'directory') {
    // A proxy can pass the question to the newcomer itself, if that has the address of its former process.
    if (to !== members.boot) return answer(undefined);
    return confirmDirectory((isConfirmed) => answer(isConfirmed ? members.own.address : undefined));
  }
  const refused = members.refusalOfCluster(from);
  if (refused !== undefined) return done(refused);
  const { nodeId } = members.identity;
  // The handshake at this address will be refused too, and logged then.
  if (to !== nodeId) return done({ code: 'NOT_READY', text: `expected node ${to} there, found ${nodeId}` });
  const linked = members.introductionOf(memberId(from.nodeId, from.incarnation));
  if (linked === undefined || linked.boot === from.boot) return answer(undefined);
  const question: PeerQuestion = { about: 'directory', to: linked.boot, from: members.hello() };
  ask(from.nodeId, question, inquiryMsMax, (reply) => answer(reply?.runsAt));
}
