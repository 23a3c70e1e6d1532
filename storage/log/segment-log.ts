import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChainOf, Entry, HardState, LogIndex, LogWrite, Position } from '../../raft/index.ts';
import { retryWhileBusy } from '../busy-files.ts';
import { closeAll } from '../callbacks.ts';
import { type DirectoryLock, openLock } from '../directory/directory-lock.ts';
import { exists } from '../directory/layout.ts';
import { assertContract, corrupt } from '../errors.ts';
import type { StoredBounds } from '../format/record.ts';
import { isDiskFull } from '../translate-error.ts';
import type { Content } from './frame.ts';
import { encodeChange, entryBytes, type LogChange } from './log-change.ts';
import { Segment, type SegmentPlace, segmentBytes, segmentPath } from './segment.ts';
import { applyChange, type FinishedSegment, replaySegments } from './segment-replay.ts';
import { type FoundLog, type LogState, type StoredLog, verifyEntries, type WriteContext } from './stored-log.ts';

/** Segments grow from the first size to the usual one, so that a log that is hardly used costs little. */
const firstSegmentBytes = 64 * 1024;
const growth = 4;
export const usualSegmentBytes: number = 4 * 1024 * 1024;

/**
 * Writes of this size are limited by the bandwidth of the disk, of which zeros would take half. So the segment that is
 * prepared during one is sparse, and larger. Smaller writes fit into every segment after the first.
 */
const largeWriteBytes = 128 * 1024;
const sparseSegmentBytes = 16 * 1024 * 1024;

/** The entries of an existing log are copied in writes of about this size. */
const copyBytes = largeWriteBytes / 2;

interface SegmentLogParts {
  readonly lock: DirectoryLock;
  readonly current: Segment;
  readonly finished: readonly FinishedSegment[];
  readonly log: LogChange;
}

/** The Raft log in files that are filled with zeros before they are used. Each write appends one frame. */
export class SegmentLog implements StoredLog {
  readonly #place: SegmentPlace;
  readonly #lock: DirectoryLock;
  readonly #finished: FinishedSegment[];
  /** Of all entries after the base, because a truncation can make any of them the last. */
  readonly #positions: Position[];
  #state: LogState;
  #current: Segment;
  /** The next segment, from the time when its filling begins. Resolves to undefined if that failed. */
  #spare: Promise<Segment | undefined> | undefined;
  /** A write or `close` waits for the next segment. */
  #isNextAwaited = false;
  #removals: Promise<void> = Promise.resolve();
  /** An error of work in the background. It fails the next write. */
  #failure: unknown;

  private constructor(place: SegmentPlace, { lock, current, finished, log }: SegmentLogParts) {
    this.#place = place;
    this.#lock = lock;
    this.#current = current;
    this.#finished = [...finished];
    this.#positions = log.entries.map(positionOf);
    this.#state = { bounds: log.bounds, hardState: log.hardState };
  }

  /** Creates the directory, with a copy of the log `from`. Its content is durable when the promise resolves. */
  static async create(place: SegmentPlace, from: LogChange, progress: () => void): Promise<SegmentLog> {
    const { bounds, hardState } = from;
    const changeOf = (entries: readonly Entry[]): LogChange => ({
      hardState,
      entries,
      bounds: { ...bounds, last: entries.at(-1) ?? bounds.base },
    });
    await mkdir(place.path, { mode: 0o700 });
    const lock = await lockSegments(place);
    let log: SegmentLog | undefined;
    try {
      const current = await Segment.create(place, 1, { sizeBytes: firstSegmentBytes, isSparse: false });
      log = new SegmentLog(place, { lock, current, finished: [], log: changeOf([]) });
      for (const entries of batchesOf(from.entries)) {
        await log.#append(changeOf(entries));
        progress();
      }
      return log;
    } catch (error) {
      await (log ?? lock).close();
      throw error;
    }
  }

  /** Locks the log, then reads and verifies it. No segment is changed before `accept`. */
  static async read(place: SegmentPlace, chainOf: ChainOf, progress: () => void): Promise<FoundLog> {
    if (!(await exists(place.path))) throw corrupt(`${place.path} is missing`);
    const lock = await lockSegments(place);
    try {
      const { log, finished, previous, current } = await replaySegments(place, progress);
      verifyEntries(log, log.entries, chainOf);
      const accept = async (): Promise<SegmentLog> => {
        // The last process may have ended before a removal, or the end of the previous segment, was durable.
        await place.files.syncDirectory(place.path);
        if (previous !== undefined) await (await Segment.resume(place, previous)).close();
        return new SegmentLog(place, { lock, log, finished, current: await Segment.resume(place, current) });
      };
      return { ...log, accept, close: () => lock.close() };
    } catch (error) {
      await lock.close();
      throw error;
    }
  }

  get bounds(): StoredBounds {
    return this.#state.bounds;
  }

  get hardState(): HardState {
    return this.#state.hardState;
  }

  get currentFile(): string {
    return segmentPath(this.#place, this.#current.number);
  }

  write(write: LogWrite, { plan, table, beforeTruncation }: WriteContext): Promise<void> {
    const bounds = { base: plan.base, last: plan.last ?? this.#positionAt(plan.lastIndex), table };
    const change = { bounds, hardState: write.hardState ?? this.hardState, entries: write.entries };
    if (plan.staleFrom > this.bounds.last.index) return this.#append(change);
    return beforeTruncation(plan.staleFrom).then(() => this.#append(change));
  }

  async close(): Promise<void> {
    this.#isNextAwaited = true;
    await this.#removals;
    const spare = await this.#spare;
    await closeAll([() => spare?.close(), () => this.#current.close(), () => this.#lock.close()]);
  }

  async #append(change: LogChange): Promise<void> {
    const { bounds, hardState, entries } = change;
    const content = encodeChange(change);
    if (!this.#current.fits(content)) await this.#advance(content);
    if (this.#failure !== undefined) throw this.#failure;
    const written = this.#current.append(content);
    if (this.#current.usedBytes > firstSegmentBytes / 2) this.#spare ??= this.#prepare(content);
    await written;
    this.#state = { bounds, hardState };
    applyChange(this.#positions, bounds, entries.map(positionOf));
    this.#removeObsolete();
  }

  /** Continues in the next segment. It is filled here only if there is no spare one with room for `content`. */
  async #advance(content: Content): Promise<void> {
    const full = this.#current;
    this.#isNextAwaited = true;
    let next = await this.#spare;
    this.#spare = undefined;
    if (next === undefined || !next.fits(content)) {
      await next?.close();
      next = await this.#createNext(content);
    }
    this.#current = next;
    this.#isNextAwaited = false;
    await closeAll([() => full.finish(), () => full.close()]);
    this.#finished.push({ number: full.number, lastIndex: this.bounds.last.index });
  }

  async #prepare(content: Content): Promise<Segment | undefined> {
    try {
      return await this.#createNext(content);
    } catch (error) {
      // There may be space again by the time the segment is needed.
      if (!isDiskFull(error)) this.#failure ??= error;
      return undefined;
    }
  }

  #createNext(content: Content): Promise<Segment> {
    const { number, sizeBytes } = this.#current;
    const isUrgent = (): boolean => this.#isNextAwaited || this.#current.usedBytes > sizeBytes / 4;
    const shape =
      content.length < largeWriteBytes
        ? { sizeBytes: Math.min(growth * sizeBytes, usualSegmentBytes), isSparse: false, isUrgent }
        : { sizeBytes: Math.max(sparseSegmentBytes, segmentBytes(content)), isSparse: true };
    return Segment.create(this.#place, number + 1, shape);
  }

  #removeObsolete(): void {
    for (let oldest = this.#finished[0]; oldest !== undefined; oldest = this.#finished[0]) {
      if (oldest.lastIndex > this.bounds.base.index) return;
      const { number } = oldest;
      this.#finished.shift();
      this.#removals = this.#removals.then(() => this.#remove(number));
    }
  }

  /** Each segment is durably gone before the next one is removed, because a gap counts as damage. */
  async #remove(number: number): Promise<void> {
    if (this.#failure !== undefined) return;
    try {
      await retryWhileBusy(() => this.#place.files.remove(segmentPath(this.#place, number)));
      await this.#place.files.syncDirectory(this.#place.path);
    } catch (error) {
      this.#failure ??= error;
    }
  }

  #positionAt(index: LogIndex): Position {
    const position = this.#positions[index - this.bounds.base.index - 1];
    assertContract(position?.index === index, `a truncation after ${index}, which is not in the log`);
    return position;
  }
}

/** Like a log in LevelDB, this one has a file lock of its own, in case that of the data directory was removed. */
const lockSegments = ({ path }: SegmentPlace): Promise<DirectoryLock> => openLock(join(path, 'lock'));

const positionOf = ({ index, term, chain }: Position): Position => ({ index, term, chain });

/** There is at least one batch, because the state of an empty log must be written, too. */
function* batchesOf(entries: readonly Entry[]): Generator<readonly Entry[], void, undefined> {
  let batch: Entry[] = [];
  let bytes = 0;
  for (const entry of entries) {
    if (bytes >= copyBytes) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(entry);
    bytes += entryBytes(entry);
  }
  yield batch;
}
