import type { Clock, Timer } from '../platform/index.ts';
import { heartbeatIntervalOf, marginOf } from '../session/index.ts';
import type { ApplicationWatch } from './application-watch.ts';

export interface HeartbeatsDeps {
  readonly clock: Clock;
  readonly application: Pick<ApplicationWatch, 'now' | 'silentMs'>;
  readonly ttlMs: number;
  /** The option `maxEventLoopBlock`; 0 without it. */
  readonly blockMsMax: number;
  /** Handles the calls that the application has made so far. */
  readonly catchUp: () => void;
}

/** A heartbeat that may still be acknowledged. */
export interface SentHeartbeat {
  /** By the clock of the application, or slightly earlier. */
  readonly sentAt: number;
  /** The application's number of it. Undefined if the thread has sent it by itself. */
  readonly counter: number | undefined;
}

/** At the thread's own pace, an older heartbeat was sent more than a TTL ago. */
const rememberedMax = 12;

/**
 * The heartbeats of one session, in the thread. It passes on those of the application. When they are overdue, it sends
 * its own, until one of these happens:
 *
 *   - The application has been blocked for `blockMsMax`.
 *   - No heartbeat was acknowledged in time, so the application will give up its holds when it looks.
 *   - Either side ends the session.
 */
export class Heartbeats {
  readonly #deps: HeartbeatsDeps;
  readonly #intervalMs: number;
  /** By the number that the gateway has got. */
  readonly #sent = new Map<number, SentHeartbeat>();
  #send: ((counter: number) => void) | undefined;
  #counter = 0;
  /** When the newest acknowledged heartbeat was sent. The request to open the session counts as one. */
  #confirmedAt: number;
  #timer: Timer | undefined;

  /** Create it when the request to open the session is sent. */
  constructor(deps: HeartbeatsDeps) {
    this.#deps = deps;
    this.#intervalMs = heartbeatIntervalOf(deps.ttlMs);
    this.#confirmedAt = deps.application.now;
  }

  /** The session is open. `send` gives a heartbeat to the gateway. */
  begin(send: (counter: number) => void): void {
    this.#send = send;
    this.#awaitApplication();
  }

  /** Sends a heartbeat of the application. */
  pass(counter: number): void {
    this.#beat(counter);
    this.#awaitApplication();
  }

  /** Returns the heartbeat with this number. Undefined for an unknown or repeated acknowledgement. */
  acknowledged(counter: number): SentHeartbeat | undefined {
    const sent = this.#sent.get(counter);
    this.#sent.delete(counter);
    // An application without holds goes on after a late answer, and may acquire a lock before its next heartbeat.
    const counts = sent !== undefined && (sent.counter !== undefined || this.#isInTime);
    if (counts) this.#confirmedAt = Math.max(this.#confirmedAt, sent.sentAt);
    return sent;
  }

  /** No heartbeat is sent after this. */
  end(): void {
    this.#send = undefined;
    this.#timer?.cancel();
  }

  #beat(counter: number | undefined): void {
    this.#counter += 1;
    this.#sent.set(this.#counter, { sentAt: this.#deps.application.now, counter });
    this.#sent.delete(this.#counter - rememberedMax);
    this.#send?.(this.#counter);
  }

  #awaitApplication(): void {
    if (this.#deps.blockMsMax > 0) this.#standInAfter(1.25 * this.#intervalMs);
  }

  #standInAfter(ms: number): void {
    this.#timer?.cancel();
    if (this.#send === undefined) return;
    const timer = this.#deps.clock.after(ms, () => {
      // After a pause of this thread its timers fire first, although the application may have ended the session.
      this.#deps.catchUp();
      if (this.#timer !== timer || !this.#mayStandIn) return;
      this.#beat(undefined);
      this.#standInAfter(this.#intervalMs / 2);
    });
    this.#timer = timer;
  }

  /** The last heartbeat is a little before the limit, so that the locks are free one TTL after the limit at the latest. */
  get #mayStandIn(): boolean {
    const { application, blockMsMax } = this.#deps;
    return this.#isInTime && application.silentMs < blockMsMax - this.#intervalMs / 2;
  }

  /** Whether the deadline of the holders has not passed. */
  get #isInTime(): boolean {
    const { application, ttlMs } = this.#deps;
    return application.now < this.#confirmedAt + ttlMs - marginOf(ttlMs);
  }
}
