import { type CoreStatus, type MemberId, nodeIdOf, type Term } from '../../../raft/index.ts';
import { levelOfMessage } from '../../commands/index.ts';
import type { AdminOutcome, AdminRequest, Failure, TransferRequest } from '../../gateway/index.ts';
import type { Hello } from '../../transport/index.ts';
import { levelsOf } from '../levels/level-support.ts';
import { isSettled, namesOf } from '../membership/member-view.ts';

type Done = (outcome: AdminOutcome) => void;

export interface LeaderTransfersDeps {
  readonly status: () => CoreStatus;
  readonly electionTimeout: number;
  /** Undefined if the member is not connected. */
  readonly introductionOf: (member: MemberId) => Pick<Hello, 'levels'> | undefined;
  readonly askMember: (member: MemberId, request: AdminRequest, done: Done) => void;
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
  readonly term: Term;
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
export class LeaderTransfers {
  readonly #deps: LeaderTransfersDeps;
  #open: Attempt | undefined;
  /** When this node last did not lead. */
  #followedAt = 0;

  constructor(deps: LeaderTransfersDeps) {
    this.#deps = deps;
  }

  get isUnderWay(): boolean {
    return this.#open !== undefined;
  }

  /**
   * Executes the request of an administrator. Call it only while this node leads. `mayAvoid`: this node has the option
   * `avoidLeadership`, so a voter that has it too would not hand leadership back.
   */
  request(
    { term, to }: TransferRequest,
    { mayAvoid, now }: { readonly mayAvoid: boolean; readonly now: number },
    done: Done,
  ): void {
    const status = this.#deps.status();
    if (status.term > term || to === nodeIdOf(status.self)) return done({ ok: true });
    if (status.term < term) return done(tryAgain('this node does not lead any more: try again'));
    const others = status.configuration.voters.map(({ id }) => id).filter((id) => id !== status.self);
    const among = others.filter((id) => to === undefined || nodeIdOf(id) === to);
    if (among.length === 0) return done({ ok: false, failure: noSuchVoter(to, status) });
    if (this.isUnderWay || !isSettled(status) || this.#isTooEarly(among, status, now)) {
      return done(tryAgain('the leader or the members are changing: try again'));
    }
    this.start({ among, mayAvoid }, now, (end) =>
      done(end.kind === 'handed-on' ? { ok: true } : { ok: false, failure: end.failure }),
    );
  }

  /** Call it only while this node leads, and no other attempt is under way. `done` may be called within this call. */
  start({ among, mayAvoid }: Successors, now: number, done: (end: TransferEnd) => void): void {
    const { status, electionTimeout, askMember } = this.#deps;
    const { term, progress } = status();
    const obstacles = new Map(among.map((id) => [id, this.#obstacleOf(id, progress, now)]));
    const able = among.filter((id) => obstacles.get(id) === undefined);
    const asked = able.filter((id) => this.#canBeAsked(id));
    const attempt: Attempt = {
      term,
      done,
      until: now + electionTimeoutsMax * electionTimeout,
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

  /** Call it at the end of each turn. */
  turnEnded({ role, term, leads }: Pick<CoreStatus, 'role' | 'term' | 'leads'>, now: number): void {
    if (!leads) this.#followedAt = now;
    const attempt = this.#open;
    if (attempt === undefined) return;
    if (role !== 'leader' || term !== attempt.term) return this.#end({ kind: 'handed-on' });
    if (now < attempt.until) return;
    if (attempt.target !== undefined) {
      const text = `${nodeIdOf(attempt.target)} has not taken over in time: see "holdfast status", and try again`;
      return this.#end({ kind: 'failed', failure: { code: 'NOT_READY', text } });
    }
    attempt.reasons.push(...[...attempt.asked].map((id) => `${nodeIdOf(id)} does not answer`));
    this.#nobodyAgrees(attempt);
  }

  /** This node stops. */
  close(): void {
    this.#end({ kind: 'failed', failure: { code: 'CONNECTION', text: 'this node has stopped: try again' } });
  }

  /** A new leader needs a moment to learn who is up to date. */
  #isTooEarly(among: readonly MemberId[], { leads, progress }: CoreStatus, now: number): boolean {
    if (!leads) return true;
    if (now - this.#followedAt >= this.#deps.electionTimeout) return false;
    return among.every((id) => this.#obstacleOf(id, progress, now) !== undefined);
  }

  #obstacleOf(member: MemberId, progress: CoreStatus['progress'], now: number): string | undefined {
    const { electionTimeout, introductionOf } = this.#deps;
    const peer = progress.find(({ id }) => id === member);
    const isHeard = peer !== undefined && now - peer.contactAt < electionTimeout / 2;
    if (!isHeard || introductionOf(member) === undefined) return `${nodeIdOf(member)} does not answer`;
    return peer.mayVote ? undefined : `${nodeIdOf(member)} has not caught up with the log`;
  }

  #canBeAsked(member: MemberId): boolean {
    return levelsOf(this.#deps.introductionOf(member) ?? {}).max >= levelOfMessage('adminRequests', 'can-lead');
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
    attempt.until += electionTimeoutsMax * this.#deps.electionTimeout;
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
