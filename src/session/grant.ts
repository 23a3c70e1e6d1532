import { type Answer, abandonLevel, type HoldName, type HoldOptions, type Mode } from '../commands/index.ts';
import type { ForcedBy } from '../errors.ts';
import type { Timer } from '../platform/index.ts';
import type { Conversions, ConvertedGrant } from './conversion.ts';
import { type TerminationCause, whenAnswered } from './reply-handler.ts';
import type { RequestSession } from './session-deps.ts';
import { maxHoldMargin } from './session-lease.ts';
import { unknownHold } from './termination-cause.ts';

/** Who has ended a grant. After `holder`, the cluster still has the hold and must be told. */
export type EndedBy = 'holder' | 'cluster' | 'session';

export interface GrantWatcher {
  /** A request waits for the lock. */
  contended(): void;
}

/** One holder of a grant: a handle, a reentrant entry or a local turn. */
export interface GrantView extends GrantWatcher {
  readonly options: HoldOptions | undefined;
  /** Ends a view that is held, or whose release is not confirmed yet. */
  lose(cause: TerminationCause, by: EndedBy): void;
  /** The cluster has answered its release. */
  released(answer: Answer): void;
  jeopardy(): void;
  recovered(): void;
  revokeRequested(by: ForcedBy): void;
}

/** Finds the grants of a session. */
export interface GrantRegistry {
  /** A view is held (1), or not held any more (-1). */
  count(grant: Grant, change: 1 | -1): void;
  /** Returns the grant that stood for a revocation of the new token, if one came first. */
  moved(grant: Grant, from: number): Grant | undefined;
  /** The cluster has no entry of this grant that this process knows of. */
  emptied(grant: Grant): void;
}

const overdue: TerminationCause = { reason: 'overdue', text: 'its maximum hold has passed' };

/**
 * One hold of the cluster, from the first answer that grants it until the cluster has ended it. It keeps its identity
 * through upgrades, and has one deadline and one way to be lost, `end`.
 *
 * The cluster counts one *entry* for each granted request, so more than one only for a reentrant lock. An entry is either
 * put back, or used by a *view* until that is released or lost. Callers of one process can use an entry in turns.
 */
export class Grant implements ConvertedGrant {
  readonly session: RequestSession;
  readonly name: string;
  /** As the holder may use it. */
  mode: Mode = 'X';
  /** The owner that can enter it again, if there is one. */
  owner: string | undefined;
  conversions: Conversions | undefined;
  readonly #registry: GrantRegistry;
  #token: number;
  #entries = 0;
  /** Entries that stay in the cluster without a view. */
  #unused = 0;
  readonly #held = new Set<GrantView>();
  readonly #releasing = new Set<GrantView>();
  #watchers: Set<GrantWatcher> | undefined;
  #cause: TerminationCause | undefined;
  /** The holder has lost it, and the cluster does not know that yet. */
  #isLeftover = false;
  /** The longest lock delay and the shortest maximum hold time that the cluster may have for it. */
  #delayMs = 0;
  #holdMsMax = Number.POSITIVE_INFINITY;
  /** How many held views have asked for a maximum hold time. */
  #bounded = 0;
  /** Whether the leader counts a maximum hold time; undefined until it has answered `begun`. */
  #isCounted: boolean | undefined;
  /** On the monotonic clock. The leader starts to count later, so the holder gives up first. */
  #deadline: number | undefined;
  /** Runs while there is a deadline and a held view. */
  #timer: Timer | undefined;

  constructor(session: RequestSession, registry: GrantRegistry, { name, token }: HoldName) {
    this.session = session;
    this.#registry = registry;
    this.name = name;
    this.#token = token;
  }

  get token(): number {
    return this.#token;
  }

  /** Why it was lost; undefined if it was not. */
  get cause(): TerminationCause | undefined {
    return this.#cause;
  }

  get views(): ReadonlySet<GrantView> {
    return this.#held;
  }

  /** Milliseconds until its maximum hold time ends it; infinite without one. */
  get remainingMs(): number {
    return this.#deadline === undefined ? Number.POSITIVE_INFINITY : this.#deadline - this.session.deps.clock.now();
  }

  /** Whether closing the session would skip a lock delay. `isLost`: the views that are held count as lost. */
  owesDelay(isLost: boolean): boolean {
    return this.#delayMs > 0 && (this.#isLeftover || (isLost && this.#held.size > 0));
  }

  /** The cluster may have made the hold with these options. */
  mayHave(options: HoldOptions | undefined): void {
    this.#delayMs = Math.max(this.#delayMs, options?.delayMs ?? 0);
    this.#holdMsMax = Math.min(this.#holdMsMax, options?.holdMsMax ?? Number.POSITIVE_INFINITY);
  }

  /** The cluster has granted a request with this token. Then comes `add`, `putBack` or `leaveUnused`. */
  enter(): void {
    this.#entries += 1;
  }

  /** Lets a view use an entry. It is lost at once if the grant is. */
  add(view: GrantView): void {
    this.#held.add(view);
    this.#registry.count(this, 1);
    const holdMsMax = view.options?.holdMsMax;
    if (holdMsMax !== undefined) this.#bounded += 1;
    if (this.#cause !== undefined) return this.end(this.#cause, 'cluster');
    const { clock, changes, ttlMs } = this.session.deps;
    if (holdMsMax !== undefined && this.#deadline === undefined) {
      const limitMs = this.#isCounted === false ? holdMsMax : Math.min(this.#holdMsMax, holdMsMax);
      this.#deadline = clock.now() + limitMs - maxHoldMargin(limitMs, ttlMs);
      this.#reportStart();
    }
    if (this.#deadline !== undefined)
      this.#timer ??= changes.after(this.remainingMs, () => this.end(overdue, 'holder'));
  }

  /** The view is not held any more. Its entry is not released: another view has it now, or the caller sees to it. */
  remove(view: GrantView): void {
    this.#held.delete(view);
    this.#registry.count(this, -1);
    if (view.options?.holdMsMax !== undefined) this.#bounded -= 1;
    this.unwatch(view);
    this.#trimDeadline();
  }

  /** Releases the entry of a view, under the token that the hold has when all upgrades are withdrawn. */
  release(view: GrantView): void {
    this.remove(view);
    this.#releasing.add(view);
    const answered = (answer?: Answer): void => {
      if (this.#releasing.delete(view) && answer !== undefined) view.released(answer);
    };
    this.conversions?.withdraw({ kind: 'abort', reason: 'the lock was released' });
    this.#afterConversions(() => this.putBack(answered));
  }

  /** Releases an entry that no view uses. */
  putBack(then?: (answer?: Answer) => void): void {
    const handler = whenAnswered((answer) => {
      if (answer !== undefined) this.noteAnswer(answer);
      then?.(answer);
      this.#leave(1);
    });
    this.session.ask({ kind: 'release', name: this.name, token: this.#token }, handler);
  }

  /** Nobody uses a hold that was taken over. It stays, because its ticket is valid, but its maximum hold time starts. */
  leaveUnused(options: HoldOptions | undefined): void {
    if (options?.holdMsMax !== undefined) {
      this.end(overdue, 'holder');
      this.#awaitLeader(1, () => undefined);
    } else if (this.#cause === undefined) this.#unused += 1;
    else this.#leave(1);
  }

  /** Ends the grant if its deadline has passed, even if no timer could fire. */
  checkDeadline(): void {
    if (this.remainingMs <= 0) this.end(overdue, 'holder');
  }

  /**
   * Learns from the answer to a request about this grant. A release makes the cluster forget the revocation of its token,
   * so a refusal can be the only notice for the other views.
   */
  noteAnswer(answer: Answer): void {
    if (answer.kind === 'released') return;
    this.checkDeadline();
    if (answer.kind === 'not-held' || answer.kind === 'session-expired')
      this.end(this.#cause ?? unknownHold, 'cluster');
  }

  /** All views are lost. Those that are being released are spared if the cluster still has the hold. */
  end(cause: TerminationCause, by: EndedBy): void {
    this.#cause ??= cause;
    const lost = [...this.#held];
    const entries = lost.length + this.#unused;
    this.#unused = 0;
    for (const view of lost) this.remove(view);
    for (const view of lost) view.lose(cause, by);
    if (by === 'holder') return this.#giveUp(entries);
    for (const view of this.#releasing) view.lose(cause, by);
    this.#releasing.clear();
    this.#setLeftover(false);
    this.#leave(entries);
  }

  moveTo(token: number): void {
    const from = this.#token;
    const isWatched = this.#watchers !== undefined;
    if (isWatched) this.#tellGateway('unwatchHold');
    this.#token = token;
    if (isWatched) this.#tellGateway('watchHold');
    const cause = this.#registry.moved(this, from)?.cause;
    if (cause !== undefined) this.end(cause, 'cluster');
    // The upgrade may have overtaken the report, which then names a token that no longer exists.
    else if (this.#deadline !== undefined && this.#isCounted !== true) this.#reportStart();
  }

  /** Tells the watcher when a request waits for the lock, and soon if one waits already. */
  watch(watcher: GrantWatcher): void {
    this.#watchers = (this.#watchers ?? new Set()).add(watcher);
    this.#tellGateway('watchHold');
  }

  unwatch(watcher: GrantWatcher): void {
    if (this.#watchers?.delete(watcher) !== true || this.#watchers.size > 0) return;
    this.#watchers = undefined;
    this.#tellGateway('unwatchHold');
  }

  contended(): void {
    for (const watcher of this.#watchers ?? []) watcher.contended();
  }

  #tellGateway(call: 'watchHold' | 'unwatchHold'): void {
    this.session.deps.gateway[call](this.session.id, { name: this.name, token: this.#token });
  }

  #afterConversions(run: () => void): void {
    if (this.conversions === undefined) run();
    else this.conversions.afterwards(run);
  }

  /** The leader starts to count when it receives this. */
  #reportStart(then?: (isCounting: boolean) => void): void {
    const answered = ({ kind }: Answer): void => {
      if (kind === 'begun') this.#isCounted = true;
      else if (this.owner !== undefined) this.#isCounted ??= false;
      this.checkDeadline();
      this.#trimDeadline();
      then?.(kind === 'begun');
    };
    this.session.ask({ kind: 'begun', name: this.name, token: this.#token }, { answered, over: () => undefined });
  }

  /** If only later entries have asked for a maximum hold time, the cluster has none, and the deadline goes with them. */
  #trimDeadline(): void {
    if (this.#isCounted === false && this.#bounded === 0) this.#deadline = undefined;
    if (this.#deadline !== undefined && this.#held.size > 0) return;
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  /** Tells the cluster that the holder has lost these entries. A release would skip the lock delay. */
  #giveUp(entries: number): void {
    if (entries === 0) return;
    this.#setLeftover(true);
    const done = (): void => this.#setLeftover(false);
    this.#afterConversions(() => {
      if (this.#delayMs === 0) return this.#putBackAll(entries, done);
      if (this.session.deps.gateway.level < abandonLevel) return this.#awaitLeader(entries, done);
      const handler = whenAnswered(() => {
        this.end(this.#cause ?? overdue, 'cluster');
        this.#leave(entries);
      });
      this.session.ask({ kind: 'abandon', name: this.name, token: this.#token }, handler);
    });
  }

  /**
   * Asks from time to time whether the leader has ended the hold at its maximum hold time. If it counts none, the lock
   * delay is waited for here.
   */
  #awaitLeader(entries: number, done: () => void): void {
    const { changes, ttlMs } = this.session.deps;
    this.#reportStart((isCounting) => {
      if (isCounting) changes.after(maxHoldMargin(this.#holdMsMax, ttlMs), () => this.#awaitLeader(entries, done));
      else changes.after(this.#isCounted === true ? 0 : this.#delayMs, () => this.#putBackAll(entries, done));
    });
  }

  #putBackAll(entries: number, done: () => void): void {
    let open = entries;
    const answered = (): void => {
      open -= 1;
      if (open === 0) done();
    };
    for (let entry = 0; entry < entries; entry += 1) this.putBack(answered);
  }

  #setLeftover(isLeftover: boolean): void {
    this.#isLeftover = isLeftover;
    if (isLeftover) this.session.deps.leftovers.add(this, [this.name]);
    else this.session.deps.leftovers.remove(this);
  }

  #leave(entries: number): void {
    this.#entries -= entries;
    if (this.#entries === 0) this.#registry.emptied(this);
  }
}
