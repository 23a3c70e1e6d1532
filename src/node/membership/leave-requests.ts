import {
  type CoreStatus,
  type Member,
  type MemberChange,
  type MemberId,
  membersOf,
  nodeIdOf,
} from '../../../raft/index.ts';
import type { AdminOutcome, Failure } from '../../gateway/index.ts';
import { fleetVotersMin } from './founder-rule.ts';
import { isSettled, readyStandbysIn, setVoters, standbysIn } from './member-view.ts';
import type { VoterChangeDeps } from './voter-change-deps.ts';

interface LeaveRequest {
  readonly nodeId: string;
  /** The members with this name at the time of the request. A node that joins later under the name is not meant. */
  readonly members: readonly MemberId[];
  readonly startedAt: number;
  readonly done: (outcome: AdminOutcome) => void;
}

/** How long a request may take, in milliseconds. */
const msMax = 5_000;

/** The most requests that are under way. */
const openMax = 64;

/**
 * Removes members that stop for good, at the leader. Any number of them can ask at the same time, as in a scale-down.
 *
 * A voter passes its vote to a standby, which makes it a standby itself, and is then removed like any other standby. Without a
 * standby, it leaves only if the remaining voters are enough.
 */
export class LeaveRequests {
  readonly #deps: VoterChangeDeps;
  #open: readonly LeaveRequest[] = [];
  /** The core has refused the last proposal. */
  #isPaused = false;

  constructor(deps: VoterChangeDeps) {
    this.#deps = deps;
  }

  /** Call it only while this node leads. The work begins at the end of the turn. */
  start(nodeId: string, now: number, done: (outcome: AdminOutcome) => void): void {
    if (this.#open.length >= openMax) {
      return done({ ok: false, failure: { code: 'OVERLOADED', text: `${openMax} such requests are under way` } });
    }
    const members = membersOf(this.#deps.status().configuration).flatMap(({ id }) =>
      nodeIdOf(id) === nodeId ? [id] : [],
    );
    this.#open = [...this.#open, { nodeId, members, startedAt: now, done }];
  }

  /** Call it at the end of each turn. */
  turnEnded(now: number): void {
    if (this.#open.length === 0) return;
    const status = this.#deps.status();
    for (const request of this.#open) this.#settle(request, status, now);
    if (this.#isPaused || !this.#deps.proposals.isIdle) return;
    // Voters come first, because a dead one does more harm than a dead standby. The leader is last: it ends all requests.
    const { voters, learners } = status.configuration;
    const isLeader = ({ id }: Member): boolean => id === status.self;
    for (const member of [...voters.filter((each) => !isLeader(each)), ...learners, ...voters.filter(isLeader)]) {
      const request = this.#requestOf(member);
      if (request !== undefined && this.#remove(member, request, now)) return;
    }
  }

  /** Call it once per heartbeat interval. */
  sweep(): void {
    this.#isPaused = false;
  }

  /** This node stops. */
  close(): void {
    const failure: Failure = { code: 'CONNECTION', text: 'this node has stopped: try again at another one' };
    for (const request of this.#open) this.#end(request, { ok: false, failure });
  }

  #settle(request: LeaveRequest, status: CoreStatus, now: number): void {
    const isGone = isSettled(status) && !membersOf(status.configuration).some(({ id }) => request.members.includes(id));
    if (isGone) return this.#end(request, { ok: true });
    if (status.role !== 'leader') {
      return this.#end(request, { ok: false, failure: { code: 'CONNECTION', text: 'the leader changed: try again' } });
    }
    if (now - request.startedAt >= msMax) this.#refuse(request, 'the change takes too long: see "holdfast members"');
  }

  /** Proposes the next step for this member, or refuses its request. Returns whether it has proposed one. */
  #remove(member: Member, request: LeaveRequest, now: number): boolean {
    const { status, settings, founders, silence, electionTimeout } = this.#deps;
    const { voters, learners } = status().configuration;
    if (!voters.includes(member)) return this.#propose([{ kind: 'remove-learner', member: member.id }]) === 'proposed';
    // The replacement of a lost disk blocks all other changes. It may be that of a node that leaves.
    if (learners.some(({ replaces }) => replaces !== undefined)) return false;
    const stays = (standby: Member): boolean => this.#requestOf(standby) === undefined;
    const others = voters.filter((voter) => voter !== member);
    const ready = readyStandbysIn(status(), settings());
    const changes = ready.filter(stays).map((standby) => setVoters([...others, standby]));
    const isCatchingUp = (standby: Member): boolean =>
      stays(standby) && !ready.includes(standby) && silence.msOf(standby.id, now) < electionTimeout;
    const expectsStandby = standbysIn(status(), settings()).some(isCatchingUp);
    // An even number of voters survives no more failures than the odd number below it. But a fleet grows again by itself.
    const areEnough = others.length % 2 === 1 || (founders() !== undefined && others.length >= fleetVotersMin);
    if (areEnough && (!expectsStandby || now - request.startedAt >= electionTimeout / 2))
      changes.push(setVoters(others));
    const proposed = this.#propose(changes);
    if (proposed === undefined && !expectsStandby) {
      const remedy = 'add another node first, or remove it with "holdfast members remove"';
      this.#refuse(request, `without it the cluster would survive fewer failures: ${remedy}`);
    }
    return proposed === 'proposed';
  }

  /** Proposes the first change that the rules allow. Undefined if they allow none. */
  #propose(changes: readonly MemberChange[]): 'proposed' | 'busy' | undefined {
    for (const change of changes) {
      const proposed = this.#deps.proposals.propose(change, (answer) => {
        this.#isPaused = answer.kind !== 'accepted';
      });
      if (typeof proposed === 'string') return proposed;
    }
    return undefined;
  }

  #requestOf({ id }: Member): LeaveRequest | undefined {
    return this.#open.find(({ members }) => members.includes(id));
  }

  /** The node may have ended already, so the leader logs it too. */
  #refuse(request: LeaveRequest, why: string): void {
    const text = `${request.nodeId} stays a member, because ${why}`;
    this.#deps.logger.warn({ member: request.nodeId }, text);
    this.#end(request, { ok: false, failure: { code: 'NOT_READY', text } });
  }

  #end(request: LeaveRequest, outcome: AdminOutcome): void {
    this.#open = this.#open.filter((other) => other !== request);
    request.done(outcome);
  }
}
