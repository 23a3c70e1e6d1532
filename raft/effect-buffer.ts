import type { ProposalAnswer, ReadAnswer } from './effects.ts';
import type { Message } from './message.ts';
import type { MemberId, Term } from './types.ts';

interface Held {
  readonly after: number;
  readonly message: Message;
}

/**
 * Maximum number of messages that wait for the disk. Beyond it the oldest are dropped, which Raft treats like messages
 * lost in the network. The limit is far above what a stalled disk collects during several election timeouts.
 */
const heldMax = 4096;

/** Collects the effects that the next `take` returns. */
export class EffectBuffer {
  /**
   * Messages that may leave at once, because all that they rely on is durable. `take` empties every list but `#held`.
   */
  #send: Message[] = [];
  /** Messages that wait for the write that is being collected, and are returned together with it. */
  #thenSend: Message[] = [];
  /** Messages that wait for an earlier write to become durable, oldest first. There are at most `heldMax`. */
  #held: Held[] = [];
  /** The answers to proposals and to changes of members since the last `take`, in order. */
  #proposals: ProposalAnswer[] = [];
  /** The answers to reads since the last `take`, in order. */
  #reads: ReadAnswer[] = [];
  /** The peers for which a snapshot was requested since the last `take`. */
  #snapshots: MemberId[] = [];

  /**
   * Queues `message` until write `after` is durable (0: it can be sent at once). `next` is the id of the write that is
   * still being collected.
   */
  post(message: Message, after: number, next: number): void {
    if (after === 0) this.#send.push(message);
    else if (after === next) this.#thenSend.push(message);
    else {
      if (this.#held.length >= heldMax) this.#held.shift();
      this.#held.push({ after, message });
    }
  }

  answerProposal(answer: ProposalAnswer): void {
    this.#proposals.push(answer);
  }

  answerRead(answer: ReadAnswer): void {
    this.#reads.push(answer);
  }

  wantSnapshot(to: MemberId): void {
    this.#snapshots.push(to);
  }

  /** Writes up to `id` are durable: releases the messages that waited for them, and drops those of an older term. */
  release(id: number, term: Term): void {
    if (this.#held.length === 0) return;
    const waiting: Held[] = [];
    for (const held of this.#held) {
      if (held.after > id) waiting.push(held);
      else if (held.message.term >= term) this.#send.push(held.message);
    }
    this.#held = waiting;
  }

  get isEmpty(): boolean {
    return (
      this.#send.length === 0 &&
      this.#thenSend.length === 0 &&
      this.#proposals.length === 0 &&
      this.#reads.length === 0 &&
      this.#snapshots.length === 0
    );
  }

  /** Returns everything that may be sent now. Messages that wait for an earlier write stay. */
  take(): {
    readonly send: readonly Message[];
    readonly thenSend: readonly Message[];
    readonly proposals: readonly ProposalAnswer[];
    readonly reads: readonly ReadAnswer[];
    readonly snapshots: readonly MemberId[];
  } {
    const taken = {
      send: this.#send,
      thenSend: this.#thenSend,
      proposals: this.#proposals,
      reads: this.#reads,
      snapshots: this.#snapshots,
    };
    this.#send = [];
    this.#thenSend = [];
    this.#proposals = [];
    this.#reads = [];
    this.#snapshots = [];
    return taken;
  }
}
