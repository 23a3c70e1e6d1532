import type { HoldName, SessionId, TableEvent } from '../../commands/index.ts';
import type { SessionListener } from '../../gateway/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { TableReader } from '../../table/index.ts';

interface Watch {
  readonly session: SessionId;
  readonly hold: HoldName;
  /** The highest arrival number in the queue at the last check; 0 before the first. */
  seen: number;
}

export interface ContentionWatchesDeps {
  readonly clock: Clock;
  /** The most watches of one session. A session cannot have more holds than that. */
  readonly perSessionMax: number;
  /** Returns undefined while the node has no table. */
  readonly views: () => Pick<TableReader, 'contention' | 'waitsAt'> | undefined;
  readonly listenerOf: (session: SessionId) => Pick<SessionListener, 'contended'> | undefined;
}

/**
 * The holds of attached sessions whose handles listen for `contended`. They are kept by this node alone and are not in
 * the log: a session that attaches to another node registers them there again. Without watches there is no cost.
 */
export class ContentionWatches {
  readonly #deps: ContentionWatchesDeps;
  readonly #byName = new Map<string, Set<Watch>>();
  readonly #bySession = new Map<SessionId, Map<number, Watch>>();

  constructor(deps: ContentionWatchesDeps) {
    this.#deps = deps;
  }

  /** Whether there is any watch. */
  get areSome(): boolean {
    return this.#byName.size > 0;
  }

  /**
   * Adds a watch, and reports soon if a request waits already. The hold need not be in this node's table yet, which may
   * lag behind the node that reported the grant.
   */
  add(session: SessionId, { name, token }: HoldName): void {
    const hold = { name, token };
    this.drop(session, hold.token);
    const ofSession = this.#bySession.get(session) ?? new Map<number, Watch>();
    if (ofSession.size >= this.#deps.perSessionMax) return;
    const watch: Watch = { session, hold, seen: 0 };
    this.#bySession.set(session, ofSession.set(hold.token, watch));
    this.#byName.set(hold.name, (this.#byName.get(hold.name) ?? new Set()).add(watch));
    this.#checkSoon({ session, token: hold.token });
  }

  drop(session: SessionId, token: number): void {
    const ofSession = this.#bySession.get(session);
    const watch = ofSession?.get(token);
    if (ofSession === undefined || watch === undefined) return;
    ofSession.delete(token);
    if (ofSession.size === 0) this.#bySession.delete(session);
    const { name } = watch.hold;
    const ofName = this.#byName.get(name);
    ofName?.delete(watch);
    if (ofName?.size === 0) this.#byName.delete(name);
  }

  /** The session has ended or was attached to another stream. */
  dropAll(session: SessionId): void {
    for (const token of [...(this.#bySession.get(session)?.keys() ?? [])]) this.drop(session, token);
  }

  /** Handles an event of the table. */
  onEvent(event: TableEvent): void {
    if (!this.areSome) return;
    switch (event.kind) {
      case 'answered':
        if (event.answer.kind === 'queued') this.#queued(event.session, event.sequence);
        return;
      // If this node lags, the holder may have registered its watch before the grant or upgrade is applied here.
      case 'granted':
        return this.#checkSoon(event);
      case 'converted':
        if (event.had !== event.token) this.drop(event.session, event.had);
        return this.#checkSoon(event);
      case 'released':
      case 'lost':
        return this.drop(event.session, event.token);
      case 'session-ended':
        return this.dropAll(event.session);
      case 'session-opened':
      case 'session-refused':
      case 'started':
      case 'proclaimed':
      case 'delayed':
      case 'orphaned':
      case 'revoke-requested':
        return;
      default:
        event satisfies never;
    }
  }

  /** The table was replaced by a snapshot, so requests may have joined the queues without an event. */
  checkAll(): void {
    for (const name of [...this.#byName.keys()]) this.#checkLock(name);
  }

  /** Checks later, because the current command may grant more requests that are still in the queue at this moment. */
  #checkSoon({ session, token }: { readonly session: SessionId; readonly token: number }): void {
    const watch = this.#bySession.get(session)?.get(token);
    if (watch !== undefined) this.#deps.clock.soon(() => this.#checkIfKept(watch));
  }

  #checkIfKept(watch: Watch): void {
    if (this.#bySession.get(watch.session)?.get(watch.hold.token) === watch) this.#check(watch);
  }

  #queued(session: SessionId, sequence: number): void {
    for (const { name } of this.#deps.views()?.waitsAt(session, sequence) ?? []) this.#checkLock(name);
  }

  #checkLock(name: string): void {
    for (const watch of [...(this.#byName.get(name) ?? [])]) this.#check(watch);
  }

  /**
   * Reports contention if the queue was empty since the last check. Every arrival causes a check, so that is the case
   * when all waiting requests have arrived after the last one.
   */
  #check(watch: Watch): void {
    const contention = this.#deps.views()?.contention(watch.session, watch.hold);
    if (contention === undefined) return;
    const isNew = contention.first > watch.seen;
    watch.seen = Math.max(watch.seen, contention.last);
    if (isNew) this.#deps.listenerOf(watch.session)?.contended(watch.hold);
  }
}
