import {
  type Answer,
  addsSomething,
  answers,
  type Confirm,
  confirmLevel,
  type OpenSession,
  type OperatorAction,
  type RecordHost,
  type Sequence,
  type SessionId,
  type SessionRequest,
  type Started,
} from '../commands/index.ts';
import { classifyStart, isAtHome, supersede } from './cluster/node-runs.ts';
import { invariant } from './invariant.ts';
import { type LockRecord, type RequestFingerprint, RequestRecord, Session } from './records.ts';
import { sessionLimitOf, type TableState } from './state.ts';

/** The result of an open. */
export type Opening =
  { readonly session: Session } | { readonly refused: 'limit-exceeded' | 'superseded' | 'mismatch' | 'ttl' };

/** Manages sessions, the answers of their requests, and the current process of each node. */
export class Sessions {
  readonly #state: TableState;

  constructor(state: TableState) {
    this.#state = state;
  }

  /** Counts a command of the session and returns the session; undefined if it does not exist. */
  hear(id: SessionId): Session | undefined {
    const session = this.#state.sessions.get(id);
    if (session === undefined) return undefined;
    session.version += 1;
    this.#state.changes.sessions.put(session);
    return session;
  }

  open(command: OpenSession): Opening {
    const { counters, sessions, sessionsByNonce, runs, changes, founders } = this.#state;
    const known = sessionsByNonce.get(command.nonce);
    if (known !== undefined) return this.#openAgain(known, command);
    if (command.home !== undefined && !isAtHome(command.home, runs.get(command.home.node))) {
      return { refused: 'superseded' };
    }
    if (command.ttlMs > (founders?.ttlMax ?? Number.POSITIVE_INFINITY)) return { refused: 'ttl' };
    if (sessions.size >= sessionLimitOf(this.#state)) return { refused: 'limit-exceeded' };
    counters.sessions += 1;
    const { nonce, ttlMs, home, label } = command;
    const session = new Session({ id: counters.sessions, nonce, ttlMs, home, label, openedAt: counters.time });
    session.aheadMs = this.#state.aheadMs;
    sessions.set(session.id, session);
    sessionsByNonce.set(nonce, session);
    this.#state.siblings.add(session);
    changes.sessions.put(session);
    return { session };
  }

  recordHost({ session: id, host }: RecordHost): void {
    const hosted = this.#state.sessions.get(id);
    if (hosted === undefined) return;
    hosted.host = host;
    this.#state.changes.sessions.put(hosted);
  }

  /** Deletes a session with its stored answers. It must have no holds or waiters. */
  drop(session: Session): void {
    const { sessions, sessionsByNonce, changes } = this.#state;
    invariant(session.holds.size === 0 && session.waiters.size === 0, 'an ended session has no holds or waiters');
    for (const request of session.requests.values()) changes.requests.remove(request);
    session.requests.clear();
    for (const loss of session.losses.values()) changes.losses.remove(loss);
    session.losses.clear();
    this.#state.marked.delete(session.id);
    sessions.delete(session.id);
    sessionsByNonce.delete(session.nonce);
    this.#state.siblings.delete(session);
    changes.sessions.remove(session);
  }

  /**
   * Records the run if it is valid, and returns whether it is. The caller must then end the sessions that `endedBy`
   * returns.
   */
  start(command: Started): boolean {
    const { limits, runs, changes } = this.#state;
    const { node, incarnation, run, boot } = command;
    const recorded = runs.get(node);
    if (recorded === undefined) {
      if (runs.size >= limits.nodesMax) return false;
      const first = { node, incarnation, run, boot, retired: [], isPersisted: false };
      runs.set(node, first);
      changes.runs.put(first);
      return true;
    }
    const verdict = classifyStart(recorded, command);
    if (verdict === 'new') {
      supersede(recorded, command);
      changes.runs.put(recorded);
    }
    return verdict !== 'refused';
  }

  /** The sessions of other runs of this node, in order of their ids. */
  endedBy({ node }: Started): readonly Session[] {
    const { sessions, runs } = this.#state;
    return [...sessions.values()].filter(({ home }) => home?.node === node && !isAtHome(home, runs.get(node)));
  }

  /**
   * Deletes answers that the client has received. A waiting acquire is kept, because the client must still be able to
   * cancel or repeat it. So are the requests in `awaited`, whose final answers it lacks.
   */
  raiseMark(session: Session, mark: Sequence, awaited?: ReadonlySet<Sequence>): void {
    const { requests, mark: before } = session;
    if (mark <= before) return;
    session.mark = mark;
    // If the client skips many sequences, it is faster to go through the stored requests than through the gap.
    if (mark - before <= requests.size) {
      for (let sequence = before + 1; sequence <= mark; sequence += 1)
        this.#forgetKnown(requests.get(sequence), awaited);
      return;
    }
    for (const request of requests.values()) {
      if (request.sequence > before && request.sequence <= mark) this.#forgetKnown(request, awaited);
    }
  }

  /** No leader logs this request below its level, where the table could not keep the answers that it names. */
  confirm(session: Session, { upTo, waiting, received }: Confirm): Answer {
    if (this.#state.level < confirmLevel) return answers.mismatch;
    this.raiseMark(session, upTo, new Set(waiting));
    for (const sequence of received) if (sequence <= session.mark) this.#forgetKnown(session.requests.get(sequence));
    return answers.confirmed;
  }

  remember(
    session: Session,
    sequence: Sequence,
    first: { readonly asked: RequestFingerprint; readonly answer: Answer },
  ): void {
    const request = new RequestRecord(session, sequence, first);
    session.requests.set(sequence, request);
    this.#state.changes.requests.put(request);
  }

  /** Sets the answer of an acquire that waited. */
  settle(session: Session, sequence: Sequence, answer: Answer): void {
    const request = session.requests.get(sequence);
    invariant(request?.answer.kind === 'queued', 'a waiter has a queued request');
    request.answer = answer;
    if (answer.kind !== 'granted' && this.#isKeptOnlyWhileHeld(session, sequence)) this.#forget(request);
    else this.#state.changes.requests.put(request);
  }

  /** The hold of this acquire has ended. */
  forgetBelowMark(session: Session, sequence: Sequence): void {
    const request = this.#isKeptOnlyWhileHeld(session, sequence) ? session.requests.get(sequence) : undefined;
    if (request !== undefined) this.#forget(request);
  }

  /**
   * Stores that a hold is about to be forcibly ended or taken over. The record is kept until the session releases the
   * hold, so that the session is notified on any node to which it connects.
   */
  rememberLoss({ session, lock, token }: LockRecord, by: OperatorAction, isHandedOver = false): void {
    if (session === this.#state.orphanSession) return;
    const { losses } = session;
    const loss = { session, name: lock.name, token, by, isHandedOver, isPersisted: false };
    losses.set(token, loss);
    this.#state.changes.losses.put(loss);
    // The lowest token and not the first in the map, because the order of the map differs after a restart.
    if (losses.size > this.#state.limits.lossesPerSessionMax) this.forgetLoss(session, Math.min(...losses.keys()));
  }

  /** The session releases a hold that it does not have. If it was revoked, the answer tells the session. */
  forgetLoss(session: Session, token: number): void {
    const loss = session.losses.get(token);
    if (loss === undefined) return;
    session.losses.delete(token);
    this.#state.changes.losses.remove(loss);
  }

  /**
   * Whether another answer can be stored. Requests that release something have twice the limit, so that they are
   * possible when the others are refused.
   */
  hasRoom(session: Session, request: SessionRequest): boolean {
    const { answersPerSessionMax } = this.#state.limits;
    return session.requests.size < (addsSomething(request) ? answersPerSessionMax : 2 * answersPerSessionMax);
  }

  #openAgain(known: Session, { ttlMs, home, label }: OpenSession): Opening {
    const isSameHome =
      known.home?.node === home?.node && known.home?.incarnation === home?.incarnation && known.home?.run === home?.run;
    if (!isSameHome || known.ttlMs !== ttlMs || known.label !== label) return { refused: 'mismatch' };
    this.hear(known.id);
    return { session: known };
  }

  /**
   * Below `confirmLevel`, that is the rule for a final answer at or below the mark. A client could miss such an answer, so its
   * mark never passes a wait there. From that level on, the answer stays until the client confirms it.
   */
  #isKeptOnlyWhileHeld(session: Session, sequence: Sequence): boolean {
    return sequence <= session.mark && this.#state.level < confirmLevel;
  }

  #forgetKnown(request: RequestRecord | undefined, awaited?: ReadonlySet<Sequence>): void {
    if (request === undefined || request.answer.kind === 'queued' || awaited?.has(request.sequence) === true) return;
    this.#forget(request);
  }

  #forget(request: RequestRecord): void {
    request.session.requests.delete(request.sequence);
    this.#state.changes.requests.remove(request);
  }
}
