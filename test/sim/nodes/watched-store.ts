import type { LogWrite, SnapshotHead } from '../../../raft/index.ts';
import type {
  Callback,
  Checkpoint,
  Genesis,
  Opened,
  RowConsumer,
  RowReader,
  SnapshotReader,
  SnapshotReceiver,
  SoundDataVerdict,
  Store,
} from '../../../storage/index.ts';

/**
 * Receives the writes of a store. Each callback may end the process; then the result of the write is not reported to
 * it.
 */
export interface StoreEvents {
  /** The write was submitted to the disk. */
  submitted(write: LogWrite): void;
  /** The write is durable, and the node does not know it yet. */
  durable(write: LogWrite): void;
  /** The checkpoint was submitted to the disk. */
  saving(checkpoint: Checkpoint): void;
  /** A part of a snapshot or checkpoint is being read. The node gets it when `finish` is called. */
  reading(finish: () => void): void;
}

/** The store of a node, which also reports its writes and reads to the simulation. */
export class WatchedStore implements Store {
  readonly #store: Store;
  readonly #events: StoreEvents;
  readonly #isAlive: () => boolean;

  constructor(store: Store, events: StoreEvents, isAlive: () => boolean) {
    this.#store = store;
    this.#events = events;
    this.#isAlive = isAlive;
  }

  write(write: LogWrite, done: Callback): void {
    this.#store.write(write, (outcome) => {
      if (outcome.ok) this.#events.durable(write);
      if (this.#isAlive()) done(outcome);
    });
    this.#events.submitted(write);
  }

  checkpoint(checkpoint: Checkpoint, done: Callback): void {
    this.#store.checkpoint(checkpoint, done);
    this.#events.saving(checkpoint);
  }

  open(take: RowConsumer, done: Callback<Opened>): void {
    this.#store.open(take, done);
  }

  form(genesis: Genesis, done: Parameters<Store['form']>[1]): void {
    this.#store.form(genesis, done);
  }

  raiseLevel(level: number, done: Callback): void {
    this.#store.raiseLevel(level, done);
  }

  readSnapshot(): SnapshotReader {
    const reader = this.#store.readSnapshot();
    const next = reader.next.bind(reader);
    reader.next = (bytesMax, done) => next(bytesMax, (outcome) => this.#events.reading(() => done(outcome)));
    return reader;
  }

  receiveSnapshot(head: SnapshotHead): SnapshotReceiver {
    return this.#store.receiveSnapshot(head);
  }

  rows(): RowReader {
    const reader = this.#store.rows();
    const next = reader.next.bind(reader);
    reader.next = (done) => next((outcome) => this.#events.reading(() => done(outcome)));
    return reader;
  }

  bytesFree(): number | undefined {
    return this.#store.bytesFree();
  }

  confirmDirectory(done: Callback<boolean>): void {
    this.#store.confirmDirectory(done);
  }

  quarantine(verdict: SoundDataVerdict, done: Callback): void {
    this.#store.quarantine(verdict, done);
  }

  close(done: Callback): void {
    this.#store.close(done);
  }
}
