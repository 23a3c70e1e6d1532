import type { Clock } from '../platform/index.ts';
import type { ClientChannel, Value } from '../transport/index.ts';

/**
 * Maximum number of messages in one frame. It keeps frames of ordinary messages far below the limits of the transport.
 */
const frameMessagesMax = 256;

/**
 * Combines all messages of one turn of the event loop in one frame, because a frame is much more expensive than a
 * message.
 */
export class FrameBatcher {
  readonly #channel: ClientChannel;
  readonly #clock: Pick<Clock, 'soon'>;
  #frame: Value[] = [];
  #isScheduled = false;
  #isSlow = false;

  constructor(channel: ClientChannel, clock: Pick<Clock, 'soon'>) {
    this.#channel = channel;
    this.#clock = clock;
  }

  /** The other side reads too slowly. Large or optional messages should wait until `drained`. */
  get isSlow(): boolean {
    return this.#isSlow;
  }

  /** A message with `isLarge` gets its own frame. The order of messages is preserved. */
  send(message: Value, isLarge = false): void {
    if (isLarge) this.flush();
    this.#frame.push(message);
    if (isLarge || this.#frame.length >= frameMessagesMax) return this.flush();
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.soon(() => {
      this.#isScheduled = false;
      this.flush();
    });
  }

  /** Sends the message at once, behind those that are pending. */
  sendNow(message: Value): void {
    this.#frame.push(message);
    this.flush();
  }

  /** Sends all pending messages. Must be called before the channel is closed; otherwise they are lost. */
  flush(): void {
    if (this.#frame.length === 0) return;
    const frame = this.#frame;
    this.#frame = [];
    if (!this.#channel.send(frame)) this.#isSlow = true;
  }

  drained(): void {
    this.#isSlow = false;
  }
}

/** The messages of a frame; undefined if the value is not a frame. */
export const messagesOf = (frame: Value): readonly Value[] | undefined => (isList(frame) ? frame : undefined);

const isList = (value: Value): value is readonly Value[] => Array.isArray(value);
