import type { Mode, Sequence } from '../commands/index.ts';
import type { Clock } from '../platform/index.ts';
import { type BoundedHold, MaxHoldDeadline, maxHoldMargin } from './max-hold.ts';
import type { RequestSession } from './reply-handler.ts';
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
  /** It is left for the leader to end, so the cluster may have the hold for as long as the session exists. */
  isAbandoned: boolean;
  /** How many entries were left for the leader instead of being released. */
  unreleased: number;
  /** False once the cluster has said that it has no limit, so that the leader will not end the hold. */
  isCounted: boolean;
}

/** A limit may be forgotten once all requests up to `sequence` are answered. */
interface Ending {
  readonly sequence: Sequence;
  /** Whether `sequence` includes the requests that were sent before the release was answered. */
  readonly isFinal: boolean;
}

export interface MaxHoldTrackerDeps {
  readonly clock: Clock;
  readonly ttlMs: number;
  readonly session: Pick<RequestSession, 'ask' | 'isOpen'>;
  /** All holds of the session. */
  readonly holds: ReadonlySet<BoundedHold>;
  readonly sequences: Pick<SequenceTracker, 'mark' | 'last'>;
}

/**
 * Gives the holds of a session their deadlines. The grant of a further entry looks like that of a new hold, and can
 * arrive when all other entries are gone. So a limit is kept for as long as a grant with its token can arrive.
 */
export class MaxHoldTracker {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #session: MaxHoldTrackerDeps['session'];
  readonly #holds: ReadonlySet<BoundedHold>;
  readonly #sequences: Pick<SequenceTracker, 'mark' | 'last'>;
  /** By owner. */
  readonly #open = new Map<string, Set<BoundedRequest>>();
  /** How many take-overs are open, by the name of the lock. */
  readonly #takeOvers = new Map<string, number>();
  /** By token. */
  readonly #limits = new Map<number, Limit>();
  /** By token, in the order of their sequence numbers. */
  readonly #endings = new Map<number, Ending>();
  #abandoned = 0;
  /** The longest lock delay of any hold so far. */
  #delayMsMax = 0;

  constructor({ clock, ttlMs, session, holds, sequences }: MaxHoldTrackerDeps) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
    this.#session = session;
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

  /** A take-over was sent (1) or has its outcome (-1). */
  countTakeOver(name: string, change: 1 | -1): void {
    const open = (this.#takeOvers.get(name) ?? 0) + change;
    if (open > 0) this.#takeOvers.set(name, open);
    else this.#takeOvers.delete(name);
  }

  /** Whether a take-over is open. Only its answer tells the limit of the hold, which an entry may have entered already. */
  isTakingOver(name: string): boolean {
    return this.#takeOvers.has(name);
  }

  /** Whether the hold is overdue or abandoned, so that an entry would be of no use. */
  isOver(token: number): boolean {
    const limit = this.#limits.get(token);
    return limit !== undefined && (limit.isAbandoned || limit.deadline?.remainingMs === 0);
  }

  /**
   * Starts the maximum hold time of a new hold, if it has one. Another entry of a reentrant lock, or turn of a shared hold,
   * gets the deadline of the first.
   */
  start(hold: BoundedHold, mayBeEntry: boolean): void {
    if (hold.owner === undefined && hold.options === undefined) return;
    this.#delayMsMax = Math.max(this.#delayMsMax, hold.options?.delayMs ?? 0);
    const isAlone = hold.owner === undefined && hold.turn === 1;
    const known =
      this.#limits.get(hold.token)?.deadline ?? (isAlone ? undefined : this.#entriesOf(hold.token)[0]?.bound);
    const asked = hold.options?.holdMsMax;
    if (known !== undefined) hold.bind(known);
    if (known !== undefined || asked === undefined) return;
    const canBeEntered = hold.owner !== undefined && hold.mode === 'X';
    const shortest = mayBeEntry ? Math.min(asked, this.#shortestOpen(hold)) : asked;
    const limit = canBeEntered ? this.#limit(hold.token, shortest) : undefined;
    const holdMsMax = limit?.holdMsMax ?? asked;
    const deadline = new MaxHoldDeadline(this.#clock, holdMsMax - maxHoldMargin(holdMsMax, this.#ttlMs));
    if (limit !== undefined) limit.deadline = deadline;
    for (const each of isAlone ? [hold] : [hold, ...this.#entriesOf(hold.token)]) each.bind(deadline);
    this.#begin(hold.name, hold.token);
  }

  /** Nobody uses a hold that was taken over. It is not released, but its maximum hold time starts. */
  abandonTakeOver(name: string, token: number): void {
    this.#abandon(this.#limit(token, Number.POSITIVE_INFINITY));
    this.#begin(name, token);
  }

  /** An overdue entry is not released, because only the leader can start a lock delay. */
  leaveToLeader(name: string, token: number): void {
    const limit = this.#limits.get(token);
    if (limit === undefined) return;
    this.#abandon(limit);
    limit.unreleased += 1;
    if (!limit.isCounted && limit.unreleased === 1) this.#releaseAfterDelay(name, token, limit);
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

  /** The leader starts to count when it receives this: later than the holder. */
  #begin(name: string, token: number): void {
    this.#session.ask(
      { kind: 'begun', name, token },
      { answered: ({ kind }) => void (kind === 'not-held' && this.#uncounted(name, token)), over: () => undefined },
    );
  }

  #uncounted(name: string, token: number): void {
    const limit = this.#limits.get(token);
    if (limit === undefined || !this.#session.isOpen) return;
    limit.isCounted = false;
    if (limit.unreleased > 0) return this.#releaseAfterDelay(name, token, limit);
    if (!limit.isAbandoned) return;
    this.#abandoned -= 1;
    this.#limits.delete(token);
  }

  /** The leader will not end the hold, so the lock delay is waited for here. */
  #releaseAfterDelay(name: string, token: number, limit: Limit): void {
    this.#clock.after(this.#delayMsMax, () => {
      if (!this.#session.isOpen) return;
      limit.isAbandoned = false;
      this.#abandoned -= 1;
      for (; limit.unreleased > 0; limit.unreleased -= 1) this.#session.ask({ kind: 'release', name, token });
    });
  }

  #abandon(limit: Limit): void {
    if (!limit.isAbandoned) this.#abandoned += 1;
    limit.isAbandoned = true;
  }

  #await(token: number, isFinal: boolean): void {
    this.#endings.delete(token);
    this.#endings.set(token, { sequence: this.#sequences.last, isFinal });
  }

  #limit(token: number, holdMsMax: number): Limit {
    const limit = this.#limits.get(token) ?? {
      holdMsMax,
      deadline: undefined,
      isAbandoned: false,
      unreleased: 0,
      isCounted: true,
    };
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
