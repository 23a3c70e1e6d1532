import { type CoreStatus, type LogIndex, type MemberId, nodeIdOf } from '../../../raft/index.ts';
import { type AdminOutcome, cannotBeSpared, type Failure } from '../../gateway/index.ts';
import { type Duty, type DutyDeps, failureAtEnd, type LeadershipEnd } from '../duty.ts';
import type { Fitness } from '../fitness/fitness.ts';
import { describeFaults, type Fault } from '../health/faults.ts';
import { spareAmong, votersIn } from './majorities.ts';
import type { WorkingVoters } from './working-voters.ts';

export interface StopChecksDeps extends Pick<DutyDeps, 'thresholds' | 'status' | 'health' | 'askPeer'> {
  readonly fitness: Pick<Fitness, 'isStopping'>;
  readonly voters: Pick<WorkingVoters, 'faultOf'>;
  /** Adds an entry without commands to the log, unless the core refuses it. */
  readonly proposeEmpty: () => void;
}

interface Check {
  readonly nodeId: string;
  /** The first entry after the question. */
  readonly index: LogIndex;
  readonly until: number;
  /** What the other voters have said to `can-do-without`. */
  readonly answers: Map<MemberId, AdminOutcome>;
  readonly done: (outcome: AdminOutcome) => void;
}

/** How long the voters have for their proof. A follower waits five seconds for the leader's answer. */
const proofMs = 4_000;

/** Each member asks one question at a time. */
const openMax = 12;

/**
 * Answers whether the other working voters are a majority without a node. It reserves nothing.
 *
 * The past does not tell: a voter may have died a moment ago, and in an idle cluster nobody notices a hanging disk. So a voter
 * counts only if it stores an entry that is newer than the question, and does not say that it is about to stop.
 */
export class StopChecks implements Duty {
  readonly #deps: StopChecksDeps;
  readonly #open = new Set<Check>();

  constructor(deps: StopChecksDeps) {
    this.#deps = deps;
  }

  start(nodeId: string, now: number, done: Check['done']): void {
    if (this.#open.size >= openMax)
      return done(refusal({ code: 'OVERLOADED', text: 'the leader has too many pending stop checks' }));
    const { thresholds, status, health, askPeer } = this.#deps;
    const { lastIndex, configuration, self } = status();
    const limitMs = nodeId === nodeIdOf(self) ? Math.min(proofMs, thresholds.electionWriteMs) : proofMs;
    const answers = new Map<MemberId, AdminOutcome>();
    this.#open.add({ nodeId, index: lastIndex + 1, until: now + limitMs, answers, done });
    for (const id of votersIn(configuration)) {
      if (nodeIdOf(id) === nodeId || !health.of(id).isConnected) continue;
      askPeer(id, { kind: 'can-do-without', nodeId, mayAvoid: true }, (answer) => answers.set(id, answer));
    }
  }

  catchingUp(now: number): void {
    for (const check of this.#open) if (now >= check.until) this.#settle(check, this.#deps.status(), now);
  }

  /** However often the question comes, it costs at most one entry for each sweep. */
  sweep(now: number): void {
    if (this.#open.size === 0) return;
    const status = this.#deps.status();
    for (const check of this.#open) this.#settle(check, status, now);
    if ([...this.#open].some(({ index }) => index > status.lastIndex)) this.#deps.proposeEmpty();
  }

  close(end: LeadershipEnd): void {
    for (const check of this.#open) this.#end(check, refusal(failureAtEnd[end]));
  }

  #settle(check: Check, status: CoreStatus, now: number): void {
    const { configuration, self } = status;
    const { nodeId, answers } = check;
    const isOver = now >= check.until;
    const others = votersIn(configuration).filter((id) => nodeIdOf(id) !== nodeId);
    const faultOf = (id: MemberId): Fault | undefined =>
      this.#faultOf(id, check, status) ?? (isOver ? missingProof(id, check, status) : undefined);
    const possible = others.filter((id) => faultOf(id) === undefined);
    if (spareAmong(configuration, (id) => possible.includes(id)) < 0) {
      return this.#end(check, refusal(cannotBeSpared(nodeId, describeFaults(others, faultOf))));
    }
    const proven = possible.filter((id) => missingProof(id, check, status) === undefined);
    if (spareAmong(configuration, (id) => proven.includes(id)) < 0) return;
    // All of them reach this leader. Without it, they must reach each other.
    if (proven.some((id) => id === self || answers.get(id)?.ok === true)) return this.#end(check, { ok: true });
    if (proven.length < possible.length) return;
    const reasons = [...answers.values()].flatMap((answer) => (answer.ok ? [] : [answer.failure.text]));
    const text = `without ${nodeId}, no other voter could lead: ${reasons.join('; ')}`;
    this.#end(check, refusal({ code: 'NOT_READY', text }));
  }

  #faultOf(voter: MemberId, { answers }: Check, status: CoreStatus): Fault | undefined {
    const { fitness, voters } = this.#deps;
    const answer = answers.get(voter);
    const code = answer?.ok === false ? answer.failure.code : undefined;
    if (voter === status.self ? fitness.isStopping : code === 'SHUTTING_DOWN') return { cause: 'stopping' };
    return voters.faultOf(voter, status) ?? (code === 'CONNECTION' ? { cause: 'silent' } : undefined);
  }

  #end(check: Check, outcome: AdminOutcome): void {
    this.#open.delete(check);
    check.done(outcome);
  }
}

function missingProof(voter: MemberId, { index, answers }: Check, status: CoreStatus): Fault | undefined {
  const { self, durableIndex, progress } = status;
  if (voter !== self && !answers.has(voter)) return { cause: 'silent' };
  const stored = voter === self ? durableIndex : (progress.find(({ id }) => id === voter)?.match ?? 0);
  return stored < index ? { cause: 'late' } : undefined;
}

const refusal = (failure: Failure): AdminOutcome => ({ ok: false, failure });
