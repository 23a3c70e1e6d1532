import { type CoreStatus, isVoter, type MemberId, nodeIdOf } from '../../../raft/index.ts';
import type { Logger } from '../../platform/index.ts';
import { describeFault, type Fault, type FaultOf } from '../health/faults.ts';
import { votersIn } from './majorities.ts';

/** An outage that goes on is logged again after this many milliseconds, with its present reasons. */
const repeatMs = 60_000;

/** Logs voters that do not work, and why nothing can be committed. Whatever ends within `graceMs` is not logged. */
export class VoterLog {
  readonly #logger: Logger;
  readonly #graceMs: number;
  readonly #faulty = new Map<MemberId, { readonly since: number; isLogged: boolean }>();
  /** It outlasts terms, because leaders that cannot commit may follow each other. */
  #outage: { readonly since: number; loggedAt?: number } | undefined;
  #commitIndex = 0;

  constructor(logger: Logger, graceMs: number) {
    this.#logger = logger;
    this.#graceMs = graceMs;
  }

  /** The leader reports all voters, and any other node only itself. */
  checkVoters({ role, self, configuration }: CoreStatus, faultOf: FaultOf, now: number): void {
    const voters = role === 'leader' ? votersIn(configuration) : isVoter(configuration, self) ? [self] : [];
    for (const id of this.#faulty.keys()) if (!voters.includes(id)) this.#faulty.delete(id);
    for (const id of voters) this.#checkVoter(id, faultOf(id), now);
  }

  checkCommits({ role, leader, commitIndex, lastIndex }: CoreStatus, reason: () => string, now: number): void {
    const isBlocked = commitIndex === this.#commitIndex && (leader === undefined || lastIndex > commitIndex);
    this.#commitIndex = commitIndex;
    if (!isBlocked) {
      if (this.#outage?.loggedAt !== undefined) this.#logger.info({}, 'entries can be committed again');
      this.#outage = undefined;
      return;
    }
    this.#outage ??= { since: now };
    const { since, loggedAt } = this.#outage;
    const isDue = loggedAt === undefined ? now - since >= this.#graceMs : now - loggedAt >= repeatMs;
    // A follower leaves it to its leader, which knows the reasons.
    if (!isDue || (leader !== undefined && role !== 'leader')) return;
    this.#outage.loggedAt = now;
    this.#logger.warn({ commitIndex }, `nothing can be committed: ${reason()}`);
  }

  #checkVoter(id: MemberId, fault: Fault | undefined, now: number): void {
    const known = this.#faulty.get(id);
    if (known === undefined && fault === undefined) return;
    const voter = nodeIdOf(id);
    if (fault === undefined) {
      if (known?.isLogged === true) this.#logger.info({ voter }, `voter ${voter} works again`);
      this.#faulty.delete(id);
    } else if (known === undefined) {
      this.#faulty.set(id, { since: now, isLogged: false });
    } else if (!known.isLogged && now - known.since >= this.#graceMs) {
      known.isLogged = true;
      this.#logger.warn({ voter }, `voter ${voter} does not work: it ${describeFault(fault)}`);
    }
  }
}
