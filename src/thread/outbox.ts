import type { Clock } from '../platform/index.ts';

/** Collects the messages of one turn of the event loop, and sends them together. */
export class Outbox<Message> {
  readonly #clock: Clock;
  readonly #send: (messages: readonly Message[]) => void;
  #messages: Message[] = [];
  #isDue = false;

  /** `send` is also called without messages. */
  constructor(clock: Clock, send: (messages: readonly Message[]) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  add(message: Message): void {
    this.#messages.push(message);
    this.flushSoon();
  }

  /** Sends this message and all earlier ones at once. */
  addNow(message: Message): void {
    this.#messages.push(message);
    this.flush();
  }

  flushSoon(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    this.#clock.soon(() => {
      this.#isDue = false;
      this.flush();
    });
  }

  flush(): void {
    const messages = this.#messages;
    this.#messages = [];
    this.#send(messages);
  }
}
