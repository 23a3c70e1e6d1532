import { type Member, type MemberChange, type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { AdminOutcome } from '../../gateway/index.ts';
import { type Duty, failureAtEnd, type LeadershipEnd } from '../duty.ts';
import { fleetVotersMin } from './founder-rule.ts';
import type { MembershipDeps } from './member-proposals.ts';
import { isSettled, namesOf, readyStandbysIn, setVoters, standbysIn, type View } from './member-view.ts';
import { withoutSilentOthers } from './silent-others.ts';

interface LeaveRequest {
  readonly nodeId: string;
  /** The members with this name at the time of the request. A node that joins later under the name is not meant. */
  readonly members: readonly MemberId[];
  readonly startedAt: number;
  readonly done: (outcome: AdminOutcome) => void;
}

interface Step {
  readonly change: MemberChange;
  /** For the log, if the change concerns other members too. */
  readonly notice?: string;
}

/** How long a request may take, in milliseconds. */
const requestMsMax = 5_000;

/** The most requests that are under way. */
const openMax = 64;

/**
 * Removes members that stop for good, at the leader. Any number of them can ask at the same time, as in a scale-down.
 *
 * A voter passes its vote to a standby, which makes it a standby itself, and is then removed like any other standby. Without a
 * standby, it leaves only if the remaining voters are enough.
 */
export class LeaveRequests implements Duty {
  readonly #deps: MembershipDeps;
  #open: readonly LeaveRequest[] = [];
  /** The core has refused the last proposal. */
  #isPaused = false;

  constructor(deps: MembershipDeps) {
    this.#deps = deps;
  }

  /** The work begins at the end of the turn. */
  start(nodeId: string, now: number, done: (outcome: AdminOutcome) => void): void {
    if (this.#open.length >= openMax) {
      return done({ ok: false, failure: { code: 'OVERLOADED', text: `${openMax} such requests are under way` } });
    }
    const members = membersOf(this.#deps.status().configuration).flatMap(({ id }) =>
      nodeIdOf(id) === nodeId ? [id] : [],
    );
    this.#open = [...this.#open, { nodeId, members, startedAt: now, done }];
  }

  catchingUp(now: number): void {
    this.#settle(now);
  }

  turnEnded(now: number): void {
    if (this.#open.length === 0) return;
    this.#settle(now);
    if (this.#isPaused || !this.#deps.proposals.isIdle) return;
    const status = this.#deps.status();
    // Voters come first, because a dead one does more harm than a dead standby. The leader is last: it ends all requests.
    const { voters, learners } = status.configuration;
    const isLeader = ({ id }: Member): boolean => id === status.self;
    for (const member of [...voters.filter((each) => !isLeader(each)), ...learners, ...voters.filter(isLeader)]) {
      const request = this.#requestOf(member);
      if (request !== undefined && this.#remove(member, request, now)) return;
    }
  }

  sweep(): void {
    this.#isPaused = false;
  }

  /** The leader steps down when it has left itself. */
  close(end: LeadershipEnd): void {
    for (const request of this.#open) {
      const hasLeft = end === 'stepped-down' && this.#hasLeft(request);
      this.#end(request, hasLeft ? { ok: true } : { ok: false, failure: failureAtEnd[end] });
    }
  }

  /** Ends the requests that are complete, or have taken too long. */
  #settle(now: number): void {
    for (const request of this.#open) {
      if (this.#hasLeft(request)) this.#end(request, { ok: true });
      else if (now - request.startedAt >= requestMsMax) {
        this.#refuse(request, 'the change is taking too long: see "holdfast members"');
      }
    }
  }

  #hasLeft({ members }: LeaveRequest): boolean {
    const status = this.#deps.status();
    return isSettled(status) && !membersOf(status.configuration).some(({ id }) => members.includes(id));
  }

  /** Proposes the next step for this member, or refuses its request. Returns whether it has proposed one. */
  #remove(member: Member, request: LeaveRequest, now: number): boolean {
    const { status, settings, founders, health, thresholds, electionTimeoutMs } = this.#deps;
    const { voters, learners } = status().configuration;
    if (!voters.includes(member))
      return this.#propose([{ change: { kind: 'remove-learner', member: member.id } }]) === 'proposed';
    // The replacement of a lost disk blocks all other changes. It may be that of a node that leaves.
    if (learners.some(({ replaces }) => replaces !== undefined)) return false;
    const stays = (standby: Member): boolean => this.#requestOf(standby) === undefined;
    const others = voters.filter((voter) => voter !== member);
    const ready = readyStandbysIn(status(), settings());
    const staying = ready.filter(stays);
    const view: View = { ...status(), now };
    const stepTo = (next: readonly Member[]): Step => this.#stepTo(next, { request, staying, view });
    const steps = staying.map((standby) => stepTo([...others, standby]));
    const isCatchingUp = (standby: Member): boolean =>
      stays(standby) && !ready.includes(standby) && health.of(standby.id).silentMs(now) < thresholds.silentMs;
    const expectsStandby = standbysIn(status(), settings()).some(isCatchingUp);
    // An even number of voters survives no more failures than the odd number below it. But a fleet grows again by itself.
    const areEnough = others.length % 2 === 1 || (founders() !== undefined && others.length >= fleetVotersMin);
    if (areEnough && (!expectsStandby || now - request.startedAt >= electionTimeoutMs / 2)) steps.push(stepTo(others));
    const proposed = this.#propose(steps);
    if (proposed === undefined && !expectsStandby) {
      const remedy = `add another node first${others.length > 0 ? ', or remove it with "holdfast members remove"' : ''}`;
      this.#refuse(request, `without it the cluster would survive fewer failures: ${remedy}`);
    }
    return proposed === 'proposed';
  }

  /**
   * Silent voters that are not founders lose their votes in the same change. If they stayed, it could need every other voter, and
   * would never end if a founder stopped at the same time.
   */
  #stepTo(
    next: readonly Member[],
    {
      request,
      staying,
      view,
    }: { readonly request: LeaveRequest; readonly staying: readonly Member[]; readonly view: View },
  ): Step {
    const standbys = staying.filter((standby) => !next.includes(standby));
    const { voters, silent } = withoutSilentOthers({ voters: next, standbys }, view, this.#deps);
    const change = setVoters(voters, silent);
    if (silent.length === 0) return { change };
    const why = `${request.nodeId} left while ${namesOf(silent)} did not answer`;
    return { change, notice: `the voters are ${namesOf(voters)} now: ${why}` };
  }

  /** Proposes the first change that the rules allow. Undefined if they allow none. */
  #propose(steps: readonly Step[]): 'proposed' | 'busy' | undefined {
    const { proposals, logger } = this.#deps;
    for (const { change, notice } of steps) {
      const proposed = proposals.propose(change, (answer) => {
        this.#isPaused = answer.kind !== 'accepted';
        if (answer.kind === 'accepted' && notice !== undefined) logger.info({ index: answer.index }, notice);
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
