import type { MemberId } from '../../../raft/index.ts';
import type { Store } from '../../../storage/index.ts';
import type { FailedSnapshots } from '../../gateway/index.ts';
import type { Packet, PeerTransport } from '../../transport/index.ts';
import { thresholdsFor } from '../health/thresholds.ts';
import type { RuntimeOptions } from '../options.ts';
import { SnapshotFailures } from './failures.ts';
import { IncomingSnapshot, type ReceivedSnapshot } from './receiver.ts';
import { SnapshotSender } from './sender.ts';

export interface SnapshotTransfersDeps {
  readonly options: RuntimeOptions;
  readonly store: Store;
  readonly transport: PeerTransport;
  /** The current term of this node. Transfers from leaders of older terms are refused. */
  readonly term: () => number;
  /** The feature level of the cluster. */
  readonly level: () => number;
  readonly sent: (to: MemberId, delivered: boolean) => void;
  readonly received: (from: MemberId, term: number, snapshot: ReceivedSnapshot) => void;
}

/** Sends and receives the snapshots of a node. */
export class SnapshotTransfers {
  readonly #sender: SnapshotSender;
  readonly #incoming: IncomingSnapshot;
  readonly #failures: SnapshotFailures;

  constructor({ options, store, transport, term, level, sent, received }: SnapshotTransfersDeps) {
    const { clock, limits, timings, logger } = options;
    this.#failures = new SnapshotFailures(options);
    this.#sender = new SnapshotSender({
      store,
      transport,
      clock,
      level,
      chunkBytes: limits.snapshotChunkBytes,
      timeoutMs: thresholdsFor(timings.electionTimeoutMs).snapshotSilentMs,
      ended: (to, failure) => {
        if (failure === undefined) this.#failures.delivered(to);
        else this.#failures.failed(to, failure);
        sent(to, failure === undefined);
      },
      unreadable: (to, { message: reason }) =>
        logger.error({ to, reason }, 'the table cannot be read, so no snapshot of it can be sent'),
    });
    this.#incoming = new IncomingSnapshot({
      store,
      transport,
      term,
      received,
      refusedOne: (from, reason) => logger.warn({ from, reason }, 'a snapshot transfer was aborted'),
    });
  }

  /** The log after this index must be kept; infinite if no snapshot is being sent. */
  get oldestIndex(): number {
    return this.#sender.oldestIndex;
  }

  get repeatedFailures(): readonly FailedSnapshots[] {
    return this.#failures.repeated;
  }

  /** Sends a snapshot as the leader of `term`. */
  send(to: MemberId, term: number): void {
    this.#sender.start(to, term);
  }

  /** Ends the transfer to this peer at once. Waiting for its time limit would delay the next attempt by seconds. */
  linkChanged(peer: MemberId): void {
    this.#sender.broken(peer);
  }

  /** This node is not the leader any more, so its transfers end. */
  stopSending(): void {
    this.#sender.close();
    this.#failures.clear();
  }

  receive(from: MemberId, packet: Packet & { readonly kind: 'snapshot' }): void {
    if (!Array.isArray(packet.body)) return;
    const tuple: readonly unknown[] = packet.body;
    if (packet.isReply) this.#sender.receive(from, tuple);
    else this.#incoming.receive(from, tuple);
  }

  /** The core has decided whether to install the received snapshot. */
  decided(isInstalling: boolean): void {
    this.#incoming.decided(isInstalling);
  }

  /** The received snapshot was installed. */
  installed(): void {
    this.#incoming.forget();
  }

  close(): void {
    this.#sender.close();
    this.#incoming.close();
  }
}
