import type { LockError } from '../../../src/index.ts';

/** How long after the end of a fault calls may still fail, in milliseconds. */
export const recoveryMs = 5_000;

const successShareMin = 0.9;
const drainingShareMin = 0.7;

/** Of the grants of the popular lock, at least this part must reach a caller. */
const usedShareMin = 0.7;

/** When answers suddenly get slower, this many grants in a row can cross their cancels, however few there are in a calm. */
const unusedGrantsMax = 2;

export interface OracleDeps {
  readonly time: { readonly now: number };
  readonly journal: { violate(rule: string, text: string): void };
  count(event: string): void;
}

/** One call of the public interface. */
export interface Call {
  /** Unique in a run. The effect of the call is reported under the same id. */
  readonly id: string;
  readonly host: string;
  readonly timeoutMs?: number | undefined;
  /** The token that guards a write. Its release is called after the write. */
  readonly guard?: number;
}

/** A part of a lock. Holds conflict if their shares add up to more than 1. */
export interface Claim {
  readonly name: string;
  readonly share: number;
}

export interface Hold {
  readonly host: string;
  readonly claims: readonly Claim[];
  readonly token: number;
  isHeld(): boolean;
}

/** A time without faults, from `recoveryMs` after the last one. */
export interface Calm {
  readonly after: string;
  readonly from: number;
  readonly to: number;
  /** The popular lock is judged this much later. */
  readonly popularDelayMs?: number;
  /** The calm begins with this much more time, in which fewer attempts must succeed. */
  readonly drainingMs?: number;
}

/** Compares what the callers see with what the lock table has done. The marks of the rules are those of the README. */
export class OverloadOracle {
  readonly #deps: OracleDeps;
  /** With the times at which they began. */
  readonly #open = new Map<Call, number>();
  readonly #attempts: { readonly at: number; hasSucceeded: boolean }[] = [];
  readonly #holds = new Set<Hold>();
  /** By id of the call. */
  readonly #effects = new Set<string>();
  readonly #notApplied = new Set<string>();
  readonly #refused = new Set<string>();
  /** By token. */
  readonly #received = new Set<number>();
  readonly #released = new Set<number>();
  readonly #crossed = new Set<number>();
  readonly #popularGrants: { readonly at: number; readonly token: number }[] = [];

  constructor(deps: OracleDeps) {
    this.#deps = deps;
  }

  get openCalls(): readonly string[] {
    return [...this.#open.keys()].map(({ id, host }) => `${id} of ${host}`);
  }

  /** A caller begins its calls. Returns a function to call if they all succeed. */
  attempted(): () => void {
    const attempt = { at: this.#deps.time.now, hasSucceeded: false };
    this.#attempts.push(attempt);
    return () => {
      attempt.hasSucceeded = true;
    };
  }

  began(call: Call): void {
    this.#open.set(call, this.#deps.time.now);
  }

  ended(call: Call): void {
    this.#open.delete(call);
  }

  rejected(call: Call, { code, outcome, message }: Pick<LockError, 'code' | 'outcome' | 'message'>): void {
    const { time, journal } = this.#deps;
    const beganAt = this.#open.get(call);
    if (beganAt === undefined) return;
    this.#open.delete(call);
    this.#deps.count(`failures: ${code}, ${outcome}`);
    if (outcome === 'not-applied') this.#notApplied.add(call.id);
    this.#checkEffect(call.id);
    if (message.includes('never left this process') && outcome === 'not-applied')
      this.#deps.count('calls that ended unsent');
    if (code === 'FENCED' && call.guard !== undefined && this.#released.has(call.guard)) {
      if (this.#refused.has(call.id)) this.#deps.count('refused writes that their release has passed');
      else journal.violate('R6', `${call.id} of ${call.host} was fenced by the later release of its guard`);
    }
    // The tolerance covers rounding errors.
    if (code === 'TIMEOUT' && time.now - beganAt < (call.timeoutMs ?? 0) - 0.01)
      journal.violate('R7', `${call.id} timed out after ${time.now - beganAt} of ${call.timeoutMs} ms`);
  }

  /** A caller has got a hold. Returns a function to call before its release. */
  received(hold: Hold): () => void {
    this.#received.add(hold.token);
    if (this.#crossed.has(hold.token)) this.#deps.count('grants that beat a withdrawal');
    this.#holds.add(hold);
    for (const { name } of hold.claims) {
      const shareOf = ({ claims }: Hold): number => claims.find((claim) => claim.name === name)?.share ?? 0;
      const holders = [...this.#holds].filter((each) => shareOf(each) > 0 && each.isHeld());
      if (holders.reduce((sum, each) => sum + shareOf(each), 0) > 1)
        this.#deps.journal.violate('R4', `${name} is held with the tokens ${holders.map(({ token }) => token)}`);
    }
    return () => this.#holds.delete(hold);
  }

  /** The process has died, so its calls need not end, and nobody relies on its holds. */
  died(host: string): void {
    for (const call of this.#open.keys()) if (call.host === host) this.#open.delete(call);
    for (const hold of this.#holds) if (hold.host === host) this.#holds.delete(hold);
  }

  tookEffect(id: string): void {
    this.#effects.add(id);
    this.#checkEffect(id);
  }

  /** The request of this call is repeated, and may then arrive after later ones. */
  refusedByLeader(id: string): void {
    this.#refused.add(id);
  }

  released(token: number): void {
    this.#released.add(token);
  }

  /** The table has answered a cancel with `already-granted`. */
  crossed(token: number): void {
    if (this.#received.has(token) && !this.#crossed.has(token)) this.#deps.count('grants that beat a withdrawal');
    this.#crossed.add(token);
  }

  grantedPopular(token: number): void {
    this.#popularGrants.push({ at: this.#deps.time.now, token });
  }

  /** Judges the attempts that began in each second of a calm. Call it when they have ended. */
  judge({ after, from, to, popularDelayMs = 0, drainingMs = 0 }: Calm): void {
    const { journal } = this.#deps;
    for (let second = from; second < to + drainingMs - 1; second += 1_000) {
      const begun = this.#attempts.filter(({ at }) => at >= second && at < second + 1_000);
      const succeeded = begun.filter(({ hasSucceeded }) => hasSucceeded).length;
      const shareMin = second < from + drainingMs - 1 ? drainingShareMin : successShareMin;
      if (succeeded > 0 && succeeded >= shareMin * begun.length) continue;
      const when = `from ${second.toFixed(0)} on, after ${after}`;
      journal.violate('R1', `${succeeded} of ${begun.length} attempts succeed in the second ${when}`);
    }
    const grants = this.#popularGrants.filter(({ at }) => at >= from + popularDelayMs && at < to + popularDelayMs);
    const used = grants.filter(({ token }) => this.#received.has(token)).length;
    if (used === 0 || used < Math.min(usedShareMin * grants.length, grants.length - unusedGrantsMax))
      journal.violate('R2', `${used} of ${grants.length} grants of the popular lock reach a caller after ${after}`);
  }

  #checkEffect(id: string): void {
    if (this.#effects.has(id) && this.#notApplied.has(id))
      this.#deps.journal.violate('R5', `${id} has reported not-applied, and has had an effect`);
  }
}
