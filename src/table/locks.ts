import {
  type Acquire,
  type AcquireAll,
  type Answer,
  type HoldFact,
  type HoldOptions,
  kindOf,
  type LeaseFact,
  type Mode,
  type Part,
  queueFull,
  type Sequence,
  timeLimitsLevel,
} from '../commands/index.ts';
import { isSinglePlace, nextInTurn, readyWaiter } from './absence.ts';
import { invariant } from './invariant.ts';
import { formGroup, Lock, LockRecord, type LockRecordDetails, leaseDetails, type Session } from './records.ts';
import { Results } from './results.ts';
import type { TableState } from './state.ts';
import { startHoldLimit, startMaxHold } from './time-limit-starts.ts';
import { countOf } from './time-limits.ts';

/** Adds and removes holds and waiters. It emits no events; the callers do that. */
export class Locks {
  readonly #state: TableState;
  readonly #results: Results;

  constructor(state: TableState) {
    this.#state = state;
    this.#results = new Results(state);
  }

  /** Whether a new request need not join the queue of this lock: it is empty, or the request passes all its waiters. */
  skipsQueue(lock: Lock, session: Session, request: Acquire | AcquireAll): boolean {
    if (lock.queue.length === 0) return true;
    const { owners } = this.#state;
    if (nextInTurn(lock, owners) !== undefined) return false;
    const owner = request.kind === 'acquire' ? undefined : request.owner;
    // An owner does not pass its own waiter, which would then wait for its own hold.
    if (owner !== undefined && owners.get(owner) !== undefined) return owners.onlyWaiterOf(owner)?.lock !== lock;
    // A request can arrive just before the return of its session. It stays behind the earlier ones of its process.
    return session.presence === 'present' || !request.waits || !asksForSinglePlace(request);
  }

  /** The waiter of this lock that can be granted now, if any. */
  readyAt(lock: Lock): LockRecord | undefined {
    return readyWaiter(lock, this.#state.owners);
  }

  /**
   * The refusal for a request that must wait but allows fewer waiters than one of its locks has; otherwise undefined.
   */
  fullFor({ parts, options }: AcquireAll): Answer | undefined {
    const max = options?.queueLengthMax;
    if (max === undefined) return undefined;
    const full = parts.find(({ name }) => (this.#state.locks.get(name)?.queue.length ?? 0) >= max);
    return full && queueFull(full.name, max);
  }

  /** Grants an exclusive lock, which must be free. */
  hold(session: Session, { name, mode, sequence }: Pick<Acquire, 'name' | 'mode' | 'sequence'>): LockRecord {
    const lock = this.#at({ name, mode, limit: 0 });
    const since = this.#state.counters.time;
    const record = new LockRecord({ lock, session, sequence, mode, arrival: 0, since, details: undefined });
    this.#grant(record);
    return record;
  }

  /** Grants all parts of a request, which must all be free. */
  holdAll(session: Session, { parts, sequence, owner, options }: AcquireAll): readonly LockRecord[] {
    const since = this.#state.counters.time;
    return parts.map((part) => {
      const lock = this.#at(part);
      const { mode } = part;
      const record = new LockRecord({
        lock,
        session,
        sequence,
        mode,
        arrival: 0,
        since,
        details: detailsOf(part, owner, options),
      });
      this.#grant(record);
      return record;
    });
  }

  /** Grants a reader-writer lock for writing. It must have no holders; waiters are bypassed. */
  holdWrite(session: Session, name: string, sequence: Sequence): LockRecord {
    const part: Part = { name, mode: 'W', permits: 1, limit: 0 };
    const since = this.#state.counters.time;
    const details = detailsOf(part, undefined, undefined);
    const record = new LockRecord({ lock: this.#at(part), session, sequence, mode: 'W', arrival: 0, since, details });
    this.#grant(record);
    return record;
  }

  /** Adds a waiter at the end of the queue of an exclusive lock. */
  wait(session: Session, { name, mode, sequence }: Acquire): void {
    const lock = this.#at({ name, mode, limit: 0 });
    const record = this.#waiter({ lock, session, sequence, mode, details: undefined });
    lock.enqueue(record);
    session.waiters.set(sequence, record);
  }

  /** Adds a waiter at the end of the queue of every part. */
  waitAll(session: Session, { parts, sequence, owner, options }: AcquireAll): readonly LockRecord[] {
    const claims = parts.map((part) => {
      const lock = this.#at(part);
      const record = this.#waiter({
        lock,
        session,
        sequence,
        mode: part.mode,
        details: detailsOf(part, owner, options),
      });
      lock.enqueue(record);
      return record;
    });
    const [first] = claims;
    invariant(first !== undefined, 'a request has a part');
    session.waiters.set(sequence, first);
    if (claims.length > 1) formGroup(claims);
    return claims;
  }

  /** Adds an upgrade of an upgradeable read at the front of the queue. */
  waitForUpgrade(hold: LockRecord, sequence: Sequence): LockRecord {
    const { lock, session } = hold;
    const { owner, options } = hold.details ?? plain;
    const details: LockRecordDetails = {
      permits: 1,
      limit: 0,
      upgrades: hold,
      owner,
      reentries: 0,
      options,
      timeLimit: undefined,
      group: undefined,
    };
    const record = this.#waiter({ lock, session, sequence, mode: 'W', details });
    lock.enqueue(record);
    session.waiters.set(sequence, record);
    return record;
  }

  /** Removes a hold. The caller must then grant the lock to waiters. */
  endHold(record: LockRecord): void {
    this.#removeHold(record);
    this.#state.timeLimits.end(record.details?.timeLimit);
  }

  #removeHold(record: LockRecord): void {
    const { changes, totals } = this.#state;
    invariant(record.token > 0 && record.session.holds.delete(record.token), 'only a granted record can end as a hold');
    if (record.details?.owner !== undefined) this.#state.owners.remove(record.details.owner, record);
    record.lock.leave(record);
    totals.holds -= 1;
    if (record.isLease) totals.leases -= 1;
    if (record.isSticky) totals.sticky -= 1;
    changes.holds.remove(record);
  }

  /** Adds a sticky hold of a backup, with its former token. Its lock must admit it. */
  reinstate({ name, token, mode, permits, limit, owner, options, hasBegun, limitMs }: HoldFact): void {
    const { orphanSession, owners, totals, changes, counters } = this.#state;
    const lock = this.#at({ name, mode, limit });
    const details = detailsOf({ permits, limit }, owner ?? undefined, options);
    const record = new LockRecord({
      lock,
      session: orphanSession,
      sequence: 1,
      mode,
      arrival: 0,
      since: counters.time,
      details,
    });
    record.token = token;
    record.aheadMs = this.#state.aheadMs;
    if (owner !== null) owners.add(owner, record);
    if (limitMs !== undefined) startHoldLimit(this.#state, record, { ...countOf(limitMs), extensions: 1 });
    else if (hasBegun) this.begin(record);
    else this.beginOrphan(record);
    lock.enter(record);
    orphanSession.holds.set(token, record);
    totals.holds += 1;
    totals.sticky += 1;
    changes.holds.put(record);
  }

  /** Adds a lease, which is new or from a backup, and starts its time. Its lock must be free. */
  lease({ name, token, id, limitMs }: Omit<LeaseFact, 'kind'>): LockRecord {
    const { orphanSession: session, counters, totals } = this.#state;
    const lock = this.#at({ name, mode: 'X', limit: 0 });
    const details = leaseDetails(id);
    const record = new LockRecord({ lock, session, sequence: 1, mode: 'X', arrival: 0, since: counters.time, details });
    this.#addHold(record, token);
    totals.leases += 1;
    startHoldLimit(this.#state, record, countOf(limitMs));
    return record;
  }

  /** Uses up the next fencing token. */
  nextToken(): number {
    const { counters } = this.#state;
    invariant(Number.isSafeInteger(counters.tokens + 1), 'there is a next token');
    counters.tokens += 1;
    return counters.tokens;
  }

  /** Keeps a sticky hold whose session ends. */
  orphan(hold: LockRecord): void {
    const { orphanSession, changes } = this.#state;
    invariant(hold.isSticky && hold.session.holds.delete(hold.token), 'only a sticky hold outlives its session');
    hold.session = orphanSession;
    orphanSession.holds.set(hold.token, hold);
    changes.holds.put(hold);
    this.beginOrphan(hold);
  }

  /**
   * Starts the maximum hold time of a hold without a session, unless it runs already: no holder is left to report its start.
   * It must not start at the grant, because a holder counts from when it receives that, which can be much later.
   */
  beginOrphan(hold: LockRecord): void {
    if (hold.awaitsStart && this.#state.level >= timeLimitsLevel) this.begin(hold);
  }

  /**
   * Transfers a hold to another session, with a new token. It becomes the newest hold of its lock. Waiters and other
   * holders are not affected.
   */
  move(hold: LockRecord, session: Session, sequence: Sequence): void {
    const { counters, changes, timeLimits } = this.#state;
    const { lock, details } = hold;
    invariant(
      hold.session.holds.delete(hold.token) && details !== undefined,
      'only a hold with a secret is taken over',
    );
    invariant(Number.isSafeInteger(counters.tokens + 1), 'there is a next token');
    changes.holds.remove(hold);
    timeLimits.end(details.timeLimit);
    lock.leave(hold);
    counters.tokens += 1;
    hold.token = counters.tokens;
    hold.session = session;
    hold.sequence = sequence;
    hold.since = counters.time;
    hold.aheadMs = this.#state.aheadMs;
    details.reentries = 1;
    details.timeLimit = undefined;
    lock.enter(hold);
    session.holds.set(hold.token, hold);
    changes.holds.put(hold);
  }

  /** Removes a request from the queues of all its parts. The caller must then grant these locks to other waiters. */
  endWait(record: LockRecord): void {
    invariant(record.token === 0 && record.session.waiters.delete(record.sequence), 'only a waiter can stop waiting');
    const group = record.details?.group;
    if (group === undefined) this.#dequeue(record);
    else for (const part of group) this.#dequeue(part);
  }

  /** Grants a waiter that is ready, with all parts of its request. */
  grantWaiter(waiter: LockRecord): void {
    this.endWait(waiter);
    const group = waiter.details?.group;
    if (group === undefined) this.#begin(waiter);
    else for (const part of group) this.#begin(part);
  }

  /** Deletes a lock without holders and waiters, unless it has a changed limit or a delay. */
  forgetIdle(lock: Lock): void {
    if (!lock.isIdle) return;
    this.#state.locks.delete(lock.name);
    this.#results.removeUnlessKept(lock.name);
  }

  /** Converts the only hold of a lock to a write. It gets a new token, so that writes with the old token are fenced. */
  upgrade(hold: LockRecord, sequence: Sequence): void {
    const { session, lock } = hold;
    this.#removeHold(hold);
    hold.mode = 'W';
    hold.sequence = sequence;
    hold.since = this.#state.counters.time;
    invariant(lock.holders.length === 0 && hold.session === session, 'an upgraded hold is the only hold of its lock');
    this.#grant(hold);
    if (hold.details?.timeLimit !== undefined) this.#state.timeLimits.rename(hold.details.timeLimit, hold.token);
  }

  /** Starts the time limit of a bounded hold. */
  begin(hold: LockRecord): void {
    startMaxHold(this.#state, hold);
    this.#state.changes.holds.put(hold);
  }

  /** Gives a hold the whole of its time limit again, if that is running. */
  beginAgain(hold: LockRecord): void {
    const limit = hold.details?.timeLimit;
    if (limit === undefined) return;
    startHoldLimit(this.#state, hold, { ...countOf(limit.ms), extensions: limit.extensions });
    this.#state.changes.holds.put(hold);
  }

  /** Lets a hold whose time limit is running last for at least `ms` from now. */
  extend(hold: LockRecord, ms: number): void {
    const { timeLimits, changes } = this.#state;
    const { details } = hold;
    invariant(details?.timeLimit !== undefined, 'only a running time limit is extended');
    details.timeLimit = timeLimits.extend(details.timeLimit, ms, () => changes.holds.put(hold));
    changes.holds.put(hold);
  }

  /** Counts a reentrant acquire or a release of it. The last release ends the hold instead. */
  enter(hold: LockRecord, by: 1 | -1): void {
    const { details } = hold;
    invariant(details !== undefined && details.reentries + by > 0, 'a hold is entered at least once while it exists');
    details.reentries += by;
    this.#state.changes.holds.put(hold);
  }

  /** Changes the metadata of a hold. All other options stay the same. */
  label(hold: LockRecord, metadata: string): void {
    hold.details ??= detailsOf({ permits: 1, limit: 0 }, undefined, undefined);
    // Copied, because the parts of one request share their options.
    hold.details.options = { ...hold.details.options, metadata };
    this.#state.changes.holds.put(hold);
  }

  /** Converts a hold to a weaker mode. The caller must then grant the lock to waiters. */
  downgrade(hold: LockRecord, mode: Mode): void {
    hold.lock.weaken(hold, mode);
    this.#state.changes.holds.put(hold);
  }

  /** Sets the limit of a semaphore permanently. The caller must then grant the semaphore to waiters. */
  keepLimit(name: string, limit: number): Lock {
    const lock = this.#at({ name, mode: 'S', limit });
    lock.limit = limit;
    lock.isKept = true;
    this.#state.changes.limits.put(lock);
    if (lock.delay !== undefined) this.#state.changes.delays.put(lock.delay);
    return lock;
  }

  #waiter(origin: Omit<ConstructorParameters<typeof LockRecord>[0], 'arrival' | 'since'>): LockRecord {
    const { counters, changes, totals } = this.#state;
    counters.arrivals += 1;
    const { lock, session, sequence, mode, details } = origin;
    const record = new LockRecord({
      lock,
      session,
      sequence,
      mode,
      details,
      arrival: counters.arrivals,
      since: counters.time,
    });
    record.aheadMs = this.#state.aheadMs;
    if (details?.owner !== undefined) this.#state.owners.add(details.owner, record);
    totals.waiters += 1;
    if (record.isSticky) totals.sticky += 1;
    changes.waiters.put(record);
    return record;
  }

  #dequeue(record: LockRecord): void {
    const { changes, totals, owners } = this.#state;
    if (record.details?.owner !== undefined) owners.remove(record.details.owner, record);
    record.lock.dequeue(record);
    totals.waiters -= 1;
    if (record.isSticky) totals.sticky -= 1;
    changes.waiters.remove(record);
  }

  /** Converts a waiter to a hold. */
  #begin(record: LockRecord): void {
    record.since = this.#state.counters.time;
    this.#grant(record);
  }

  #grant(record: LockRecord): void {
    this.#addHold(record, this.nextToken());
  }

  #addHold(record: LockRecord, token: number): void {
    const { changes, totals } = this.#state;
    const { lock, details } = record;
    invariant(lock.admits(record.mode, details?.permits ?? 1), 'a grant is compatible with all other holds');
    record.token = token;
    record.aheadMs = this.#state.aheadMs;
    if (details?.owner !== undefined) this.#state.owners.add(details.owner, record);
    lock.enter(record);
    record.session.holds.set(record.token, record);
    totals.holds += 1;
    if (record.isSticky) totals.sticky += 1;
    changes.holds.put(record);
  }

  #at({ name, mode, limit }: { readonly name: string; readonly mode: Mode; readonly limit: number }): Lock {
    const known = this.#state.locks.get(name);
    if (known !== undefined) return known;
    const lock = new Lock(name, kindOf(mode), limit);
    this.#state.locks.set(name, lock);
    return lock;
  }
}

const asksForSinglePlace = (request: Acquire | AcquireAll): boolean =>
  request.kind === 'acquire' ||
  (request.parts.length === 1 && request.parts.every(({ mode, permits }) => isSinglePlace(mode, permits)));

/** For a record without details. */
const plain = { owner: undefined, options: undefined };

const detailsOf = (
  { permits, limit }: Pick<Part, 'permits' | 'limit'>,
  owner: string | undefined,
  options: HoldOptions | undefined,
): LockRecordDetails => ({
  permits,
  limit,
  upgrades: undefined,
  owner,
  reentries: 1,
  options,
  timeLimit: undefined,
  group: undefined,
});
