import type { Mode, Sequence } from '../commands/index.ts';
import type { Clock } from '../platform/index.ts';
import { type BoundedHold, MaxHoldDeadline, maxHoldMargin } from './max-hold.ts';
import type { SequenceTracker } from './sequence-tracker.ts';

/** A request for one or more locks, with an owner and a maximum hold time. */
export interface BoundedRequest {
  readonly owner: string;
  readonly parts: readonly { readonly name: string; readonly mode: Mode }[];
  readonly holdMsMax: number;
}

/** What is known about the limit of a hold that its owner can enter again. */
interface Limit {
  holdMsMax: number;
  /** Undefined while no entry that asked for a limit has been used. */
  deadline: MaxHoldDeadline | undefined;
  /** It is not released, so the cluster may have the hold for as long as the session exists. */
  isAbandoned: boolean;
}

/** A limit may be forgotten once all requests up to `sequence` are answered. */
interface Ending {
  readonly sequence: Sequence;
  /** Whether `sequence` includes the requests that were sent before the release was answered. */
  readonly isFinal: boolean;
}

/**
 * Gives the holds of a session their deadlines. The grant of a further entry looks like that of a new hold, and can
 * arrive when all other entries are gone. So a limit is kept for as long as a grant with its token can arrive.
 */
export class MaxHoldTracker {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #holds: ReadonlySet<BoundedHold>;
  readonly #sequences: Pick<SequenceTracker, 'mark' | 'last'>;
  /** By owner. */
  readonly #open = new Map<string, Set<BoundedRequest>>();
  /** By token. */
  readonly #limits = new Map<number, Limit>();
  /** By token, in the order of their sequence numbers. */
  readonly #endings = new Map<number, Ending>();
  #abandoned = 0;

  /** `holds`: all holds of the session. */
  constructor(
    { clock, ttlMs }: { readonly clock: Clock; readonly ttlMs: number },
    holds: ReadonlySet<BoundedHold>,
    sequences: Pick<SequenceTracker, 'mark' | 'last'>,
  ) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
    this.#holds = holds;
    this.#sequences = sequences;
  }

  /** How many limits are kept until the session ends. */
  get abandoned(): number {
    return this.#abandoned;
  }

  /** How many limits are kept. Only tests read it. */
  get size(): number {
    return this.#limits.size;
  }

  asked(request: BoundedRequest): void {
    this.#open.set(request.owner, (this.#open.get(request.owner) ?? new Set()).add(request));
  }

  /** `token`: that of the first part, if the request was granted. Its limit counts even if nobody uses the grant. */
  settled(request: BoundedRequest, token: number | undefined): void {
    const open = this.#open.get(request.owner);
    open?.delete(request);
    if (open?.size === 0) this.#open.delete(request.owner);
    if (token === undefined) return;
    for (const [at, { mode }] of request.parts.entries()) {
      if (mode !== 'X') continue;
      this.#limit(token + at, request.holdMsMax);
      this.mayEnd(token + at);
    }
  }

  /**
   * Starts the maximum hold time of a new hold, if it has one. Returns whether the cluster must be told that the hold has
   * begun. Another entry of a reentrant lock, or turn of a shared hold, gets the deadline of the first.
   */
  start(hold: BoundedHold, reenters: boolean): boolean {
    if (hold.owner === undefined && hold.options === undefined) return false;
    const isAlone = hold.owner === undefined && hold.turn === 1;
    const known =
      this.#limits.get(hold.token)?.deadline ?? (isAlone ? undefined : this.#entriesOf(hold.token)[0]?.bound);
    const asked = hold.options?.holdMsMax;
    if (known !== undefined) hold.bind(known);
    if (known !== undefined || asked === undefined) return false;
    const canBeEntered = hold.owner !== undefined && hold.mode === 'X';
    const shortest = reenters ? Math.min(asked, this.#shortestOpen(hold)) : asked;
    const limit = canBeEntered ? this.#limit(hold.token, shortest) : undefined;
    const holdMsMax = limit?.holdMsMax ?? asked;
    const deadline = new MaxHoldDeadline(this.#clock, holdMsMax - maxHoldMargin(holdMsMax, this.#ttlMs));
    if (limit !== undefined) limit.deadline = deadline;
    for (const each of isAlone ? [hold] : [hold, ...this.#entriesOf(hold.token)]) each.bind(deadline);
    return true;
  }

  /** The hold is left for the leader to end. Whoever enters it until then has lost it. */
  abandon(token: number): void {
    const limit = this.#limit(token, 0);
    limit.deadline ??= new MaxHoldDeadline(this.#clock, 0);
    if (!limit.isAbandoned) this.#abandoned += 1;
    limit.isAbandoned = true;
  }

  /** The newest request may be the release of the last entry with this token. */
  mayEnd(token: number): void {
    if (this.#limits.has(token)) this.#await(token, false);
  }

  /** Forgets the limits of holds that are over. Call it only while no grant is parked. */
  forgetEnded(): void {
    if (this.#endings.size === 0) return;
    for (const [token, { sequence, isFinal }] of this.#endings) {
      if (sequence > this.#sequences.mark) return;
      this.#endings.delete(token);
      if (this.#isInUse(token)) continue;
      if (isFinal) this.#limits.delete(token);
      // A request that was sent after the release can be executed before it.
      else this.#await(token, true);
    }
  }

  /** Ends all holds with a deadline, and the entries whose grants are still to come. */
  endAll(text: string): void {
    const deadlines = [...this.#limits.values()].map(({ deadline }) => deadline);
    for (const deadline of [...deadlines, ...[...this.#holds].map(({ bound }) => bound)]) deadline?.end(text);
  }

  #await(token: number, isFinal: boolean): void {
    this.#endings.delete(token);
    this.#endings.set(token, { sequence: this.#sequences.last, isFinal });
  }

  #limit(token: number, holdMsMax: number): Limit {
    const limit = this.#limits.get(token) ?? { holdMsMax, deadline: undefined, isAbandoned: false };
    limit.holdMsMax = Math.min(limit.holdMsMax, holdMsMax);
    this.#limits.set(token, limit);
    return limit;
  }

  /** The cluster counts the limit of the request that it executed first, which can be any that is open. */
  #shortestOpen({ owner, name }: BoundedHold): number {
    let shortest = Number.POSITIVE_INFINITY;
    for (const { parts, holdMsMax } of (owner === undefined ? undefined : this.#open.get(owner)) ?? []) {
      if (parts.some((part) => part.name === name)) shortest = Math.min(shortest, holdMsMax);
    }
    return shortest;
  }

  #isInUse(token: number): boolean {
    const limit = this.#limits.get(token);
    return limit?.isAbandoned === true || (limit?.deadline?.hasHolds ?? this.#entriesOf(token).length > 0);
  }

  #entriesOf(token: number): readonly BoundedHold[] {
    return [...this.#holds].filter((hold) => hold.token === token);
  }
}
