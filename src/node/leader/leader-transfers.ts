import { type CoreStatus, type MemberId, nodeIdOf } from '../../../raft/index.ts';
import { levelOfMessage } from '../../commands/index.ts';
import type { AdminOutcome, Failure, TransferRequest } from '../../gateway/index.ts';
import type { Duty, DutyDeps, LeadershipEnd } from '../duty.ts';
import { levelsOf } from '../levels/level-support.ts';
import { isSettled, namesOf } from '../membership/member-view.ts';
import type { PeerSilence } from '../membership/peer-silence.ts';
import type { PeerRegistry } from '../peers/peer-registry.ts';

type Done = (outcome: AdminOutcome) => void;

export interface LeaderTransfersDeps extends DutyDeps {
  readonly members: Pick<PeerRegistry, 'introductionOf'>;
  readonly silence: PeerSilence;
  /** Lets the Raft core hand leadership to this voter. */
  readonly handTo: (member: MemberId) => void;
}

/** Who may take over. */
export interface Successors {
  /** Voters other than this node. */
  readonly among: readonly MemberId[];
  /** Also those with the option `avoidLeadership`. */
  readonly mayAvoid: boolean;
}

/** `declined`: no voter was told to take over, so no request has waited for the attempt. */
export type TransferEnd =
  | { readonly kind: 'handed-on' }
  | { readonly kind: 'declined' | 'failed'; readonly failure: Failure };

interface Attempt {
  readonly done: (end: TransferEnd) => void;
  until: number;
  /** The voters whose answers are awaited. */
  readonly asked: Set<MemberId>;
  /** A voter of an earlier release, which cannot be asked. It takes over if no other one does. */
  readonly unasked: MemberId | undefined;
  /** Why voters cannot take over. */
  readonly reasons: string[];
  target: MemberId | undefined;
}

/** For the answers of the voters, and again for the election. The core gives up a transfer after one. */
const electionTimeoutsMax = 2;

const tryAgain = (text: string): AdminOutcome => ({ ok: false, failure: { code: 'CONNECTION', text } });

/**
 * Hands leadership to another voter, at the leader. The cluster accepts no requests during a transfer, and one to a voter
 * that cannot lead takes a whole election timeout. So the leader first asks those that are up to date whether they can
 * lead, and takes the first that agrees.
 */
export class LeaderTransfers implements Duty {
  readonly #deps: LeaderTransfersDeps;
  #open: Attempt | undefined;
  #caughtUpAt: number | undefined;

  constructor(deps: LeaderTransfersDeps) {
    this.#deps = deps;
  }

  caughtUp(now: number): void {
    this.#caughtUpAt = now;
  }

  get isUnderWay(): boolean {
    return this.#open !== undefined;
  }

  /** Executes the request of an administrator. */
  request({ term, to }: TransferRequest, now: number, done: Done): void {
    const status = this.#deps.status();
    if (status.term > term || to === nodeIdOf(status.self)) return done({ ok: true });
    if (status.term < term) return done(tryAgain('this node does not lead any more: try again'));
    const others = status.configuration.voters.map(({ id }) => id).filter((id) => id !== status.self);
    const among = others.filter((id) => to === undefined || nodeIdOf(id) === to);
    if (among.length === 0) return done({ ok: false, failure: noSuchVoter(to, status) });
    if (this.isUnderWay || !isSettled(status) || this.#isTooEarly(among, now)) {
      return done(tryAgain('the leader or the members are changing: try again'));
    }
    // If this node avoids leadership too, a successor that does so would not hand it back.
    const mayAvoid = this.#deps.options.avoidsLeadership === true;
    this.start({ among, mayAvoid }, now, (end) =>
      done(end.kind === 'handed-on' ? { ok: true } : { ok: false, failure: end.failure }),
    );
  }

  /** Call it only while no other attempt is under way. `done` may be called within this call. */
  start({ among, mayAvoid }: Successors, now: number, done: (end: TransferEnd) => void): void {
    const { electionTimeoutMs, askMember } = this.#deps;
    const obstacles = new Map(among.map((id) => [id, this.#obstacleOf(id, now)]));
    const able = among.filter((id) => obstacles.get(id) === undefined);
    const asked = able.filter((id) => this.#canBeAsked(id));
    const attempt: Attempt = {
      done,
      until: now + electionTimeoutsMax * electionTimeoutMs,
      asked: new Set(asked),
      unasked: able.find((id) => !asked.includes(id)),
      reasons: [...obstacles.values()].filter((reason) => reason !== undefined),
      target: undefined,
    };
    this.#open = attempt;
    for (const id of asked)
      askMember(id, { kind: 'can-lead', mayAvoid }, (answer) => this.#answered(attempt, id, answer));
    if (asked.length === 0) this.#nobodyAgrees(attempt);
  }

  turnEnded(now: number): void {
    const attempt = this.#open;
    if (attempt === undefined || now < attempt.until) return;
    if (attempt.target !== undefined) {
      const text = `${nodeIdOf(attempt.target)} has not taken over in time: see "holdfast status", and try again`;
      return this.#end({ kind: 'failed', failure: { code: 'NOT_READY', text } });
    }
    attempt.reasons.push(...[...attempt.asked].map((id) => `${nodeIdOf(id)} does not answer`));
    this.#nobodyAgrees(attempt);
  }

  /** An attempt has succeeded if this node steps down, no matter which node is elected then. */
  close(end: LeadershipEnd): void {
    if (end === 'stepped-down') return this.#end({ kind: 'handed-on' });
    this.#end({ kind: 'failed', failure: { code: 'CONNECTION', text: 'this node has stopped: try again' } });
  }

  /** A new leader needs a moment to learn who is up to date. */
  #isTooEarly(among: readonly MemberId[], now: number): boolean {
    if (this.#caughtUpAt === undefined) return true;
    if (now - this.#caughtUpAt >= this.#deps.electionTimeoutMs) return false;
    return among.every((id) => this.#obstacleOf(id, now) !== undefined);
  }

  #obstacleOf(member: MemberId, now: number): string | undefined {
    const { electionTimeoutMs, members, silence, status } = this.#deps;
    const isHeard = silence.sinceContactMs(member, now) < electionTimeoutMs / 2;
    if (!isHeard || members.introductionOf(member) === undefined) return `${nodeIdOf(member)} does not answer`;
    const isUpToDate = status().progress.some(({ id, mayVote }) => id === member && mayVote);
    return isUpToDate ? undefined : `${nodeIdOf(member)} has not caught up with the log`;
  }

  #canBeAsked(member: MemberId): boolean {
    return levelsOf(this.#deps.members.introductionOf(member) ?? {}).max >= levelOfMessage('adminRequests', 'can-lead');
  }

  #answered(attempt: Attempt, member: MemberId, answer: AdminOutcome): void {
    if (this.#open !== attempt || !attempt.asked.delete(member)) return;
    if (answer.ok) return this.#handTo(attempt, member);
    const { code, text } = answer.failure;
    attempt.reasons.push(code === 'CONNECTION' ? `${nodeIdOf(member)} does not answer` : text);
    if (attempt.asked.size === 0) this.#nobodyAgrees(attempt);
  }

  #nobodyAgrees(attempt: Attempt): void {
    if (attempt.unasked !== undefined) return this.#handTo(attempt, attempt.unasked);
    const text = `the leader stays, because ${attempt.reasons.join(', and ')}`;
    this.#end({ kind: 'declined', failure: { code: 'NOT_READY', text } });
  }

  #handTo(attempt: Attempt, member: MemberId): void {
    attempt.asked.clear();
    attempt.target = member;
    attempt.until += electionTimeoutsMax * this.#deps.electionTimeoutMs;
    this.#deps.handTo(member);
  }

  #end(end: TransferEnd): void {
    const attempt = this.#open;
    this.#open = undefined;
    attempt?.done(end);
  }
}

function noSuchVoter(nodeId: string | undefined, { configuration }: CoreStatus): Failure {
  const text =
    nodeId === undefined
      ? 'the leader is the only voter: see "holdfast members add"'
      : `${nodeId} is no voter, so it cannot lead: name one of ${namesOf(configuration.voters)}`;
  return { code: 'INVALID_ARGUMENT', text };
}
