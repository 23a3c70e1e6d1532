import type { Inbox } from '../gateway/index.ts';
import type { Clock, Timer } from '../platform/index.ts';
import { decodeReplies, type ReplyBatch } from './batches.ts';
import type { Port, Replies } from './messages.ts';

/**
 * The replies that wait in the port for the application. They are always delivered in order, and all of them in one change
 * of state. So no holder sees an acknowledged heartbeat without the revocation before it, and no caller gets a grant
 * whose session has ended in a later reply.
 */
export class ReplyInbox implements Inbox {
  changes: Inbox['changes'] = { batch: (change) => change(), defer: (call) => call() };
  deliveries = 0;
  /** Like the given clock, but its timers deliver first. So a long block makes no confirmed release time out. */
  readonly clock: Clock;
  readonly #port: Port<never, ReplyBatch>;
  readonly #receive: (replies: Replies) => void;
  #arrivedAt: number | undefined;
  /** By how much this clock is ahead of the thread's at most, in milliseconds. See `ApplicationWatch`. */
  #leadMs = Number.POSITIVE_INFINITY;

  constructor(port: Port<never, ReplyBatch>, clock: Clock, receive: (replies: Replies) => void) {
    this.#port = port;
    this.#receive = receive;
    this.clock = {
      now: () => clock.now(),
      wall: () => clock.wall(),
      uptime: () => clock.uptime(),
      idleMs: () => clock.idleMs?.(),
      soon: (run) => clock.soon(run),
      after: (ms, fire) => this.#after(clock, ms, fire),
    };
    port.listen((batch) => this.#deliverFrom(batch));
  }

  get arrivedAt(): number | undefined {
    return this.#arrivedAt;
  }

  deliver(): void {
    const first = this.#arrivedAt === undefined ? this.#port.take() : undefined;
    if (first !== undefined) this.#deliverFrom(first);
  }

  #deliverFrom(first: ReplyBatch): void {
    this.deliveries += 1;
    this.changes.batch(() => {
      try {
        for (let batch: ReplyBatch | undefined = first; batch !== undefined; batch = this.#port.take()) {
          const replies = decodeReplies(batch);
          this.#leadMs = Math.min(this.#leadMs, this.clock.now() - replies.sentAt);
          this.#arrivedAt = replies.sentAt + this.#leadMs;
          this.#receive(replies);
        }
      } finally {
        this.#arrivedAt = undefined;
      }
    });
  }

  #after(clock: Clock, ms: number, fire: () => void): Timer {
    let isCancelled = false;
    const timer = clock.after(ms, () => {
      this.deliver();
      if (!isCancelled) fire();
    });
    const cancel = (): void => {
      isCancelled = true;
      timer.cancel();
    };
    return { cancel };
  }
}
