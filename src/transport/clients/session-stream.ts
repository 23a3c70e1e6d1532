import type { Clock, Timer } from '../../platform/index.ts';
import { decodeValue, encodeValue } from '../codec/msgpack.ts';
import type { TransportLimits } from '../limits.ts';
import { type FrameSink, Outbox } from '../streams/outbox.ts';
import type { ChannelEnd, ClientChannel, ClientChannelHandlers, Refused, Value } from '../transport.ts';

export interface SessionStreamOptions {
  readonly clock: Clock;
  readonly limits: TransportLimits;
  /** How long `close` waits until all accepted messages are sent, in milliseconds. */
  readonly closeGraceMs: number;
  /** Ends the underlying call at once, for the given reason. */
  abort(why: string): void;
}

/** A client stream after its handshake. Both the client and the node use this class. */
export class SessionStream implements ClientChannel {
  readonly #options: SessionStreamOptions;
  readonly #outbox: Outbox;
  #handlers: ClientChannelHandlers | undefined;
  #grace: Timer | undefined;
  #reason: ChannelEnd | undefined;
  #state: 'opening' | 'open' | 'ending' | 'closed' = 'opening';

  constructor(options: SessionStreamOptions) {
    this.#options = options;
    const { clientQueueBytesMax } = options.limits;
    this.#outbox = new Outbox({ bytesMax: clientQueueBytesMax, messagesMax: messagesMax }, () =>
      this.#handlers?.drained(),
    );
  }

  /** Sets the handlers. If the stream has already ended, `closed` is called at once. */
  attach(handlers: ClientChannelHandlers): void {
    this.#handlers = handlers;
    if (this.#reason !== undefined) handlers.closed(this.#reason);
  }

  /** The handshake is complete. Messages that were sent earlier are transmitted at this point. */
  open(stream: FrameSink): void {
    if (this.#state !== 'opening') return;
    this.#state = 'open';
    this.#outbox.open(stream);
  }

  send(body: Value): boolean {
    if (this.#state !== 'opening' && this.#state !== 'open') return false;
    const bytes = encodeValue(body);
    const { messageBytesMax } = this.#options.limits;
    if (bytes.length > messageBytesMax) {
      this.#fail(`a message of ${bytes.length} bytes exceeds the limit of ${messageBytesMax}`);
      return false;
    }
    if (!this.#outbox.offer({ bytes, isHeartbeat: false })) {
      this.#fail('the other side reads too slowly: its queue is full');
      return false;
    }
    return this.#outbox.isClear;
  }

  close(): void {
    if (this.#state !== 'opening' && this.#state !== 'open') return;
    const grace = this.#state === 'open' ? this.#options.closeGraceMs : 0;
    this.#state = 'ending';
    this.#outbox.end();
    this.#grace = this.#options.clock.after(grace, () => this.#fail(closedHere));
  }

  /** Data has arrived. */
  receive(bytes: Buffer): void {
    if (this.#state !== 'open') return;
    const decoded = decodeValue(bytes, this.#options.limits);
    if (decoded.ok) this.#handlers?.receive(decoded.value);
    else this.#fail(decoded.bad);
  }

  /** The underlying call has ended. */
  ended(text: string, refused: Refused | undefined, kind?: ChannelEnd['kind']): void {
    if (this.#state === 'closed') return;
    this.#reason = this.#state === 'ending' ? { text: closedHere, refused } : { kind, text, refused };
    this.#state = 'closed';
    this.#grace?.cancel();
    this.#outbox.close();
    this.#handlers?.closed(this.#reason);
  }

  #fail(why: string): void {
    this.ended(why, undefined);
    this.#options.abort(why);
  }
}

const closedHere = 'closed by this side';

/** The byte limit normally applies first. This limit is for very small messages. */
const messagesMax = 65_536;
