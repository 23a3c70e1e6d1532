import type { Sequence } from '../../commands/index.ts';
import type { OrderedRequest } from '../sending/request-order.ts';
import type { KeptPlace } from '../sending/send-queue.ts';
import type { OpenWrite } from './open-writes.ts';
import type { SessionDeps } from './request-session.ts';

/**
 * The releases of one session that wait for the writes of their holds.
 *
 * Sending them in order would not do: a write can be lost or put off, and is then repeated behind the release. So a release is
 * submitted only when those writes are answered or given up, at the latest by their timers. Meanwhile, the later
 * requests that depend on the release wait too, and so does `close`.
 */
export class WaitingReleases {
  readonly #deps: Pick<SessionDeps, 'clock' | 'changes' | 'sends' | 'kept'>;
  readonly #submit: (sequence: Sequence) => void;
  readonly #places = new Map<Sequence, KeptPlace>();

  constructor(deps: SessionDeps, submit: (sequence: Sequence) => void) {
    this.#deps = deps;
    this.#submit = submit;
  }

  has(sequence: Sequence): boolean {
    return this.#places.size > 0 && this.#places.has(sequence);
  }

  add(sequence: Sequence, release: OrderedRequest, writes: readonly OpenWrite[]): void {
    const { clock, changes, sends, kept } = this.#deps;
    const place = sends.keepFirstPlace(release);
    this.#places.set(sequence, place);
    kept.add(place);
    let open = writes.length;
    const writeEnded = (): void => {
      open -= 1;
      // If the write has carried the release, the answer to that is the next message.
      if (open === 0) clock.soon(() => changes.batch(() => this.#end(sequence, this.#submit)));
    };
    for (const { onEnd } of writes) onEnd.push(writeEnded);
  }

  /** The request has its final answer. */
  answered(sequence: Sequence): void {
    if (this.has(sequence)) this.#end(sequence);
  }

  /** The session is about to end. Leases and sticky holds would outlive it. */
  submitAll(): void {
    for (const sequence of this.#places.keys()) this.#end(sequence, this.#submit);
  }

  #end(sequence: Sequence, submit?: (sequence: Sequence) => void): void {
    const place = this.#places.get(sequence);
    if (place === undefined) return;
    this.#places.delete(sequence);
    submit?.(sequence);
    place.free();
    this.#deps.kept.delete(place);
  }
}
