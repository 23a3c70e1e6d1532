import type { LockError } from '../../../src/index.ts';
import { type Holder, Holders } from '../holders.ts';

/** How long after the end of a fault calls may still fail, in milliseconds. */
export const recoveryMs = 5_000;

/** Below this share of successes, a cluster has not recovered. One that is stuck in an overload serves almost nobody. */
const successShareMin = 0.5;

/** Seconds below this share are only counted. */
const usualShareMin = 0.9;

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
}

/** Compares what the callers see with what the lock table has done. The marks of the rules are those of the README. */
export class OverloadOracle {
  readonly #deps: OracleDeps;
  /** With the times at which they began. */
  readonly #open = new Map<Call, number>();
  readonly #attempts: { readonly at: number; hasSucceeded: boolean }[] = [];
  /** Those that are not released, in processes that live. */
  readonly #holds = new Set<Hold>();
  readonly #holders = new Holders<Holder & { readonly hold: Hold }>();
  /** By id of the call. */
  readonly #effects = new Set<string>();
  readonly #notApplied = new Set<string>();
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
    if (code === 'FENCED' && call.guard !== undefined && this.#released.has(call.guard))
      journal.violate('R6', `${call.id} of ${call.host} was fenced by the later release of its guard`);
    // The tolerance covers rounding errors.
    if (code === 'TIMEOUT' && time.now - beganAt < (call.timeoutMs ?? 0) - 0.01)
      journal.violate('R7', `${call.id} timed out after ${time.now - beganAt} of ${call.timeoutMs} ms`);
  }

  /** A caller has got a hold. Returns a function to call before its release. */
  received(hold: Hold): () => void {
    this.#received.add(hold.token);
    if (this.#crossed.has(hold.token)) this.#deps.count('grants that beat a withdrawal');
    this.#holds.add(hold);
    const isReliedOn = (): boolean => this.#holds.has(hold) && hold.isHeld();
    for (const claim of hold.claims) {
      this.#holders.forget(claim.name, (each) => !this.#holds.has(each.hold));
      const conflict = this.#holders.add({ ...claim, token: hold.token, hold, isReliedOn });
      if (conflict !== undefined) this.#deps.journal.violate('R4', conflict);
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

  /** Judges the attempts that began in a calm. Call it when they have ended. */
  judge({ after, from, to }: Calm): void {
    const share = this.#successShare(from, to);
    if (share < successShareMin)
      this.#deps.journal.violate(
        'R1',
        `${Math.round(100 * share)} % of the attempts succeed from ${from.toFixed(0)} on, after ${after}`,
      );
    for (let second = from; second < to - 1; second += 1_000) {
      const isUsual = this.#successShare(second, second + 1_000) >= usualShareMin;
      this.#deps.count(`calm seconds with ${isUsual ? 'at least' : 'below'} 90 % successes`);
    }
    for (const { token } of this.#popularGrants.filter(({ at }) => at >= from && at < to))
      this.#deps.count(
        `calm grants of the popular lock that reach ${this.#received.has(token) ? 'a caller' : 'nobody'}`,
      );
  }

  #successShare(from: number, to: number): number {
    const begun = this.#attempts.filter(({ at }) => at >= from && at < to);
    return begun.filter(({ hasSucceeded }) => hasSucceeded).length / Math.max(1, begun.length);
  }

  #checkEffect(id: string): void {
    if (this.#effects.has(id) && this.#notApplied.has(id))
      this.#deps.journal.violate('R5', `${id} has reported not-applied, and has had an effect`);
  }
}
