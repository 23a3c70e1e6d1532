import type { HardState, LogIndex, Position } from '../../raft/index.ts';
import type { After } from '../after.ts';
import type { WatermarkFile, WatermarkRecord } from './watermark-file.ts';

export interface WatermarkOptions {
  readonly after: After;
  /** Maximum time before a durable entry is recorded in the file, in milliseconds. */
  readonly intervalMs: number;
  /** Maximum number of durable entries that the file may be behind. */
  readonly entriesMax: number;
  /** Called when a background write fails. */
  readonly failed: (error: unknown) => void;
}

/**
 * Decides when the watermark file is written. Term and vote are always current in it. The last index may be behind, so
 * that an ordinary write needs only one sync. The file is never ahead of the log: it is written after the log, and
 * lowered before a truncation.
 */
export class Watermark {
  readonly #file: Pick<WatermarkFile, 'write' | 'close'>;
  readonly #options: WatermarkOptions;
  #mark: WatermarkRecord;
  /** The mark of the newest write, which may be in progress. */
  #written: WatermarkRecord;
  #tail: Promise<void> = Promise.resolve();
  #timer: { cancel(): void } | undefined;
  /** A write waits for its turn. It will contain all changes that arrive until then. */
  #isQueued = false;

  constructor(file: Pick<WatermarkFile, 'write' | 'close'>, mark: WatermarkRecord, options: WatermarkOptions) {
    this.#file = file;
    this.#options = options;
    this.#mark = mark;
    this.#written = mark;
  }

  /** How far the log is known to be durable. The file may be behind this. */
  get mark(): WatermarkRecord {
    return this.#mark;
  }

  /**
   * The log is durable up to `last`. The file is updated within the interval, or earlier after `entriesMax` entries.
   */
  reached(last: Position): void {
    if (last.index === this.#mark.index && last.chain === this.#mark.chain) return;
    this.#mark = { hardState: this.#mark.hardState, index: last.index, chain: last.chain };
    if (last.index - this.#written.index >= this.#options.entriesMax) this.#flushBehind();
    else this.#timer ??= this.#options.after(this.#options.intervalMs, () => this.#flushBehind());
  }

  /** `hardState` is durable in the log. When the promise resolves, it is also durable in the file. */
  async secure(hardState: HardState): Promise<void> {
    this.#mark = { ...this.#mark, hardState };
    await this.flush();
  }

  /** Records a truncation before it happens: the entries above `index` are about to be deleted. */
  async lower(index: LogIndex): Promise<void> {
    if (index >= this.#mark.index && index >= this.#written.index) return;
    this.#mark = { ...this.#mark, index: Math.min(index, this.#mark.index), chain: undefined };
    await this.flush();
  }

  /** When the promise resolves, everything reported so far is durable in the file. */
  flush(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    if (!this.#isQueued) this.#tail = this.#tail.then(() => this.#write());
    this.#isQueued = true;
    return this.#tail;
  }

  /** Like `flush`, but also writes a mark that the file has already. */
  rewrite(): Promise<void> {
    this.#mark = { ...this.#mark };
    return this.flush();
  }

  /** Writes pending changes and closes the files. */
  async close(): Promise<void> {
    try {
      await this.flush();
    } finally {
      await this.#file.close();
    }
  }

  /** Closes the files without writing, because after a failure the state of the log is unknown. */
  async abandon(): Promise<void> {
    this.#timer?.cancel();
    await this.#tail.catch(() => undefined);
    await this.#file.close();
  }

  async #write(): Promise<void> {
    this.#isQueued = false;
    if (this.#mark === this.#written) return;
    this.#written = this.#mark;
    await this.#file.write(this.#mark);
  }

  #flushBehind(): void {
    this.flush().catch(this.#options.failed);
  }
}
