import type { Query } from '../gateway/index.ts';
import type { Clock, Timer } from '../platform/index.ts';
import { type ClientMessage, hasLongAnswer, type ServerMessage } from '../protocol/index.ts';
import type { LateResult } from './choice/measurements.ts';

interface ResultWatchDeps {
  readonly clock: Clock;
  /** After how many milliseconds a result is late. */
  readonly lateMs: () => number;
  /** Called when a result becomes late, and again whenever its wait has doubled. */
  readonly late: (result: LateResult) => void;
}

/** Notices when the node that serves a client owes it a result. Pongs and views do not count: a sick node sends them too. */
export class ResultWatch {
  readonly #deps: ResultWatchDeps;
  readonly #beats = new Wait('heartbeat');
  readonly #requests = new Wait('request');
  readonly #sessions = new Wait('session');
  readonly #queries = new Wait('query');
  /** The starts of readers of events. They overtake other queries, and other calls wait for them. */
  readonly #starts = new Wait('query');
  readonly #heldBack = new Wait('request');
  readonly #waits = [this.#beats, this.#requests, this.#sessions, this.#queries, this.#starts, this.#heldBack];
  /** Answers do not cancel it, so a busy client starts a few timers a second, and not one for each request. */
  #timer: Timer | undefined;

  constructor(deps: ResultWatchDeps) {
    this.#deps = deps;
  }

  /** The late result that has been awaited longest. */
  get late(): LateResult | undefined {
    const [wait] = this.#waits.filter(({ misses }) => misses > 0).sort((one, other) => one.since - other.since);
    return wait && { awaited: wait.awaited, waitedMs: Math.round(this.#deps.clock.now() - wait.since) };
  }

  /** Whether heartbeats have been late twice in a row. A single one can be lost in an election. */
  get missesHeartbeats(): boolean {
    return this.#beats.misses > 1;
  }

  sent(message: ClientMessage): void {
    if (message.kind === 'submit') this.#expect(this.#requests, message.request.session, message.request.sequence);
    else if (message.kind === 'beat') this.#expect(this.#beats, message.session, message.counter);
    else if (message.kind === 'open') this.#expect(this.#sessions, noSession, message.id);
    else if (message.kind === 'attach') this.#expect(this.#sessions, message.session, 0);
    else if (message.kind === 'forget') this.#requests.settle(message.session, message.sequence);
    else if (message.kind === 'query') this.#asked(message.id, message.query);
  }

  /** A poll for events stays open until there is one. */
  #asked(id: number, query: Query): void {
    if (query.kind === 'events' && query.after === undefined) this.#expect(this.#starts, noSession, id);
    else if (query.kind !== 'events' && !hasLongAnswer(query)) this.#expect(this.#queries, noSession, id);
  }

  received(message: ServerMessage): void {
    if (message.kind === 'answer' || message.kind === 'later') this.#requests.settle(message.session, message.sequence);
    else if (message.kind === 'beat') this.#beats.settle(message.session, message.counter);
    else if (message.kind === 'attached') this.#sessions.settle(message.session, 0);
    else if (message.kind === 'ended') for (const wait of this.#waits) wait.settleSession(message.session);
    else if ('id' in message)
      for (const wait of [this.#sessions, this.#queries, this.#starts]) wait.settle(noSession, message.id);
  }

  /** A request is not sent because the node is not ready. Its caller waits just as for one that was sent. */
  heldBack(): void {
    if (!this.#heldBack.isOpen) this.#expect(this.#heldBack, noSession, 0);
  }

  /** The node is no longer the reason why requests are held back. */
  endHoldingBack(): void {
    this.#heldBack.clear();
  }

  /** Forgets what is awaited, because the link has changed. */
  reset(): void {
    for (const wait of this.#waits) wait.clear();
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #expect(wait: Wait, session: number, number: number): void {
    const { clock, lateMs } = this.#deps;
    wait.add(session, number, clock.now());
    this.#timer ??= clock.after(lateMs(), () => this.#check());
  }

  #check(): void {
    const { clock } = this.#deps;
    this.#timer = undefined;
    const open = this.#waits.filter(({ isOpen }) => isOpen);
    if (open.length === 0) return;
    const [now, lateMs] = [clock.now(), this.#deps.lateMs()];
    const due = open.filter((wait) => wait.dueAt(lateMs) <= now);
    for (const wait of due) wait.report(now);
    const nextMs = Math.min(lateMs, ...open.map((wait) => wait.dueAt(lateMs) - now));
    this.#timer = clock.after(Math.max(1, nextMs), () => this.#check());
    if (due.length === 0) return;
    // If this process was blocked, the answer has arrived, and is read first.
    clock.soon(() => {
      const { late } = this;
      if (late !== undefined) this.#deps.late(late);
    });
  }
}

const noSession = 0;

/** The unanswered messages of one kind. A node answers them in order, so the first and the last one stand for all. */
class Wait {
  readonly awaited: LateResult['awaited'];
  isOpen = false;
  /** When the first one was sent. */
  since = 0;
  /** How many of them were reported as late. */
  misses = 0;
  #firstSession = 0;
  #firstNumber = 0;
  #lastSession = 0;
  #lastNumber = 0;
  #lastAt = 0;
  /** When the first one was sent that has not been reported. */
  #unreportedAt = Number.POSITIVE_INFINITY;
  #repeatAt = Number.POSITIVE_INFINITY;

  constructor(awaited: LateResult['awaited']) {
    this.awaited = awaited;
  }

  add(session: number, number: number, now: number): void {
    this.#lastSession = session;
    this.#lastNumber = number;
    this.#lastAt = now;
    if (!this.isOpen) this.#beginWithLast();
    else if (now < this.#unreportedAt) this.#unreportedAt = now;
  }

  settle(session: number, number: number): void {
    if (!this.isOpen) return;
    if (session === this.#lastSession && number === this.#lastNumber) this.clear();
    else if (session === this.#firstSession && number === this.#firstNumber) this.#beginWithLast();
  }

  settleSession(session: number): void {
    this.settle(session, this.#firstNumber);
    this.settle(session, this.#lastNumber);
  }

  dueAt(lateMs: number): number {
    return Number.isFinite(this.#unreportedAt) ? this.#unreportedAt + lateMs : this.#repeatAt;
  }

  report(now: number): void {
    if (Number.isFinite(this.#unreportedAt)) this.misses += 1;
    this.#unreportedAt = Number.POSITIVE_INFINITY;
    this.#repeatAt = now + (now - this.since);
  }

  clear(): void {
    this.isOpen = false;
    this.misses = 0;
  }

  #beginWithLast(): void {
    this.isOpen = true;
    this.misses = 0;
    this.#firstSession = this.#lastSession;
    this.#firstNumber = this.#lastNumber;
    this.since = this.#lastAt;
    this.#unreportedAt = this.#lastAt;
  }
}
