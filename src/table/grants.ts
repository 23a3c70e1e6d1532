import type { Answer, Emit, Sequence } from '../commands/index.ts';
import type { Locks } from './locks.ts';
import type { Lock, LockRecord } from './records.ts';
import type { Sessions } from './sessions.ts';

/** Grants locks to waiting requests, and reports each grant. */
export class Grants {
  readonly #locks: Locks;
  readonly #sessions: Sessions;

  constructor(locks: Locks, sessions: Sessions) {
    this.#locks = locks;
    this.#sessions = sessions;
  }

  /**
   * Grants these locks to the first waiters of their queues, as far as possible. A grant of several locks changes the
   * first waiter of each of them, so those locks are processed too.
   */
  next(locks: readonly Lock[], emit: Emit): void {
    const left = [...locks];
    // The list grows during the loop.
    for (const lock of left) left.push(...this.#grantFirstOf(lock, emit));
  }

  /** The same for one lock. Every release runs this, so it avoids the list. */
  nextOf(lock: Lock, emit: Emit): void {
    const others = this.#grantFirstOf(lock, emit);
    if (others.length > 0) this.next(others, emit);
  }

  /**
   * Grants the lock to its first waiters in order, as far as possible. Returns the other locks whose first waiter
   * changed because of that.
   */
  #grantFirstOf(lock: Lock, emit: Emit): readonly Lock[] {
    let others: readonly Lock[] = none;
    for (let head = this.#locks.readyAt(lock); head !== undefined; head = this.#locks.readyAt(lock)) {
      const { upgrades, group } = head.details ?? plain;
      if (upgrades !== undefined) {
        this.#locks.endWait(head);
        this.convert(upgrades, head.sequence, emit);
      } else {
        this.#locks.grantWaiter(head);
        for (const record of group ?? [head]) this.emitGranted(record, emit);
      }
      this.#settleGrant(upgrades ?? group?.[0] ?? head, emit);
      if (group !== undefined) others = [...others, ...this.#partAll(group, lock)];
    }
    this.#locks.forgetIdle(lock);
    return others;
  }

  /** After the grant, each part of a request is independent. Returns the locks of all parts except `lock`. */
  #partAll(group: readonly LockRecord[], lock: Lock): readonly Lock[] {
    for (const { details } of group) if (details !== undefined) details.group = undefined;
    return group.flatMap((part) => (part.lock === lock ? [] : [part.lock]));
  }

  #settleGrant(hold: LockRecord, emit: Emit): void {
    const { session, sequence } = hold;
    const answer = grantOf(hold);
    this.#sessions.settle(session, sequence, answer);
    emit({ kind: 'answered', session: session.id, sequence, answer });
  }

  /** Converts an upgradeable read to a write. The hold then belongs to the upgrade and not to the original request. */
  convert(hold: LockRecord, sequence: Sequence, emit: Emit): void {
    const had = hold.token;
    const former = hold.sequence;
    this.#locks.upgrade(hold, sequence);
    this.#sessions.forgetBelowMark(hold.session, former);
    this.emitConverted(hold, had, emit);
  }

  emitGranted({ lock, session, token }: LockRecord, emit: Emit): void {
    emit({ kind: 'granted', name: lock.name, session: session.id, token });
  }

  emitConverted(hold: LockRecord, had: number, emit: Emit): void {
    const { lock, session, token, mode } = hold;
    emit({ kind: 'converted', name: lock.name, session: session.id, had, token, mode });
  }
}

const none: readonly Lock[] = [];

/** For a record without details. */
const plain = { upgrades: undefined, group: undefined };

export const grantOf = (hold: LockRecord): Answer => ({ kind: 'granted', token: hold.token, grantedAt: hold.since });
