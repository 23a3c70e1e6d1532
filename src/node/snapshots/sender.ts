import { encodeConfiguration, type MemberId, type SnapshotHead } from '../../../raft/index.ts';
import type { SnapshotReader, Store } from '../../../storage/index.ts';
import { firstLevel } from '../../commands/index.ts';
import type { Clock, Timer } from '../../platform/index.ts';
import type { PeerTransport, Value } from '../../transport/index.ts';

interface Transfer {
  readonly id: number;
  /** The term in which this node led when the transfer began. The receiver must not attribute it to a later leader. */
  readonly term: number;
  readonly reader: SnapshotReader;
  sent: number;
  acknowledged: number;
  isExhausted: boolean;
  isReading: boolean;
  timeout: Timer;
}

interface SnapshotSenderDeps {
  readonly store: Store;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly chunkBytes: number;
  /** The feature level of the cluster. That of the newest checkpoint is not higher. */
  readonly level: () => number;
  /** How long a transfer may go without an acknowledgement before it fails, in milliseconds. */
  readonly timeoutMs: number;
  /** `failure`: why the snapshot was not delivered, in words for people. */
  readonly ended: (to: MemberId, failure: string | undefined) => void;
  /** The table of this node cannot be read, so the transfer has failed. */
  readonly unreadable: (to: MemberId, error: Error) => void;
}

/**
 * The most chunks that the receiver has not stored yet. That is 4 MiB, as for log entries. It only bounds the memory at both
 * ends: the transport decides how much of it is on the link, so that heartbeats are not delayed.
 */
const windowChunks = 16;

/** Sends the newest checkpoint to peers that need entries which are no longer in the log. One transfer per peer. */
export class SnapshotSender {
  readonly #deps: SnapshotSenderDeps;
  readonly #transfers = new Map<MemberId, Transfer>();
  #nextId = 1;

  constructor(deps: SnapshotSenderDeps) {
    this.#deps = deps;
  }

  /**
   * The oldest position of the snapshots being sent; infinite if there are none. The log after it must be kept for
   * their receivers.
   */
  get oldestIndex(): number {
    let oldest = Number.POSITIVE_INFINITY;
    for (const transfer of this.#transfers.values()) oldest = Math.min(oldest, transfer.reader.head.position.index);
    return oldest;
  }

  /**
   * Starts a transfer as the leader of `term`, unless one to this peer is under way. Chunks follow when the receiver has
   * answered. Those of a failed transfer may still fill a narrow link, and each new attempt would add to them.
   */
  start(to: MemberId, term: number): void {
    if (this.#transfers.has(to)) return;
    const reader = this.#deps.store.readSnapshot();
    const id = this.#nextId;
    this.#nextId += 1;
    const timeout = this.#startTimeout(to);
    this.#transfers.set(to, {
      id,
      term,
      reader,
      sent: 0,
      acknowledged: 0,
      isExhausted: false,
      isReading: false,
      timeout,
    });
    const level = this.#deps.level();
    const start = ['start', id, term, headTuple(reader.head)];
    // The receiver takes a missing level for the first.
    this.#send(to, level === firstLevel ? start : [...start, level]);
  }

  /** Handles a reply of the receiver. Replies to earlier transfers are ignored. */
  receive(from: MemberId, tuple: readonly unknown[]): void {
    const [kind, id, count] = tuple;
    const transfer = this.#transfers.get(from);
    if (transfer === undefined || transfer.id !== id) return;
    if (kind === 'done') return this.#end(from, undefined);
    if (kind !== 'got' || typeof count !== 'number') return this.#end(from, 'the receiver refused it');
    transfer.acknowledged = Math.max(transfer.acknowledged, count);
    transfer.timeout.cancel();
    transfer.timeout = this.#startTimeout(from);
    this.#pump(from);
  }

  /** The connection to this peer broke or was replaced, so its transfer fails. */
  broken(to: MemberId): void {
    if (this.#transfers.has(to)) this.#end(to, 'the connection broke');
  }

  close(): void {
    for (const to of [...this.#transfers.keys()]) this.#drop(to);
  }

  #pump(to: MemberId): void {
    const transfer = this.#transfers.get(to);
    if (transfer === undefined || transfer.isReading || transfer.isExhausted) return;
    if (transfer.sent - transfer.acknowledged >= windowChunks) return;
    transfer.isReading = true;
    transfer.reader.next(this.#deps.chunkBytes, (outcome) => {
      transfer.isReading = false;
      if (this.#transfers.get(to) !== transfer) return;
      if (!outcome.ok) {
        this.#deps.unreadable(to, outcome.error);
        return this.#end(to, 'the leader cannot read its table');
      }
      this.#sendChunk(to, transfer, outcome.value);
      this.#pump(to);
    });
  }

  #sendChunk(to: MemberId, transfer: Transfer, chunk: Uint8Array | undefined): void {
    if (chunk === undefined) {
      transfer.isExhausted = true;
      const { chunks, checksum } = transfer.reader.total;
      return this.#send(to, ['end', transfer.id, transfer.term, chunks, checksum]);
    }
    transfer.sent += 1;
    this.#send(to, ['chunk', transfer.id, transfer.sent, chunk]);
  }

  #startTimeout(to: MemberId): Timer {
    const { clock, timeoutMs } = this.#deps;
    return clock.after(timeoutMs, () => this.#end(to, `the receiver did not answer for ${timeoutMs} ms`));
  }

  #end(to: MemberId, failure: string | undefined): void {
    this.#drop(to);
    this.#deps.ended(to, failure);
  }

  #drop(to: MemberId): void {
    const transfer = this.#transfers.get(to);
    if (transfer === undefined) return;
    this.#transfers.delete(to);
    transfer.timeout.cancel();
    transfer.reader.close();
  }

  #send(to: MemberId, body: Value): void {
    this.#deps.transport.send(to, [{ kind: 'snapshot', isReply: false, body }]);
  }
}

function headTuple(head: SnapshotHead): Value {
  const { position, configuration } = head;
  return [
    position.index,
    position.term,
    position.chain,
    configuration.index,
    encodeConfiguration(configuration.configuration),
  ];
}
