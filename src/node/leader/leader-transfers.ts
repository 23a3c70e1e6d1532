import { type CoreStatus, type MemberId, nodeIdOf } from '../../../raft/index.ts';
import type { AdminOutcome, CutOffMember, Failure, TransferRequest } from '../../gateway/index.ts';
import type { Timer } from '../../platform/index.ts';
import type { Duty, DutyDeps, LeadershipEnd } from '../duty.ts';
import type { Fitness, TransferPlan } from '../fitness/fitness.ts';
import { describeUnfitness } from '../fitness/unfitness.ts';
import type { Fault } from '../health/faults.ts';
import type { ChangeRecords } from '../membership/change-records.ts';
import { isSettled, namesOf } from '../membership/member-view.ts';
import { SuccessorPoll } from './successor-poll.ts';

type Done = (outcome: AdminOutcome) => void;

export interface LeaderTransfersDeps extends DutyDeps {
  readonly fitness: Pick<Fitness, 'planOnRequest' | 'planFor' | 'transferredFor' | 'sicknessOf' | 'stall'>;
  /** Lets the Raft core hand leadership to this voter, or else to the one with the longest log. */
  readonly transferTo: (member: MemberId | undefined, isFinal: boolean) => void;
}

/** `declined`: no voter was told to become leader, so no request has waited for the attempt. */
export type TransferEnd =
  { readonly kind: 'transferred' } | { readonly kind: 'declined' | 'failed'; readonly failure: Failure };

/** One poll of the voters, and the transfer that may follow. */
interface Attempt {
  readonly poll: SuccessorPoll;
  readonly plan: TransferPlan;
  readonly done: (end: TransferEnd) => void;
  until: number;
  target: MemberId | undefined;
}

/**
 * How long an attempt waits, in election timeouts. The core gives up a transfer after one, but the election may have begun by
 * then. An administrator wants to know its outcome, whereas a sick leader had better try again.
 */
const waitTimeouts = { answers: 2, betterAnswers: 0.25, election: 4, electionIfSick: 1.2 } as const;

const tryAgain = (text: string): AdminOutcome => ({ ok: false, failure: { code: 'CONNECTION', text } });

/**
 * Hands leadership to another voter, at the leader. The cluster accepts no requests during a transfer, and one to a voter
 * that cannot lead takes a whole election timeout. So the leader first asks those that are up to date whether they can
 * lead, and takes the fittest that agrees.
 */
export class LeaderTransfers implements Duty {
  readonly #deps: LeaderTransfersDeps;
  readonly #records: Pick<ChangeRecords, 'beginTransfer'>;
  #open: Attempt | undefined;
  #resignation: Timer | undefined;

  constructor(deps: LeaderTransfersDeps, records: Pick<ChangeRecords, 'beginTransfer'>) {
    this.#deps = deps;
    this.#records = records;
  }

  get isUnderWay(): boolean {
    return this.#open !== undefined;
  }

  /** Executes the request of an administrator, or of a member that is cut off. */
  request({ term, to, cutOff, call }: TransferRequest, now: number, done: Done): void {
    const status = this.#deps.status();
    if (status.term > term || to === nodeIdOf(status.self)) return done({ ok: true });
    if (status.term < term) return done(tryAgain('this node is no longer the leader: try again'));
    if (cutOff !== undefined && isOutdated(cutOff, status)) return done({ ok: true });
    const among = otherVotersIn(status).filter((id) => to === undefined || nodeIdOf(id) === to);
    if (among.length === 0) return done({ ok: false, failure: noSuchVoter(to, status) });
    // A leader that is stopping leaves even if no voter agrees, so it must not answer that it stays.
    if (this.#resignation !== undefined || this.isUnderWay || !isSettled(status) || this.#isTooEarly(among, now)) {
      return done(tryAgain('the leader or the members are changing: try again'));
    }
    const failure = call && this.#records.beginTransfer(call, to);
    if (failure !== undefined) return done({ ok: false, failure });
    const { fitness } = this.#deps;
    this.start(among, cutOff === undefined ? fitness.planOnRequest : fitness.planFor(cutOff), (end) => {
      if (end.kind !== 'transferred') return done({ ok: false, failure: end.failure });
      if (cutOff !== undefined) fitness.transferredFor(cutOff, now);
      done({ ok: true });
    });
  }

  /** This node stops. If no voter has agreed within `askMs`, any voter becomes leader, which is quicker than a missing leader. */
  resign(askMs: number): void {
    const { status, fitness, options, logger, transferTo } = this.#deps;
    if (this.#resignation !== undefined) return;
    this.#resignation = options.clock.after(askMs, () => this.#stopAsking());
    // The voters have had no time to answer an earlier poll, so they have not declined. The next leader gets that request again.
    if (this.#open?.poll.best === undefined && this.#open?.target === undefined) {
      this.#end({ kind: 'declined', failure: { code: 'CONNECTION', text: 'the leader is stopping: try again' } });
    }
    this.#stopAsking();
    const target = this.#open?.target;
    // The core may have given this transfer up already.
    if (target !== undefined) return transferTo(target, true);
    this.start(otherVotersIn(status()), fitness.planOnRequest, (end) => {
      if (end.kind !== 'declined') return;
      logger.info({}, 'this node hands leadership to any voter, because it is stopping and no fit one has agreed');
      transferTo(undefined, true);
    });
  }

  /** Call it only while no other attempt is under way. `done` may be called within this call. */
  start(among: readonly MemberId[], plan: TransferPlan, done: (end: TransferEnd) => void): void {
    const { electionTimeoutMs, askPeer, clock, fitness } = this.#deps;
    const now = clock.now();
    const poll = new SuccessorPoll({
      among,
      criteria: plan.criteria,
      askPeer,
      obstacleOf: (id) => this.#obstacleOf(id, clock.now(), plan),
      sicknessOf: (id) => fitness.sicknessOf(id),
      changed: () => this.#onAnswer(attempt),
    });
    const attempt: Attempt = {
      poll,
      plan,
      done,
      until: now + waitTimeouts.answers * electionTimeoutMs,
      target: undefined,
    };
    this.#open = attempt;
    poll.ask();
  }

  /** Over bad links, one answer can take seconds. Meanwhile a voter that has declined may have become able. */
  sweep(): void {
    if (this.#open?.plan.kind === 'sick' && this.#open.target === undefined) this.#open.poll.ask();
  }

  turnEnded(now: number): void {
    const attempt = this.#open;
    if (attempt === undefined || now < attempt.until) return;
    if (attempt.target !== undefined) {
      const text = `${nodeIdOf(attempt.target)} has not taken over in time: see "holdfast status", and try again`;
      return this.#end({ kind: 'failed', failure: { code: 'NOT_READY', kind: 'partly-done', text } });
    }
    this.#decide(attempt);
  }

  /** An attempt has succeeded if this node steps down, no matter which node is elected then. */
  close(end: LeadershipEnd): void {
    const { fitness, logger, health } = this.#deps;
    const { stall } = fitness;
    this.#resignation?.cancel();
    if (end === 'stepped-down' && stall !== undefined)
      logger.warn({}, `this node has stopped leading: it ${describeUnfitness(stall)}`);
    else if (end === 'stepped-down' && health.missesMajority) {
      logger.warn({}, 'this node has stopped leading: no majority of the voters answers it. See "holdfast doctor"');
    }
    if (end === 'stepped-down') return this.#end({ kind: 'transferred' });
    this.#end({ kind: 'failed', failure: { code: 'CONNECTION', text: 'this node has stopped: try again' } });
  }

  /** A new leader needs a moment to learn who is up to date. */
  #isTooEarly(among: readonly MemberId[], now: number): boolean {
    const { caughtUpAt } = this.#deps.health;
    if (caughtUpAt === undefined) return true;
    if (now - caughtUpAt >= this.#deps.thresholds.silentMs) return false;
    return among.every((id) => this.#obstacleOf(id, now) !== undefined);
  }

  #obstacleOf(member: MemberId, now: number, plan?: TransferPlan): Fault | undefined {
    const { thresholds, health } = this.#deps;
    const peer = health.of(member);
    // A sick leader hears rarely from healthy voters, too.
    const silenceMsMax = plan?.kind === 'sick' ? thresholds.silentMs : thresholds.successorSilentMs;
    if (peer.sinceContactMs(now) >= silenceMsMax || !peer.isConnected) return { cause: 'silent' };
    return peer.progress?.mayVote === true ? undefined : { cause: 'catching-up' };
  }

  #stopAsking(): void {
    if (this.#open !== undefined && this.#open.target === undefined) this.#decide(this.#open);
  }

  #onAnswer(attempt: Attempt): void {
    const { clock, electionTimeoutMs } = this.#deps;
    if (this.#open !== attempt || attempt.target !== undefined) return;
    if (attempt.poll.isDecided) return this.#decide(attempt);
    if (attempt.poll.best === undefined) return;
    attempt.until = Math.min(attempt.until, clock.now() + waitTimeouts.betterAnswers * electionTimeoutMs);
  }

  #decide(attempt: Attempt): void {
    const { best, reasons } = attempt.poll;
    if (best !== undefined) return this.#transferTo(attempt, best);
    const text = `the leader stays, because ${reasons.join(', and ')}`;
    this.#end({ kind: 'declined', failure: { code: 'NOT_READY', text } });
  }

  #transferTo(attempt: Attempt, member: MemberId): void {
    const { clock, electionTimeoutMs, logger, transferTo } = this.#deps;
    const isSick = attempt.plan.kind === 'sick';
    const to = nodeIdOf(member);
    attempt.target = member;
    attempt.until = clock.now() + (isSick ? waitTimeouts.electionIfSick : waitTimeouts.election) * electionTimeoutMs;
    logger[isSick ? 'warn' : 'info']({ to }, `this node hands leadership to ${to}, because it ${attempt.plan.reason}`);
    transferTo(member, attempt.plan.isFinal === true);
  }

  #end(end: TransferEnd): void {
    const attempt = this.#open;
    this.#open = undefined;
    attempt?.done(end);
  }
}

/**
 * Whether the member has got this leader since it asked for one:
 *
 *   1. A leader that loses packets steps down. A healthy member has no leader, and asks it to take over.
 *   2. This node is elected, and the member follows it.
 *   3. The request arrives seconds late, and is passed on. A transfer would give leadership back to the sick node.
 */
function isOutdated({ nodeId, term }: CutOffMember, status: CoreStatus): boolean {
  if (term === undefined || term >= status.term) return false;
  return status.progress.some(({ id, contactAt }) => nodeIdOf(id) === nodeId && Number.isFinite(contactAt));
}

const otherVotersIn = ({ configuration, self }: CoreStatus): readonly MemberId[] =>
  configuration.voters.map(({ id }) => id).filter((id) => id !== self);

function noSuchVoter(nodeId: string | undefined, { configuration }: CoreStatus): Failure {
  const text =
    nodeId === undefined
      ? 'the leader is the only voter: see "holdfast members add"'
      : `${nodeId} is not a voter, so it cannot lead: name one of ${namesOf(configuration.voters)}`;
  return { code: 'INVALID_ARGUMENT', text };
}
