import type { ClientMessage } from '../protocol/index.ts';

interface HeldMessage {
  readonly message: ClientMessage;
  /** The id of the latest start before it. Ids rise. */
  readonly behind: number;
}

/**
 * Holds a client's changes back until its earlier readers of events know where they start, which takes one round trip.
 *
 * A reader must see the effects of all later calls of its client. If such a call went ahead, and the answer with the start
 * were lost with its node, the next node could only name a position that may be behind those effects.
 */
export class EventStarts {
  readonly #send: (message: ClientMessage) => void;
  /** The ids of the queries for a start whose readers still wait for the answer. */
  readonly #awaited = new Set<number>();
  #latest = 0;
  /** In the order in which they must leave. */
  readonly #held: HeldMessage[] = [];

  constructor(send: (message: ClientMessage) => void) {
    this.#send = send;
  }

  add(id: number): void {
    this.#awaited.add(id);
    this.#latest = id;
  }

  /** The query is answered, or its reader has ended. Ignores the ids of other queries. */
  delete(id: number): void {
    if (!this.#awaited.delete(id)) return;
    const [oldest = Number.POSITIVE_INFINITY] = this.#awaited;
    const free = this.#held.findLastIndex(({ behind }) => behind < oldest) + 1;
    for (const { message } of this.#held.splice(0, free)) this.#send(message);
  }

  /** Sends the message as soon as all earlier starts are known. Later ones do not delay it. */
  sendBehind(message: ClientMessage): void {
    if (this.#awaited.size === 0) this.#send(message);
    else this.#held.push({ message, behind: this.#latest });
  }

  /** The messages that are held count as lost with their connection, like those that were on their way. */
  dropHeld(): void {
    this.#held.length = 0;
  }
}
