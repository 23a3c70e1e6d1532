import { type CoreStatus, type MemberId, membersOf, nodeIdOf } from '../../../raft/index.ts';
import type { AdminOutcome, CutOffMember, Failure } from '../../gateway/index.ts';
import { Backoff } from '../../platform/index.ts';
import type { DutyDeps } from '../duty.ts';
import type { Fitness } from '../fitness/fitness.ts';

interface TransferRequestsDeps
  extends Pick<DutyDeps, 'electionTimeoutMs' | 'health' | 'thresholds' | 'askMember' | 'status' | 'clock' | 'logger'> {
  readonly fitness: Pick<Fitness, 'reachesLeader' | 'reachesMajority' | 'brokenLinkTo' | 'delays'>;
}

/**
 * In election timeouts. `min` and `max`: the pause between two requests, which doubles with each. `calm`: the pause is short
 * again after so long with a leader.
 */
const timeouts = { min: 0.5, max: 4, calm: 30 } as const;

const refusal = (code: Failure['code'], text: string): AdminOutcome => ({ ok: false, failure: { code, text } });

/**
 * Moves leadership away from a broken link:
 *
 *   1. The link between the leader `a` and the member `b` fails. Both still reach `c`, so Raft keeps `a`.
 *   2. `b` can serve nobody. It measures its other links, and if they are good, asks `c` to become leader.
 *   3. `c` passes the request on to `a`, provided that it can connect to `b`. `a` transfers leadership if `c` can lead.
 *
 * A member whose own links are bad fails at step 2 or 3, so it moves nothing. If no healthy voter reaches all members, leadership
 * changes a few times a minute: that is how long `a` refuses to take it back.
 */
export class TransferRequests {
  readonly #deps: TransferRequestsDeps;
  readonly #pauses: Backoff;
  #cutOffSince: number | undefined;
  #cutOffAt = Number.NEGATIVE_INFINITY;
  #pausedUntil = Number.NEGATIVE_INFINITY;
  #term = { number: 0, since: 0 };
  /** Whether the log says why nobody becomes leader. */
  #isExplained = false;

  constructor(deps: TransferRequestsDeps) {
    const { electionTimeoutMs } = deps;
    this.#deps = deps;
    this.#pauses = new Backoff({ minMs: timeouts.min * electionTimeoutMs, maxMs: timeouts.max * electionTimeoutMs });
  }

  /** Call it once per heartbeat interval, in every role. */
  sweep(status: CoreStatus, now: number): void {
    const { fitness, thresholds, electionTimeoutMs } = this.#deps;
    if (status.term !== this.#term.number) this.#term = { number: status.term, since: now };
    if (fitness.reachesLeader || !fitness.reachesMajority) {
      this.#cutOffSince = undefined;
      return;
    }
    if (now - this.#cutOffAt > timeouts.calm * electionTimeoutMs) {
      this.#pauses.reset();
      this.#isExplained = false;
    }
    this.#cutOffAt = now;
    this.#cutOffSince ??= now;
    const ms = Math.ceil(now - this.#cutOffSince);
    if (ms < thresholds.cutOffMs || now < this.#pausedUntil) return;
    if (!fitness.delays.provesFastLinks(now)) return;
    this.#pausedUntil = now + this.#pauses.next();
    this.#askVoters(status, ms);
  }

  /** Passes the request of a member that is cut off on to the leader, if this node would serve that member better. */
  relay(cutOff: CutOffMember, done: (outcome: AdminOutcome) => void): void {
    const { fitness, health, askMember, status, clock, thresholds } = this.#deps;
    const { leader, self, term, configuration } = status();
    const member = membersOf(configuration).find(({ id }) => nodeIdOf(id) === cutOff.nodeId);
    const reachesMember = member !== undefined && health.of(member.id).isConnected;
    if (leader === undefined || !health.of(leader).isConnected)
      return done(refusal('CONNECTION', 'it has no leader to ask'));
    // The request may be about the former leader, if another voter has been quicker.
    const isNewLeader = term !== this.#term.number || clock.now() - this.#term.since < thresholds.cutOffMs;
    if (isNewLeader) return done(refusal('CONNECTION', 'the leader has just changed'));
    if (!reachesMember) return done(refusal('NOT_READY', `it cannot connect to ${cutOff.nodeId}`));
    // If it was this very member, its request shows that the link has healed.
    const lost = fitness.brokenLinkTo(clock.now()) ?? cutOff.nodeId;
    if (lost !== cutOff.nodeId) return done(refusal('NOT_READY', `it has recently had a broken link to ${lost}`));
    // The member may never have heard of the present term. Only the leader can tell that from an outdated request.
    askMember(leader, { kind: 'transfer', term, to: nodeIdOf(self), cutOff }, done);
  }

  #askVoters({ self, term, configuration }: CoreStatus, ms: number): void {
    const cutOff = { nodeId: nodeIdOf(self), ms };
    for (const { id } of configuration.voters.filter((voter) => this.#deps.health.of(voter.id).isConnected)) {
      this.#deps.askMember(id, { kind: 'transfer', term, to: nodeIdOf(id), cutOff }, (answer) => {
        if (!answer.ok && answer.failure.code === 'NOT_READY') this.#explain(id, ms, answer.failure.text);
      });
    }
  }

  #explain(voter: MemberId, ms: number, reason: string): void {
    if (this.#cutOffSince === undefined || this.#isExplained) return;
    this.#isExplained = true;
    const peer = nodeIdOf(voter);
    this.#deps.logger.warn(
      { peer },
      `this node has had no leader for ${ms} ms, and ${peer} does not take over: ${reason}`,
    );
  }
}
