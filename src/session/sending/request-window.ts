import { type Linked, LinkedQueue } from '../../commands/index.ts';
import { AnswerTimes } from './answer-times.ts';

/** A request that was sent and has had no answer yet. */
export interface Unanswered extends Linked<Unanswered> {
  readonly sentAt: number;
  /** When its caller gives up; infinite if that is not known. */
  readonly deadline: number;
  /** How many requests were unanswered when it was sent, with this one. */
  readonly count: number;
  /** False once it takes no room. */
  isCounted: boolean;
  isGivenUp: boolean;
}

/** Only callers that give up bring the window below this size. So few requests hardly delay each other. */
const sizeMin = 16;

/**
 * An answer is timely within this many times the time of one in the smallest window, or within `timelyMsMin`. With more,
 * releases wait longer behind a burst. With less, the cluster runs out of work between two answers, or after a garbage collection.
 */
const slowdownMax = 3;
const timelyMsMin = 250;

/** A signal has no known deadline, so no caller is expected to have more milliseconds than this. */
const patienceMsMax = 1_000;

/** Up to this many times the time in the smallest window, a smaller window would not help. */
const jitterMax = 1.25;

/** A burst begins with so many requests: `perMs` for each millisecond that an answer takes, so that distance does not slow it. */
const first = { min: 256, perMs: 50 };

/**
 * How many unanswered requests a process may have: as many as the cluster answers in time.
 *
 * Say that 250 ms are timely. If 1,000 requests were unanswered and one took 125 ms, the window grows to 2,000. If it took
 * 500 ms, the window shrinks to 500. If answers are still slow in the smallest window, the cluster is slow whatever this process
 * sends. More time then counts as timely, and the window grows again.
 *
 * Even the smallest window is too much if hundreds of processes share the cluster. Their callers then give up before the answer. Each such caller
 * halves the window, down to one request, and each late answer that is still awaited adds one.
 */
export class RequestWindow {
  readonly #times: AnswerTimes;
  readonly #unanswered = new LinkedQueue<Unanswered>();
  /** Of the requests that had no more than the smallest window beside them, and of those that were far faster still. */
  readonly #baseTimes = new AnswerTimes();
  #size = first.min;
  #wasTimely = true;

  constructor(times: AnswerTimes) {
    this.#times = times;
  }

  get isEmpty(): boolean {
    return this.#unanswered.length === 0;
  }

  /** It does not wait for a late answer to shrink it, because the backlog would go on growing until then. */
  isFull(now: number): boolean {
    const count = this.#unanswered.length;
    if (count >= this.#size) return true;
    const oldest = this.#unanswered.head;
    return count >= sizeMin && oldest !== undefined && now - oldest.sentAt > this.#timelyMsOf(oldest);
  }

  /** For how long the oldest request has been unanswered; 0 without one. */
  longestWaitMs(now: number): number {
    return now - (this.#unanswered.head?.sentAt ?? now);
  }

  /** The same for the newest. */
  shortestWaitMs(now: number): number {
    return now - (this.#unanswered.tail?.sentAt ?? now);
  }

  /** Whether the answer to this request is late, by default that to the oldest one. */
  isLate(now: number, request: Unanswered | undefined = this.#unanswered.head): boolean {
    return request !== undefined && now - request.sentAt > timelyMsFor(this.#times.shortestMs);
  }

  /** Call it while no request waits. If few are unanswered too, a burst may begin. */
  restart(): void {
    if (!this.#wasTimely || this.#unanswered.length >= sizeMin) return;
    this.#size = Math.max(first.min, first.perMs * this.#times.shortestMs);
  }

  add(sentAt: number, deadline: number): Unanswered {
    const count = this.#unanswered.length + 1;
    const request = { sentAt, deadline, count, isCounted: true, isGivenUp: false, ahead: undefined, behind: undefined };
    this.#unanswered.push(request);
    return request;
  }

  /** The cluster answers in order. So earlier requests were lost or are held back, and take no room either. */
  answered(request: Unanswered, now: number): void {
    if (!request.isCounted) return;
    const count = Math.max(request.count, this.#unanswered.length);
    while (request.ahead !== undefined) this.remove(request.ahead);
    this.remove(request);
    this.#times.answered(request.sentAt, now);
    const isBase = count <= sizeMin || now - request.sentAt < this.#baseTimes.typicalMs / 2;
    if (isBase) this.#baseTimes.answered(request.sentAt, now);
    if (!request.isGivenUp) this.#resize(request, count, now);
  }

  /** A caller that leaves sooner than any answer could come says nothing about the cluster. */
  givenUp(request: Unanswered, now: number): void {
    if (!request.isCounted || request.isGivenUp || now - request.sentAt <= this.#times.shortestMs) return;
    request.isGivenUp = true;
    this.#wasTimely = false;
    this.#size = Math.max(1, Math.min(this.#size, this.#unanswered.length) / 2);
  }

  /** The request takes no room any more, although the cluster has not answered it. */
  remove(request: Unanswered): void {
    if (request.isCounted) this.#unanswered.remove(request);
    request.isCounted = false;
  }

  clear(): void {
    while (this.#unanswered.head !== undefined) this.remove(this.#unanswered.head);
  }

  /** In an overload even the smallest window is slow. So a timely answer must also leave its caller half of its time. */
  #timelyMsOf({ sentAt, deadline }: Unanswered): number {
    const { shortestMs } = this.#times;
    // A window that callers have shrunk is restored only when the cluster is really fast again.
    const baseMs = this.#size < sizeMin ? shortestMs : Math.max(shortestMs, this.#baseTimes.typicalMs);
    const affordableMs = Math.min(deadline - sentAt, patienceMsMax) / 2;
    return Math.min(timelyMsFor(baseMs), Math.max(affordableMs, jitterMax * baseMs));
  }

  /**
   * `count`: as many were unanswered at its sending or now, whichever is more. The window grows only by the former, because
   * the answer says nothing about requests that were sent after it.
   */
  #resize(request: Unanswered, count: number, now: number): void {
    const timelyMs = this.#timelyMsOf(request);
    const tookMs = now - request.sentAt;
    const factor = tookMs * slowdownMax > timelyMs ? timelyMs / tookMs : slowdownMax;
    this.#wasTimely = tookMs <= timelyMs;
    if (this.#wasTimely) this.#size = Math.max(this.#size, sizeMin, Math.floor(request.count * factor));
    else this.#size = Math.min(this.#size + 1, Math.max(sizeMin, Math.floor(count * factor)));
  }
}

const timelyMsFor = (baseMs: number): number => Math.max(timelyMsMin, slowdownMax * baseMs);
