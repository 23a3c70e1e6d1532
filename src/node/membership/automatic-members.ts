import {
  type Configuration,
  type CoreStatus,
  type Member,
  type MemberChange,
  type MemberId,
  memberId,
  membersOf,
  nodeIdOf,
  waitingLearner,
} from '../../../raft/index.ts';
import { type Failure, membersMax } from '../../gateway/index.ts';
import type { Duty } from '../duty.ts';
import { forgetFactor, presentMs } from '../health/thresholds.ts';
import type { JoinRequest } from '../peers/join-requests.ts';
import { votersMax } from './founder-rule.ts';
import type { MembershipDeps } from './member-proposals.ts';
import type { Replacements } from './replacements.ts';

/** How many standbys a cluster should have. */
const standbysWanted = 2;
const votersWanted = 5;

/** How long a place is kept for a process that starts its node, in milliseconds. */
const placeMs = 60_000;

/** How often a change is tried, in milliseconds. */
const pauseMs = 200;

/**
 * Lets processes join by themselves, at the leader of a cluster that has recorded its founders. Processes ask for a place
 * first, so that only those start a node that the cluster needs. Also replaces members that have lost their disks.
 */
export class AutomaticMembers implements Duty {
  readonly #deps: MembershipDeps;
  readonly #replacements: Replacements;
  /** Places for nodes that are about to join: until when, by node id. */
  readonly #places = new Map<string, number>();
  /** When a blank node tried to connect last. */
  readonly #seen = new Map<string, { readonly request: JoinRequest; readonly at: number }>();
  /** The new incarnations whose replacements are under way. */
  readonly #replacing = new Set<MemberId>();
  #triedAt = 0;

  constructor(deps: MembershipDeps, replacements: Replacements) {
    this.#deps = deps;
    this.#replacements = replacements;
  }

  /** Returns why this node has no place in the cluster; undefined if it has one now. */
  ask(nodeId: string, now: number): Failure | undefined {
    const { status, founders } = this.#deps;
    const members = membersOf(status().configuration);
    const isIn = (other: string): boolean => members.some(({ id }) => nodeIdOf(id) === other);
    if (isIn(nodeId)) {
      this.#places.set(nodeId, now + placeMs);
      return undefined;
    }
    const known = founders();
    if (known === undefined) {
      const text = 'this cluster has not recorded any founders, so nodes cannot join it automatically';
      return { code: 'NOT_READY', text: `${text}: see "holdfast members add"` };
    }
    const others = [...this.#places.keys()].filter((other) => other !== nodeId && !isIn(other)).length;
    const present = members.filter(({ id }) => !this.#isGone(id, now) && !this.#isObserver(id)).length + others;
    // Founders are needed most, because only they can take the vote of any other member.
    const most = known.nodeIds.includes(nodeId) ? membersMax : this.#wanted + standbysWanted;
    if (present >= most) {
      return { code: 'LIMIT_EXCEEDED', text: `the cluster has all ${present} members that it needs` };
    }
    this.#places.set(nodeId, now + placeMs);
    return undefined;
  }

  /** The node stops for good, perhaps before it was admitted. */
  cancel(nodeId: string): void {
    this.#places.delete(nodeId);
  }

  sweep(now: number): void {
    const { status: statusOf, founders, options, proposals } = this.#deps;
    const status = statusOf();
    // The founders of the options may not be recorded yet.
    if (founders() === undefined && options.founders === undefined) {
      this.#places.clear();
      this.#seen.clear();
      return;
    }
    if (now - this.#triedAt < pauseMs || !proposals.isIdle) return;
    this.#triedAt = now;
    for (const [nodeId, until] of this.#places) if (now >= until) this.#places.delete(nodeId);
    // During a replacement, the only possible change is to begin it again, with yet another disk of the same node.
    const waiting = waitingLearner(status.configuration);
    const replaceable = waiting === undefined ? status.configuration.voters : [waiting];
    const lost = replaceable.find(({ id }) => this.#hasLostDisk(id, now));
    if (lost !== undefined) return this.#replace(nodeIdOf(lost.id));
    const change = founders() === undefined || waiting !== undefined ? undefined : this.#next(status, now);
    if (change !== undefined) proposals.propose(change);
  }

  #next({ configuration }: CoreStatus, now: number): MemberChange | undefined {
    const { voters, learners } = configuration;
    const lost = learners.find(({ id }) => this.#hasLostDisk(id, now));
    if (lost !== undefined) {
      this.#places.set(nodeIdOf(lost.id), now + placeMs);
      return { kind: 'remove-learner', member: lost.id };
    }
    const standbys = learners.filter(({ id }) => !this.#isObserver(id));
    const forgotten = standbys.find(({ id }) => this.#isForgotten(id, now));
    if (forgotten !== undefined) return { kind: 'remove-learner', member: forgotten.id };
    const members = [...voters, ...learners];
    for (const nodeId of this.#places.keys()) {
      const request = this.#presentAs(nodeId, now);
      if (request === undefined) continue;
      const member = { id: memberId(nodeId, request.incarnation), address: request.address };
      // The place is taken. Otherwise a member that leaves at once would be admitted again.
      if (members.some(({ id }) => id === member.id)) this.#places.delete(nodeId);
      if (members.some(({ id }) => nodeIdOf(id) === nodeId)) continue;
      if (members.length < membersMax) return { kind: 'add-learner', member };
      const gone = learners.find(({ id }) => this.#isGone(id, now) && !this.#isObserver(id));
      if (gone !== undefined) return { kind: 'remove-learner', member: gone.id };
    }
    const surplus = this.#surplusStandby(configuration, now);
    return surplus && { kind: 'remove-learner', member: surplus.id };
  }

  /** Voters that were replaced come back as standbys, and must not fill the places that founders need. */
  #surplusStandby({ voters, learners }: Configuration, now: number): Member | undefined {
    const { settings, founders } = this.#deps;
    if (!settings().hasAutoVoters) return undefined;
    const isHeard = ({ id }: Member): boolean => this.#deps.health.of(id).silentMs(now) < presentMs;
    const standbys = learners.filter(
      (each) => isHeard(each) && this.#isConnected(each.id) && !this.#isObserver(each.id),
    );
    if (standbys.length <= standbysWanted || voters.length < this.#wanted || !voters.every(isHeard)) return undefined;
    return standbys.findLast(({ id }) => founders()?.nodeIds.includes(nodeIdOf(id)) !== true);
  }

  #replace(nodeId: string): void {
    const { logger, members } = this.#deps;
    const newcomer = memberId(nodeId, members.joinRequestOf(nodeId)?.incarnation ?? '');
    if (this.#replacing.has(newcomer)) return;
    this.#replacing.add(newcomer);
    logger.info({ nodeId }, `${nodeId} has lost its disk, and its new one takes its place`);
    this.#replacements.start(nodeId, (outcome) => {
      this.#replacing.delete(newcomer);
      if (!outcome.ok) logger.debug({ nodeId, reason: outcome.failure.text }, 'the disk is not replaced yet');
    });
  }

  /**
   * Whether a blank node with the same name is there, and the former process is gone. The change is safe even if that still
   * runs: the other voters decide.
   */
  #hasLostDisk(member: MemberId, now: number): boolean {
    const nodeId = nodeIdOf(member);
    const request = this.#presentAs(nodeId, now);
    const isOther = request !== undefined && memberId(nodeId, request.incarnation) !== member;
    return isOther && member !== this.#deps.status().self && !this.#isConnected(member);
  }

  #presentAs(nodeId: string, now: number): JoinRequest | undefined {
    const request = this.#deps.members.joinRequestOf(nodeId);
    if (request === undefined) return undefined;
    const seen = this.#seen.get(nodeId);
    // Each attempt to connect gives another object. The first one may be old, so it counts only when another follows.
    if (seen?.request !== request) {
      this.#seen.set(nodeId, { request, at: seen === undefined ? Number.NEGATIVE_INFINITY : now });
    }
    return now - (this.#seen.get(nodeId)?.at ?? 0) < presentMs ? request : undefined;
  }

  /** The voters that the cluster should have. */
  get #wanted(): number {
    const { settings, founders, status, options } = this.#deps;
    if (!settings().hasAutoVoters) return status().configuration.voters.length;
    const known = founders();
    return Math.min(votersWanted, options.onlyFoundersVote && known ? known.nodeIds.length : votersMax(known));
  }

  /** Only administrators add and remove observers. */
  #isObserver(member: MemberId): boolean {
    return this.#deps.settings().observers.includes(nodeIdOf(member));
  }

  #isConnected(member: MemberId): boolean {
    return this.#deps.health.of(member).isConnected;
  }

  /** A standby that can never vote is not waited for as long. */
  #isForgotten(member: MemberId, now: number): boolean {
    const { founders, health, settings, options } = this.#deps;
    const couldVote = options.onlyFoundersVote !== true || founders()?.nodeIds.includes(nodeIdOf(member)) === true;
    return health.of(member).silentMs(now) >= (couldVote ? forgetFactor : 1) * settings().deadAfterMs;
  }

  #isGone(member: MemberId, now: number): boolean {
    return this.#deps.health.of(member).silentMs(now) >= this.#deps.settings().deadAfterMs;
  }
}
