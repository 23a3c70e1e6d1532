import type { Timer } from '../../platform/index.ts';
import type { ReachedAddress } from '../dial/reach.ts';
import type { Outbox } from '../streams/outbox.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import type { Hello, Refused } from '../transport.ts';
import type { CarriedClass } from './frames.ts';
import { OutboundBulk } from './outbound-bulk.ts';
import type { BulkRetries } from './retries.ts';

export interface BulkRouteEvents {
  judge(hello: Hello): Refused | undefined;
  /** The bulk connection can be used. */
  opened(): void;
  /** There is no bulk connection for now, so gRPC must carry its messages. May be called repeatedly. */
  unavailable(): void;
  /** The bulk connection broke after it was used, so messages may be lost. */
  broken(): void;
}

/** Opens the bulk connection to a process of a peer, and tries again later if that fails. */
export class BulkRoute {
  readonly #target: ReachedAddress;
  readonly #context: StreamContext;
  readonly #retries: BulkRetries;
  readonly #events: BulkRouteEvents;
  #connection: OutboundBulk | undefined;
  #retry: Timer | undefined;
  #connectTimer: Timer | undefined;

  constructor(target: ReachedAddress, context: StreamContext, retries: BulkRetries, events: BulkRouteEvents) {
    this.#target = target;
    this.#context = context;
    this.#retries = retries;
    this.#events = events;
  }

  /** Whether a connection is open, or is being opened or ended. */
  get isActive(): boolean {
    return this.#connection !== undefined;
  }

  /** The queue for requests; undefined if gRPC must carry them. */
  outboxOf(streamClass: CarriedClass): Outbox | undefined {
    return this.#connection?.outboxOf(streamClass);
  }

  /** Connects to the process that has introduced itself with `control` on the control stream. */
  open(control: Hello): void {
    const wait = this.#retries.waitFor(control.boot, this.#context.clock.now());
    if (wait === 0) this.#dial(control);
    else this.#postpone(control, 'the last one failed');
  }

  /** Ends the connection after sending all accepted packets. */
  end(): void {
    if (this.#connection?.isOpen !== true) return this.close();
    this.#connection.end();
  }

  /** Ends the connection at once. No events are reported from here on. */
  close(): void {
    this.#retry?.cancel();
    this.#connectTimer?.cancel();
    this.#connection?.close();
    this.#connection = undefined;
  }

  #postpone(control: Hello, why: string): void {
    const { clock, notices } = this.#context;
    const wait = this.#retries.waitFor(control.boot, clock.now());
    const text = `no separate connection for log entries (${why}): replication goes on over the main connection, which can be slower. The next attempt is in ${Math.ceil(wait / 1_000)} s`;
    notices.warn('bulk', control.nodeId, text);
    this.#retry = clock.after(wait, () => this.#dial(control));
    this.#events.unavailable();
  }

  #dial(control: Hello): void {
    const { clock, timing } = this.#context;
    let openedAt: number | undefined;
    this.#connectTimer = clock.after(timing.bulkConnectWaitMs, () => this.#events.unavailable());
    this.#connection = new OutboundBulk(this.#target, this.#context, {
      greeted: (hello) => otherProcess(hello, control) ?? this.#events.judge(hello),
      opened: () => {
        openedAt = clock.now();
        this.#connectTimer?.cancel();
        this.#events.opened();
      },
      closed: (why) => {
        const now = clock.now();
        this.#connection = undefined;
        this.#connectTimer?.cancel();
        if (openedAt === undefined) {
          this.#retries.failed(control.boot, now);
          return this.#postpone(control, why);
        }
        this.#retries.broke(control.boot, now, now - openedAt);
        this.#events.broken();
      },
    });
  }
}

/** Log entries must go to the process that gets the heartbeats. */
function otherProcess(hello: Hello, control: Hello): Refused | undefined {
  if (hello.nodeId === control.nodeId && hello.run === control.run && hello.boot === control.boot) return undefined;
  return { code: 'OTHER_INCARNATION', text: `another process than that of the control stream answered` };
}
