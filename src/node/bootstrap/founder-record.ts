import { type CoreStatus, incarnationOf, type Member, nodeIdOf } from '../../../raft/index.ts';
import type { Founders } from '../../commands/index.ts';
import type { AdminOutcome, Failure } from '../../gateway/index.ts';
import { LoggedReasons } from '../../platform/index.ts';
import type { Table } from '../../table/index.ts';
import { areEnoughFounders, tooFewFounders } from '../membership/founder-rule.ts';

interface FounderRecordDeps {
  /** The option of this node. */
  readonly founders: Founders;
  readonly table: () => Table;
  readonly status: () => CoreStatus;
  readonly record: (founders: Founders, done: (outcome: AdminOutcome) => void) => void;
  readonly failed: (failure: Failure) => void;
}

/** How long to wait before another attempt, in milliseconds. */
const pauseMs = 1_000;

/** How long founders may take to join before the others say that they wait, in milliseconds. */
const missingMs = 5_000;

/**
 * Records the founders of a cluster in its lock table. A new cluster opens no session before, and it waits for two things.
 *
 * - All founders have joined it. One of them may have got back the disk of an earlier cluster after it had agreed to found
 *   this one, and that cluster may have a majority again.
 * - Then the longest session TTL has passed, because clients of an earlier cluster can still rely on their locks.
 */
export class FounderRecord {
  readonly #deps: FounderRecordDeps;
  #isAsked = false;
  #pausedUntil = 0;
  /** Since when all founders have joined the new cluster, as far as this leader knows. */
  #since: number | undefined;
  readonly #reported = new LoggedReasons();
  #missingSince: number | undefined;

  constructor(deps: FounderRecordDeps) {
    this.#deps = deps;
  }

  /** Whether sessions must wait, so that nothing is granted before. */
  get isAwaited(): boolean {
    return this.#isMissing && !this.#deps.table().hasHadSessions;
  }

  /** Whether the set of voters must stay as it is until the founders are recorded. */
  get fixesVoters(): boolean {
    return this.isAwaited || this.#isAsked;
  }

  get #isMissing(): boolean {
    return this.#deps.table().founders === undefined;
  }

  /** Call it once per heartbeat interval while this node leads. */
  sweep(now: number): void {
    const { founders, table, status } = this.#deps;
    if (this.#isAsked || !this.#isMissing || now < this.#pausedUntil) return;
    const { voters } = status().configuration;
    if (!table().hasHadSessions) {
      const missing = voters.filter(({ id }) => table().views.runOf(nodeIdOf(id))?.incarnation !== incarnationOf(id));
      if (missing.length > 0) return this.#await(missing, now);
      this.#since ??= now;
      if (now - this.#since < founders.ttlMax) return;
    }
    this.#pausedUntil = now + pauseMs;
    const refusal = refusalOfFounders(founders, table(), voters);
    if (refusal !== undefined) return this.#report(refusal);
    this.#isAsked = true;
    this.#deps.record(founders, (outcome) => {
      this.#isAsked = false;
      if (!outcome.ok && outcome.failure.code !== 'CONNECTION') this.#report(outcome.failure);
    });
  }

  #await(missing: readonly Member[], now: number): void {
    this.#since = undefined;
    this.#missingSince ??= now;
    if (now - this.#missingSince < missingMs) return;
    const names = missing.map(({ id }) => nodeIdOf(id)).join(', ');
    this.#report({
      code: 'NOT_READY',
      text: `a new cluster waits until all founders have joined it, including ${names}`,
    });
  }

  #report(failure: Failure): void {
    if (this.#reported.admit(failure.text)) this.#deps.failed(failure);
  }
}

/** Why a cluster cannot have these founders. One that was founded with `members` may have other voters, and longer sessions. */
export function refusalOfFounders(
  founders: Founders,
  { founders: recorded, views }: Table,
  voters: readonly Member[],
): Failure | undefined {
  if (recorded !== undefined) {
    const [theirs, ours] = [recorded, founders].map(({ nodeIds }) => [...nodeIds].sort().join(', '));
    if (theirs === ours) return undefined;
    const text = `the cluster has the founders ${theirs}, and this process names ${ours}`;
    return { code: 'WRONG_CLUSTER', text: `${text}: use the cluster's founders, because they cannot be changed` };
  }
  if (!areEnoughFounders(voters, founders)) return tooFewFounders(voters, founders);
  if (![...views.sessionIds()].some((id) => (views.session(id)?.ttlMs ?? 0) > founders.ttlMax)) return undefined;
  const text = `there are sessions with a longer TTL than ${founders.ttlMax} ms`;
  return { code: 'INVALID_ARGUMENT', text: `${text}: lower sessionTtl of all nodes and clients first` };
}
