import { type Linked, LinkedQueue } from '../../commands/index.ts';
import type { Clock } from '../../platform/index.ts';
import type { AnswerTimes } from './answer-times.ts';

/** A request that was sent and has had no answer yet. */
export interface Unanswered extends Linked<Unanswered> {
  readonly sentAt: number;
  /** How long its caller waits in all; infinite while that is not known. */
  patienceMs: number;
  /** How many requests were unanswered when it was sent, with this one. */
  readonly count: number;
  /** False once it takes no room. */
  isCounted: boolean;
  isGivenUp: boolean;
}

/** So few requests hardly delay each other. Their latency is that of the cluster itself. */
const few = 4;

/**
 * An answer is timely within this many times the base latency, or within `timelyMsMin`. With more, releases wait longer behind
 * a burst. With less, the cluster runs out of work between two answers, or after a garbage collection.
 */
const slowdownMax = 3;
const timelyMsMin = 250;

/** Sending stops while callers have given up this part of the unanswered requests. With less, one slow write would stop it. */
const givenUpShareMax = 0.25;

/** The window grows only while answers leave their callers this many milliseconds for a pause of the cluster, or half of their time. */
const reserveMs = 500;

/** It also grows only while answers take less than this part of the session TTL, because heartbeats can wait behind them. */
const ttlShareMax = 0.2;

/** A request has had a fair chance if this part of its caller's time was left when it was sent. */
const fairShare = 0.75;

/**
 * Only a sudden silence raises the base latency beyond this, and only when it ends. Until then it may be a stall, and silences
 * that grow step by step are those of ever larger batches.
 */
const gradualBaseMsMax = 333;

/** A burst begins with so many requests: `perMs` for each millisecond that an answer takes, so that distance does not slow it. */
const first = { min: 256, perMs: 50 };

/**
 * An adaptive concurrency limit: how many unanswered requests a process may have.
 *
 * A long wait alone does not show an overload. A ferry that leaves once an hour is slow, but takes everybody who waits. It is
 * overloaded only if passengers watch several ferries leave without them. A slow disk is such a ferry: the cluster is silent
 * during a write, and then answers all its requests together. So a silence raises the *base latency*, and any faster answer
 * lowers it. An answer that takes several times as long has queued behind other requests.
 *
 * Say that 250 ms are timely. If 1,000 requests were unanswered and one took 125 ms, the window grows to 2,000. If it took
 * 500 ms, the window shrinks to 500.
 *
 * A process cannot see a queue if it has few requests in it, or if the cluster has stalled. The second sign of harm is therefore
 * that callers give up before their answers. That halves the window, and nothing is sent until those requests are answered.
 */
export class RequestWindow {
  readonly #times: AnswerTimes;
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #unanswered = new LinkedQueue<Unanswered>();
  /** How many of them are given up. */
  #givenUp = 0;
  #size = first.min;
  /** Until then, a burst may exceed the size, because its first answers cannot have raised it yet. */
  #burstUntil = Number.NEGATIVE_INFINITY;
  #baseMs = 0;
  #wasTimely = true;
  /** Whether an answer was late since calls began to wait. */
  #hasQueued = false;
  #answeredAt = Number.NEGATIVE_INFINITY;
  /** The idle time of the event loop when the present silence began. */
  #idleMsBefore = 0;
  #halvedAt = Number.NEGATIVE_INFINITY;
  /** The last silence that was too long to be timely. */
  #stall = { from: Number.NEGATIVE_INFINITY, to: Number.NEGATIVE_INFINITY };

  constructor(times: AnswerTimes, { clock, ttlMs }: { readonly clock: Clock; readonly ttlMs: number }) {
    this.#clock = clock;
    this.#ttlMs = ttlMs;
    this.#times = times;
  }

  get isEmpty(): boolean {
    return this.#unanswered.length === 0;
  }

  /** How many more requests its size allows. */
  get room(): number {
    return this.#size - this.#unanswered.length;
  }

  /** It does not wait for a late answer to shrink it, because the backlog would go on growing until then. */
  isFull(now: number): boolean {
    const { length, head } = this.#unanswered;
    const burstSize = now < this.#burstUntil ? first.perMs * this.#times.shortestMs : 0;
    if (length >= Math.max(this.#size, burstSize) || this.#areManyGivenUp) return true;
    return length > few && head !== undefined && now - head.sentAt > timelyMsFor(this.#baseMsAt(now, gradualBaseMsMax));
  }

  /**
   * Whether requests are under way, and either were too many at the last sign, or the cluster has become much slower. The latter
   * holds no call back. But it is all that a process with few requests sees of an overload by others.
   */
  get isCongested(): boolean {
    const { typicalMs, shortestMs } = this.#times;
    const { head } = this.#unanswered;
    if (head === undefined) return false;
    const wasIdle = head.sentAt - this.#answeredAt >= slowdownMax * typicalMs;
    return !this.#wasTimely || (!wasIdle && typicalMs > timelyMsFor(shortestMs));
  }

  /**
   * The time that a request must have left to be worth sending: the typical latency, with the part that is spent in queues doubled.
   * `patienceMs`: 0, or the caller's whole time if a newer request would take its room. It must then have time for any timely answer.
   */
  neededMs(patienceMs: number): number {
    const { typicalMs } = this.#times;
    const likelyMs = this.isEmpty ? 0 : 2 * typicalMs - Math.min(typicalMs, this.#baseMs);
    return Math.max(likelyMs, Math.min(slowdownMax * typicalMs, fairShare * patienceMs));
  }

  /** For how long the oldest request has been unanswered; 0 without one. */
  longestWaitMs(now: number): number {
    return now - (this.#unanswered.head?.sentAt ?? now);
  }

  /** The same for the newest. */
  shortestWaitMs(now: number): number {
    return now - (this.#unanswered.tail?.sentAt ?? now);
  }

  isLate({ sentAt }: Unanswered, now: number): boolean {
    return now - sentAt > timelyMsFor(this.#times.shortestMs);
  }

  /** Whether the cluster owed an answer and gave none for most of the time from `since` on. */
  wasMostlySilent(since: number, now: number): boolean {
    const isStalled = this.#areManyGivenUp || now - this.#silentSince(now) > timelyMsMin;
    const presentMs = isStalled ? now - Math.max(since, this.#silentSince(now)) : 0;
    const pastMs = Math.max(0, this.#stall.to - Math.max(since, this.#stall.from));
    return (isStalled || pastMs > 0) && presentMs + pastMs >= (now - since) / 2;
  }

  /** Call it while no request waits. If few are unanswered too, a burst may begin. */
  restart(now: number): void {
    if (this.#wasTimely) this.#hasQueued = false;
    if (!this.#wasTimely || this.#unanswered.length >= few) return;
    this.#size = first.min;
    this.#burstUntil = now + timelyMsFor(this.#times.shortestMs);
  }

  add(sentAt: number, patienceMs: number): Unanswered {
    const count = this.#unanswered.length + 1;
    if (count === 1) this.#idleMsBefore = this.#clock.idleMs?.() ?? 0;
    const request = {
      sentAt,
      patienceMs,
      count,
      isCounted: true,
      isGivenUp: false,
      ahead: undefined,
      behind: undefined,
    };
    this.#unanswered.push(request);
    return request;
  }

  /** The cluster answers in order. So earlier requests were lost or are held back, and take no room either. */
  answered(request: Unanswered, now: number): void {
    if (!request.isCounted) return;
    const count = Math.max(request.count, this.#unanswered.length);
    const tookMs = now - request.sentAt;
    const silentMs = now - this.#silentSince(now);
    const endsStall = silentMs > this.#timelyMs;
    if (endsStall) this.#stall = { from: now - silentMs, to: now };
    this.#baseMs =
      count <= few ? tookMs : Math.min(tookMs, this.#baseMsAt(now, endsStall ? silentMs : gradualBaseMsMax));
    this.#answeredAt = now;
    this.#idleMsBefore = this.#clock.idleMs?.() ?? 0;
    while (request.ahead !== undefined) this.remove(request.ahead);
    this.remove(request);
    this.#times.answered(request.sentAt, now);
    // An answer says nothing about requests that were sent after it, unless they have all waited through the same silence.
    if (tookMs <= this.#timelyMs)
      return this.#grow(endsStall && this.#wasTimely ? count : request.count, tookMs, request.patienceMs);
    this.#hasQueued = true;
    this.#shrink(Math.max(few, Math.floor((request.count * this.#timelyMs) / tookMs)));
  }

  /**
   * A caller says nothing about the cluster if it leaves sooner than any answer could come, or if its request was sent late because
   * its time limit was not known.
   *
   * Requests that were under way together halve the window only once, because they may have met a single stall. If the next ones
   * fare no better, the window starts again from a few.
   */
  givenUp(request: Unanswered, waitedMs: number, now: number): void {
    if (!request.isCounted || request.isGivenUp) return;
    const fairMs = Number.isFinite(request.patienceMs) ? 0 : fairShare * waitedMs;
    request.patienceMs = waitedMs;
    if (now - request.sentAt <= Math.max(this.#times.shortestMs, fairMs)) return;
    request.isGivenUp = true;
    this.#givenUp += 1;
    if (!this.#areManyGivenUp || request.sentAt < this.#halvedAt) return;
    this.#halvedAt = now;
    const half = Math.max(1, Math.min(this.#size, this.#unanswered.length) / 2);
    this.#shrink(this.#wasTimely ? half : Math.min(half, few));
  }

  /** The request takes no room any more, although the cluster has not answered it. */
  remove(request: Unanswered): void {
    if (!request.isCounted) return;
    request.isCounted = false;
    this.#unanswered.remove(request);
    if (request.isGivenUp) this.#givenUp -= 1;
  }

  clear(): void {
    while (this.#unanswered.head !== undefined) this.remove(this.#unanswered.head);
  }

  get #timelyMs(): number {
    return timelyMsFor(this.#baseMs);
  }

  /**
   * A silence can also be the time that a large batch takes, and excusing that would make batches larger still. So it does not
   * count once a queue has shown, and counts in full only if this process was idle for half of it.
   */
  #baseMsAt(now: number, silentMsMax: number): number {
    const silentMs = now - this.#silentSince(now);
    if (this.#hasQueued || silentMs <= this.#baseMs) return this.#baseMs;
    const idleMs = (this.#clock.idleMs?.() ?? Number.POSITIVE_INFINITY) - this.#idleMsBefore;
    return Math.max(this.#baseMs, Math.min(silentMs, 2 * idleMs, silentMsMax));
  }

  get #areManyGivenUp(): boolean {
    return this.#givenUp > givenUpShareMax * this.#unanswered.length;
  }

  #silentSince(now: number): number {
    return Math.max(this.#answeredAt, this.#unanswered.head?.sentAt ?? now);
  }

  /** The cluster has answered `count` requests in `tookMs`, without a queue. */
  #grow(count: number, tookMs: number, patienceMs: number): void {
    if (tookMs >= patienceMs) return;
    const affordableMs = Math.max(patienceMs / 2, patienceMs - reserveMs);
    const targetMs = Math.min(this.#timelyMs, affordableMs, ttlShareMax * this.#ttlMs);
    const factor = tookMs * slowdownMax > targetMs ? targetMs / tookMs : slowdownMax;
    this.#wasTimely = true;
    this.#size = Math.max(this.#size, count + 1, Math.floor(count * factor));
  }

  #shrink(size: number): void {
    this.#burstUntil = Number.NEGATIVE_INFINITY;
    this.#wasTimely = false;
    this.#size = Math.min(this.#size, size);
  }
}

const timelyMsFor = (baseMs: number): number => Math.max(timelyMsMin, slowdownMax * baseMs);
