import type { Entry, LogWrite, Message, Persist } from '../../../raft/index.ts';
import type { Store } from '../../../storage/index.ts';
import { Histogram } from '../../metrics/index.ts';
import type { Clock } from '../../platform/index.ts';
import { asError } from '../failure.ts';

interface DiskHandlers {
  /** All writes up to this number are durable. The messages that had to wait for them can be sent. */
  durable(write: number, released: readonly Message[]): void;
  /** A snapshot has replaced the table on disk, by the write that `durable` reports next. */
  installed(write: LogWrite): void;
  failed(error: Error): void;
}

/**
 * Writes the log, one write at a time. Writes that are requested meanwhile are merged into the next one. So the slower
 * the disk, the larger the batches.
 */
export class LogWriter {
  readonly durations: Histogram = new Histogram();
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #handlers: DiskHandlers;
  #waiting: Persist[] = [];
  #busySince: number | undefined;
  #longestMs: number | undefined;
  #isClosed = false;

  constructor(store: Store, clock: Clock, handlers: DiskHandlers) {
    this.#store = store;
    this.#clock = clock;
    this.#handlers = handlers;
  }

  get isBusy(): boolean {
    return this.#busySince !== undefined;
  }

  /** No write is under way, and none is about to start. */
  get isIdle(): boolean {
    return !this.isBusy && this.#waiting.length === 0;
  }

  /** Milliseconds since the start of the current write; 0 if there is none. */
  get busyMs(): number {
    return this.#busySince === undefined ? 0 : this.#clock.now() - this.#busySince;
  }

  /** The longest write since the last call, including one that is under way. Undefined if there was none. */
  takeLongestMs(): number | undefined {
    const ms = this.#longestMs;
    this.#longestMs = undefined;
    return this.isBusy ? Math.max(ms ?? 0, this.busyMs) : ms;
  }

  ask(persist: Persist): void {
    this.#waiting.push(persist);
    if (this.#busySince === undefined) this.#start();
  }

  /** Starts and reports no more writes. */
  close(): void {
    this.#isClosed = true;
    this.#waiting = [];
  }

  #start(): void {
    const batch = takeBatch(this.#waiting);
    const last = batch.at(-1);
    if (last === undefined || this.#isClosed) return;
    this.#waiting = this.#waiting.slice(batch.length);
    this.#busySince = this.#clock.now();
    const write = mergeWrites(batch.map((persist) => persist.write));
    try {
      this.#write(write, batch, last.id);
    } catch (error) {
      // A store throws if a write contradicts its contents. That must stop the node, like a failed write.
      this.#handlers.failed(asError(error));
    }
  }

  #write(write: LogWrite, batch: readonly Persist[], lastId: number): void {
    this.#store.write(write, (outcome) => {
      const ms = this.busyMs;
      this.durations.observe(ms);
      this.#longestMs = Math.max(this.#longestMs ?? 0, ms);
      this.#busySince = undefined;
      if (this.#isClosed) return;
      if (!outcome.ok) return this.#handlers.failed(outcome.error);
      if (write.install !== undefined) this.#handlers.installed(write);
      this.#handlers.durable(lastId, stillTrue(batch, write));
      if (this.#busySince === undefined && this.#waiting.length > 0) this.#start();
    });
  }
}

/**
 * The installation of a snapshot is written alone: it replaces all earlier writes, and later ones refer to its result.
 */
function takeBatch(waiting: readonly Persist[]): readonly Persist[] {
  const first = waiting.findIndex((persist) => persist.write.install !== undefined);
  if (first === -1) return waiting;
  return waiting.slice(0, Math.max(1, first));
}

/**
 * The messages that are still true after a merged write. A later part may have truncated entries that an earlier part
 * accepted in an older term. Those entries were never on disk, so they must not be acknowledged.
 */
const stillTrue = (batch: readonly Persist[], { hardState }: LogWrite): readonly Message[] => {
  const [first] = batch;
  if (first !== undefined && batch.length === 1 && hardState === undefined) return first.thenSend;
  const term = hardState?.term ?? 0;
  const messages: Message[] = [];
  for (const { thenSend } of batch) messages.push(...thenSend.filter((message) => message.term >= term));
  return messages;
};

/** Merges writes into one with the same effect. */
export function mergeWrites(writes: readonly LogWrite[]): LogWrite {
  const [first] = writes;
  if (first !== undefined && writes.length === 1) return first;
  let entries: Entry[] = [];
  let merged: Omit<LogWrite, 'entries'> = noChange;
  for (const write of writes) {
    const from = write.truncateFrom;
    if (from !== undefined) entries = entries.filter((entry) => entry.index < from);
    for (const entry of write.entries) entries.push(entry);
    merged = {
      hardState: write.hardState ?? merged.hardState,
      install: write.install ?? merged.install,
      base: write.base ?? merged.base,
      truncateFrom: smaller(merged.truncateFrom, from),
    };
  }
  return { entries, ...merged };
}

const noChange = { hardState: undefined, install: undefined, base: undefined, truncateFrom: undefined };

function smaller(a: number | undefined, b: number | undefined): number | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return Math.min(a, b);
}
