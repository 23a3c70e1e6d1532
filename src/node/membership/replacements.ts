import {
  type Configuration,
  isJoint,
  type Member,
  type MemberId,
  memberId,
  nodeIdOf,
  type ProposalAnswer,
  type Refusal,
} from '../../../raft/index.ts';
import type { AdminOutcome } from '../../gateway/index.ts';
import type { DutyDeps } from '../duty.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';
import type { ProposeChange } from './member-proposals.ts';

type Done = (outcome: AdminOutcome) => void;

interface Replacement {
  readonly member: MemberId;
  readonly done: Done;
  /** The new node is, or was, in the configuration. */
  hasJoined: boolean;
}

interface ReplacementsDeps extends Pick<DutyDeps, 'thresholds' | 'options' | 'clock' | 'status'> {
  readonly members: Pick<PeerRegistry, 'joinRequestOf' | 'provenProcess'>;
  readonly proposeChange: ProposeChange;
}

/** For this long after a replacement, a request for it counts as repeated by a caller that did not get the answer. */
const repeatMsMax = 60_000;

const refused = (text: string): AdminOutcome => ({ ok: false, failure: { code: 'INVALID_ARGUMENT', text } });

/** The replacement may go on without this node. */
const interrupted = (text: string): AdminOutcome => ({ ok: false, failure: { code: 'CONNECTION', text } });

const noBlankNode = (member: MemberId): AdminOutcome =>
  refused(`no blank node called ${nodeIdOf(member)} has asked to join: start it with an empty data directory first`);

/** Explains the core's refusal to the administrator. */
const refusalTexts: Readonly<Record<Refusal, string>> = {
  'not-leader': 'the leader changed: try again',
  'no-quorum': 'a replacement needs a quorum, but too few voters answer',
  overloaded: 'the leader is overloaded: try again',
  transferring: 'leadership is being handed over: try again',
  'change-in-progress': 'another change of members is under way, or the leader has only just been elected: try again',
  'not-caught-up': 'the new node is not up to date yet: try again',
  'no-new-quorum': 'the new voters would have no majority: start them first',
  'bad-change': 'it is not a voter of this cluster, or has already been replaced',
};

/**
 * Replacements of members that were requested at this leader. Each is answered when the cluster has completed it. This is no
 * `Duty`, because a follower notes completed replacements too: their requests may be repeated when it leads.
 */
export class Replacements {
  readonly #deps: ReplacementsDeps;
  /** The core has not answered their proposals yet. */
  readonly #asked = new Set<Replacement>();
  #underWay: Replacement[] = [];
  #repeated: { readonly member: MemberId; readonly done: Done; readonly requestedAt: number }[] = [];
  /** The voters of the last applied configuration that was not joint. */
  #voters: readonly Member[] = [];
  /** When voters took the place of a former incarnation. */
  readonly #completedAt = new Map<MemberId, number>();

  constructor(deps: ReplacementsDeps) {
    this.#deps = deps;
  }

  /** Call it only while this node leads. Proposes nothing if the same replacement is under way or has just been completed. */
  start(nodeId: string, done: Done): void {
    const { status, members, proposeChange } = this.#deps;
    const { configuration } = status();
    const current = configuration.voters.find((voter) => nodeIdOf(voter.id) === nodeId);
    if (current === undefined) {
      const isLearner = configuration.learners.some((learner) => nodeIdOf(learner.id) === nodeId);
      if (!isLearner) return done(refused(`no voter of this cluster is called ${nodeId}`));
      const command = `"holdfast members add ${nodeId}", with --standby or --observer to keep that role`;
      return done(refused(`${nodeId} does not vote: use ${command}`));
    }
    const joinRequest = members.joinRequestOf(nodeId);
    if (joinRequest === undefined || memberId(nodeId, joinRequest.incarnation) === current.id) {
      return this.#repeat(current.id, configuration, done);
    }
    const replacement = { member: memberId(nodeId, joinRequest.incarnation), done, hasJoined: false };
    if (configuration.learners.some((learner) => learner.id === replacement.member)) {
      this.#underWay.push(replacement);
      return;
    }
    this.#asked.add(replacement);
    const member = { id: replacement.member, address: joinRequest.address };
    proposeChange({ kind: 'replace', member, replaces: current.id }, (answer) => this.#answered(replacement, answer));
  }

  /** No blank node waits, so the request is valid only if it repeats an earlier one. */
  #repeat(voter: MemberId, configuration: Configuration, done: Done): void {
    const now = this.#deps.clock.now();
    const learner = configuration.learners.find(({ replaces }) => replaces === voter);
    const completedAt = this.#completedAt.get(voter) ?? Number.NEGATIVE_INFINITY;
    const member = learner?.id ?? voter;
    const isConnected = this.#deps.members.provenProcess(member) !== undefined;
    if (!isConnected) done(noBlankNode(voter));
    else if (learner !== undefined || this.#isSuccessor(voter)) this.#underWay.push({ member, done, hasJoined: false });
    else if (now - completedAt < repeatMsMax) this.#repeated.push({ member, done, requestedAt: now });
    else done(noBlankNode(voter));
  }

  /**
   * Answers requests for completed replacements once the new voter has proved that it still runs. An open connection
   * does not prove it, nor does a message that was already on its way. A leader that is cut off steps down within two
   * election timeouts, so only after that time is the silence known to be the voter's. Call it once per heartbeat
   * interval.
   */
  sweep(now: number): void {
    if (this.#repeated.length === 0) return;
    const { self, role, progress } = this.#deps.status();
    const { heartbeatIntervalMs } = this.#deps.options.timings;
    const open = this.#repeated;
    this.#repeated = [];
    for (const request of open) {
      const { member, done, requestedAt } = request;
      const isHeard = progress.some(
        ({ id, contactAt }) => id === member && contactAt > requestedAt + heartbeatIntervalMs,
      );
      if (isHeard || member === self) done({ ok: true });
      else if (role !== 'leader') done(interrupted(refusalTexts['not-leader']));
      else if (now - requestedAt < this.#deps.thresholds.replacedSilentMs) this.#repeated.push(request);
      else done(noBlankNode(member));
    }
  }

  /** Whether another incarnation of this member is among the applied voters. */
  #isSuccessor(member: MemberId): boolean {
    return this.#voters.some(({ id }) => id !== member && nodeIdOf(id) === nodeIdOf(member));
  }

  #recordVoters(voters: readonly Member[], now: number): void {
    for (const [member, at] of this.#completedAt) if (now - at >= repeatMsMax) this.#completedAt.delete(member);
    for (const { id } of voters) if (this.#isSuccessor(id)) this.#completedAt.set(id, now);
    this.#voters = voters;
  }

  #answered(replacement: Replacement, answer: ProposalAnswer): void {
    if (!this.#asked.delete(replacement)) return;
    if (answer.kind !== 'accepted') return replacement.done(refused(refusalTexts[answer.reason]));
    this.#endOvertaken(replacement.member);
    this.#underWay.push(replacement);
  }

  /**
   * A new replacement of the same node supersedes an earlier one, whose new member was lost before it became a voter.
   */
  #endOvertaken(member: MemberId): void {
    const isOvertaken = (other: Replacement): boolean =>
      other.member !== member && nodeIdOf(other.member) === nodeIdOf(member);
    const overtaken = this.#underWay.filter(isOvertaken);
    this.#underWay = this.#underWay.filter((other) => !isOvertaken(other));
    for (const { done } of overtaken) done(refused('another new incarnation has taken its place in the meantime'));
  }

  /** This node stops, so all open replacements fail. */
  close(): void {
    const open = [...this.#asked, ...this.#underWay, ...this.#repeated];
    this.#repeated = [];
    this.#asked.clear();
    this.#underWay = [];
    for (const { done } of open) done(interrupted('this node has stopped: see "holdfast status" on another node'));
  }

  /**
   * Answers the replacements that are complete. If this node is no longer the leader, the others fail, and the next
   * leader continues them.
   */
  settle(configuration: Configuration, leads: boolean, now: number): void {
    if (configuration.voters !== this.#voters && !isJoint(configuration)) this.#recordVoters(configuration.voters, now);
    if (this.#underWay.length === 0) return;
    const isIn = (member: MemberId): boolean =>
      !isJoint(configuration) && configuration.voters.some((voter) => voter.id === member);
    const isLearner = (member: MemberId): boolean => configuration.learners.some(({ id }) => id === member);
    const open = this.#underWay;
    this.#underWay = [];
    for (const replacement of open) {
      const { member, done } = replacement;
      const wasRemoved = replacement.hasJoined && !isJoint(configuration) && !isLearner(member);
      replacement.hasJoined ||= isLearner(member);
      if (isIn(member)) done({ ok: true });
      else if (wasRemoved) done(refused('the new node was removed before it could vote'));
      else if (leads) this.#underWay.push(replacement);
      else done(interrupted('the leader changed; the new one continues the replacement: see "holdfast status"'));
    }
  }
}
