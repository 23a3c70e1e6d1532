import type { ClientMessage } from '../protocol/index.ts';

interface HeldMessage {
  readonly message: ClientMessage;
  /** The id of the latest start before it. Ids rise. */
  readonly behind: number;
}

/**
 * Holds a client's changes back until its earlier readers of events know where they start. That takes at least one round trip.
 *
 * A reader must see the effects of all later calls of its client. If such a call went ahead, and the answer with the start
 * were lost with its node, the next node could only name a position that may be behind those effects. The end of a
 * session cannot be held back, so a start that is named after it is late.
 */
export class EventStarts {
  readonly #send: (message: ClientMessage) => void;
  /** The ids of the queries for a start whose readers still wait for the answer. */
  readonly #awaited = new Set<number>();
  #latest = 0;
  /** The awaited starts up to this id are late. */
  #lateUpTo = 0;
  /** In the order in which they must leave. */
  readonly #held: HeldMessage[] = [];

  constructor(send: (message: ClientMessage) => void) {
    this.#send = send;
  }

  add(id: number): void {
    this.#awaited.add(id);
    this.#latest = id;
  }

  isAwaited(id: number): boolean {
    return this.#awaited.has(id);
  }

  /** A session has ended. `closedAfter`: the last id before the client asked for that, if it did. Later readers do not miss the end. */
  sessionEnded(closedAfter: number = this.#latest): void {
    this.#lateUpTo = Math.max(this.#lateUpTo, closedAfter);
  }

  /** Whether the reader may have missed the end of a session of its client. */
  isLate(id: number): boolean {
    return this.#awaited.has(id) && id <= this.#lateUpTo;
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

  /** Sends a read, but not ahead of a change that is held. */
  sendInOrder(message: ClientMessage): void {
    const last = this.#held.at(-1);
    if (last === undefined) this.#send(message);
    else this.#held.push({ message, behind: last.behind });
  }

  /** The messages that are held count as lost with their connection, like those that were on their way. */
  dropHeld(): void {
    this.#held.length = 0;
  }
}
