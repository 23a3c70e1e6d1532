import { types } from 'node:util';
import { decodeConfiguration, type MemberId, type SnapshotHead } from '../../../raft/index.ts';
import type { SnapshotReceiver, Store } from '../../../storage/index.ts';
import { firstLevel } from '../../commands/index.ts';
import type { PeerTransport, Value } from '../../transport/index.ts';
import { isCount } from '../integers.ts';

interface Receiving {
  readonly from: MemberId;
  readonly id: number;
  readonly receiver: SnapshotReceiver;
  readonly level: number;
  /** How many chunks have arrived in order, and how many of them are on disk. */
  arrived: number;
  stored: number;
  /** Steps that wait until the current chunk is stored. */
  queue: (() => void)[];
  isStoring: boolean;
  /** Complete and passed to the core. The store keeps it for the installation, so no other transfer may start. */
  isHandedOn: boolean;
}

export interface ReceivedSnapshot {
  readonly head: SnapshotHead;
  /** No row in it belongs to a higher feature level. */
  readonly level: number;
}

interface IncomingSnapshotDeps {
  readonly store: Store;
  readonly transport: PeerTransport;
  readonly term: () => number;
  /** A complete and verified snapshot from the leader of `term` is on disk, beside the table. */
  readonly received: (from: MemberId, term: number, snapshot: ReceivedSnapshot) => void;
  readonly refusedOne: (from: MemberId, reason: string) => void;
}

/**
 * Receives a snapshot in chunks, while the current table continues to serve. Any missing or damaged chunk ends the
 * transfer.
 */
export class IncomingSnapshot {
  readonly #deps: IncomingSnapshotDeps;
  #receiving: Receiving | undefined;

  constructor(deps: IncomingSnapshotDeps) {
    this.#deps = deps;
  }

  receive(from: MemberId, tuple: readonly unknown[]): void {
    const [kind, id] = tuple;
    if (typeof id !== 'number') return this.#deps.refusedOne(from, 'it has no transfer id');
    if (kind === 'start') return this.#start(from, id, tuple);
    const receiving = this.#receiving;
    if (receiving === undefined || receiving.from !== from || receiving.id !== id)
      return this.#reply(from, ['failed', id]);
    if (kind === 'chunk') return this.#chunk(receiving, tuple[2], tuple[3]);
    if (kind === 'end') return this.#finish(receiving, tuple[2], { chunks: tuple[3], checksum: tuple[4] });
    this.#fail(receiving, 'its kind is unknown');
  }

  /** The core has decided about the received snapshot. It is deleted unless it is being installed. */
  decided(isInstalling: boolean): void {
    if (!isInstalling && this.#receiving?.isHandedOn === true) this.close();
  }

  /** The snapshot was installed. */
  forget(): void {
    this.#receiving = undefined;
  }

  close(): void {
    this.#receiving?.receiver.abort();
    this.#receiving = undefined;
  }

  #start(from: MemberId, id: number, [, , term, fields, level = firstLevel]: readonly unknown[]): void {
    const head = headOf(fields);
    if (head === undefined || !isCount(term) || !isCount(level))
      return this.#deps.refusedOne(from, 'its head is malformed');
    if (term < this.#deps.term() || this.#receiving?.isHandedOn === true) return this.#reply(from, ['failed', id]);
    const receiver = this.#deps.store.receiveSnapshot(head);
    const progress = { arrived: 0, stored: 0, queue: [], isStoring: false, isHandedOn: false };
    this.#receiving = { from, id, receiver, level, ...progress };
    this.#reply(from, ['got', id, 0]);
  }

  #chunk(receiving: Receiving, number: unknown, chunk: unknown): void {
    if (!types.isUint8Array(chunk)) return this.#fail(receiving, 'a chunk is not bytes');
    // A repeated chunk is ignored. A missing one ends the transfer, because chunks are not sent again.
    if (typeof number !== 'number' || number > receiving.arrived + 1)
      return this.#fail(receiving, 'a chunk is missing');
    if (number <= receiving.arrived) return;
    receiving.arrived = number;
    this.#store(receiving, () => {
      receiving.receiver.put(chunk, (outcome) => {
        if (this.#receiving !== receiving) return;
        if (!outcome.ok) return this.#fail(receiving, outcome.error.message);
        receiving.stored = number;
        this.#reply(receiving.from, ['got', receiving.id, number]);
        this.#storeNext(receiving);
      });
    });
  }

  #finish(receiving: Receiving, term: unknown, total: { readonly chunks: unknown; readonly checksum: unknown }): void {
    const { chunks, checksum } = total;
    if (typeof term !== 'number' || typeof chunks !== 'number' || typeof checksum !== 'number') {
      return this.#fail(receiving, 'its end is malformed');
    }
    if (chunks !== receiving.arrived) return this.#fail(receiving, 'chunks are missing at its end');
    this.#store(receiving, () => {
      receiving.receiver.finish({ chunks, checksum }, (outcome) => {
        if (this.#receiving !== receiving) return;
        if (!outcome.ok) return this.#fail(receiving, outcome.error.message);
        receiving.isHandedOn = true;
        this.#reply(receiving.from, ['done', receiving.id]);
        this.#deps.received(receiving.from, term, { head: receiving.receiver.head, level: receiving.level });
      });
    });
  }

  #store(receiving: Receiving, step: () => void): void {
    receiving.queue.push(step);
    if (!receiving.isStoring) this.#storeNext(receiving);
  }

  #storeNext(receiving: Receiving): void {
    const step = receiving.queue.shift();
    receiving.isStoring = step !== undefined;
    step?.();
  }

  #fail(receiving: Receiving, reason: string): void {
    this.#receiving = undefined;
    receiving.receiver.abort();
    this.#reply(receiving.from, ['failed', receiving.id]);
    this.#deps.refusedOne(receiving.from, reason);
  }

  #reply(to: MemberId, body: Value): void {
    this.#deps.transport.send(to, [{ kind: 'snapshot', isReply: true, body }]);
  }
}

function headOf(fields: unknown): SnapshotHead | undefined {
  if (!Array.isArray(fields)) return undefined;
  const [index, term, chain, configIndex, encoded]: readonly unknown[] = fields;
  if (!isCount(index) || !isCount(term) || !isCount(chain) || !isCount(configIndex)) return undefined;
  if (!types.isUint8Array(encoded)) return undefined;
  try {
    const configuration = { index: configIndex, configuration: decodeConfiguration(encoded) };
    return { position: { index, term, chain }, configuration };
  } catch {
    return undefined;
  }
}
