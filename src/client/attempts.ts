import { backoffMs, type Clock, GrowingLimit } from '../platform/index.ts';
import { dialling } from './choice/thresholds.ts';
import type { Link, LinkOptions } from './link.ts';

/** What an attempt is dialled with. */
export type AttemptTerms = Pick<LinkOptions, 'dialTimeoutMs' | 'answerTimeoutMs' | 'attempt'>;

interface Attempt {
  readonly startedAt: number;
  readonly limitMs: number;
  /** `accepted`: the TCP connect has succeeded. `overdue`: a later step has taken longer than `limitMs`. */
  state: 'connecting' | 'accepted' | 'overdue';
}

interface EndpointHistory {
  readonly limit: GrowingLimit;
  attempts: number;
}

/** What decides how soon an attempt may follow others at the same endpoint. */
export interface Urgency {
  /** Whether an accepted attempt probably waits in the queue of a node, which further ones would lengthen. */
  readonly expectsQueue: boolean;
  /** Milliseconds until the deadline of a session. */
  readonly timeLeftMs: number;
}

/**
 * The links that have been dialled and do not serve yet.
 *
 * The kernel accepts connections for a busy node, and the node takes one from that queue in each turn of its event loop.
 * It also needs a turn for one that was abandoned. So an accepted attempt keeps its place.
 *
 * But it may be lost, because a balancer has passed it to a node that hangs. So further attempts follow beside it, with
 * a pause that grows with the number of those that wait.
 *
 * A TCP connect without an answer is in no queue. An endpoint has up to two: one with a limit that grows after each
 * timeout, in case the node is distant, and one with the first limit, in case the network was down. Both may be
 * bound to a backend that is gone, so further ones follow while a session lasts.
 */
export class Attempts {
  readonly #clock: Clock;
  readonly #pending = new Map<Link, Attempt>();
  readonly #histories = new Map<string, EndpointHistory>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get links(): readonly Link[] {
    return [...this.#pending.keys()];
  }

  /** The links that are not overdue. */
  get awaited(): readonly Link[] {
    return this.links.filter((link) => !this.isOverdue(link));
  }

  has(link: Link): boolean {
    return this.#pending.has(link);
  }

  isOverdue(link: Link): boolean {
    return this.#pending.get(link)?.state === 'overdue';
  }

  /** Whether another attempt at this endpoint may begin now. */
  hasRoomAt(endpoint: string, urgency: Urgency): boolean {
    const pending = this.#pendingAt(endpoint);
    const newest = pending.at(-1);
    if (newest === undefined) return true;
    const connecting = pending.filter(isConnecting).length;
    const pauseMs = Math.max(
      pauseMsBehindAccepted(pending.length - connecting, urgency),
      limitedBySession(
        limitedByDeadline(connecting < 2 ? dialling.pause.minMs : Number.POSITIVE_INFINITY, urgency.timeLeftMs),
        connecting === pending.length ? urgency.timeLeftMs : Number.POSITIVE_INFINITY,
      ),
    );
    return this.#clock.now() - newest.startedAt >= pauseMs;
  }

  /** The terms for a link that waits as long as this endpoint has needed, and is not among the attempts. */
  patientTermsAt(endpoint: string): AttemptTerms {
    const { limit, attempts } = this.#historyOf(endpoint);
    return { dialTimeoutMs: limit.ms, attempt: attempts };
  }

  /** Begins an attempt with the link that `dial` returns. Each of its steps may take at least `limitMsMin`. */
  begin(endpoint: string, limitMsMin: number, dial: (terms: AttemptTerms) => Link): void {
    const history = this.#historyOf(endpoint);
    const firstMs = Math.max(limitMsMin, dialling.stepLimit.firstMs);
    const hasPatientOne = this.#pendingAt(endpoint).some(({ limitMs }) => limitMs > firstMs);
    const limitMs = hasPatientOne ? firstMs : Math.max(firstMs, history.limit.ms);
    const link = dial({ dialTimeoutMs: limitMs, answerTimeoutMs: dialling.keepMs, attempt: history.attempts });
    history.attempts += 1;
    this.#pending.set(link, { startedAt: this.#clock.now(), limitMs, state: 'connecting' });
  }

  /** The limit for each step of this attempt, in milliseconds. */
  limitOf(link: Link): number {
    return this.#pending.get(link)?.limitMs ?? dialling.stepLimit.firstMs;
  }

  ageOf(link: Link): number {
    const now = this.#clock.now();
    return now - (this.#pending.get(link)?.startedAt ?? now);
  }

  accepted(link: Link): void {
    const attempt = this.#pending.get(link);
    if (attempt?.state === 'connecting') attempt.state = 'accepted';
  }

  markOverdue(link: Link): void {
    const attempt = this.#pending.get(link);
    if (attempt !== undefined) attempt.state = 'overdue';
    this.#growLimit(link);
  }

  /** The node of this link serves. If it has answered quickly, its endpoint gets the first limit again. */
  succeeded(link: Link): void {
    const history = this.#historyOf(link.endpoint);
    if (this.ageOf(link) < dialling.pause.minMs) history.limit.reset();
    this.delete(link);
  }

  failed(link: Link): void {
    this.#growLimit(link);
    this.delete(link);
  }

  delete(link: Link): void {
    this.#pending.delete(link);
  }

  /** Forgets the endpoints that are not dialled any more. */
  keepOnly(isDialled: (endpoint: string) => boolean): void {
    for (const endpoint of this.#histories.keys()) if (!isDialled(endpoint)) this.#histories.delete(endpoint);
  }

  #growLimit(link: Link): void {
    if (link.view === undefined) this.#historyOf(link.endpoint).limit.took(this.ageOf(link));
  }

  /** The oldest first. */
  #pendingAt(endpoint: string): readonly Attempt[] {
    return [...this.#pending].flatMap(([link, attempt]) => (link.endpoint === endpoint ? [attempt] : []));
  }

  #historyOf(endpoint: string): EndpointHistory {
    const { firstMs, factorMax } = dialling.stepLimit;
    return this.#histories.getOrInsertComputed(endpoint, () => ({
      limit: new GrowingLimit(firstMs, factorMax),
      attempts: 0,
    }));
  }
}

/** Shortens a pause, so that several attempts fit into the time until the deadline of a session. */
export const limitedByDeadline = (pauseMs: number, timeLeftMs: number): number =>
  Math.min(pauseMs, Math.max(dialling.lastPauseMs, dialling.shareOfTimeLeft * timeLeftMs));

/** Shortens a pause while a session lasts, so that a node that comes back blank hears this client; see `FormerClients`. */
export const limitedBySession = (pauseMs: number, timeLeftMs: number): number =>
  Number.isFinite(timeLeftMs) ? Math.min(pauseMs, dialling.sessionPauseMsMax) : pauseMs;

const isConnecting = ({ state }: Attempt): boolean => state === 'connecting';

/** Behind one to six accepted attempts: 1, 1, 1, 2, 4 and 8 s. If a queue is expected, it begins with 4 s. */
function pauseMsBehindAccepted(accepted: number, { expectsQueue, timeLeftMs }: Urgency): number {
  if (accepted === 0) return 0;
  const steps = expectsQueue ? accepted + 1 : accepted - 3;
  // The time left shrinks while the client waits, so this ends the pause halfway to the deadline.
  return Math.min(backoffMs(dialling.pause, Math.max(0, steps)), timeLeftMs);
}
