import type { Entry, HardState, LogIndex, LogWrite, Position } from '../../../raft/index.ts';
import type { RandomStream } from '../../../src/testing/random-stream.ts';
import { encodeChunk } from '../../../storage/format/chunk.ts';
import { addChunk, noChunks, type Store } from '../../../storage/index.ts';
import { asked, checkpoint, entriesAfter, headAt, positionOf, write } from '../samples.ts';
import type { Counts } from './counts.ts';
import type { Promises, Rows } from './promises.ts';
import type { Setting } from './setting.ts';

/** A number appends one entry of that many bytes. `compaction` moves the base to the end of the log. */
export type Step = 'random' | 'level 3' | 'vote' | 'compaction' | number;

export interface WorkloadParts {
  readonly random: RandomStream;
  readonly promises: Promises;
  readonly counts: Counts;
  readonly setting: Setting;
}

/** Random calls of a store, as a node may make them: a write, and at the same time a checkpoint or a new level. */
export class Workload {
  readonly #random: RandomStream;
  readonly #promises: Promises;
  readonly #counts: Counts;
  readonly #setting: Setting;
  /** The index of the newest checkpoint that was begun. No entry up to it is ever replaced. */
  #checkpointed: LogIndex = 0;

  constructor({ random, promises, counts, setting }: WorkloadParts) {
    this.#random = random;
    this.#promises = promises;
    this.#counts = counts;
    this.#setting = setting;
  }

  /** `markedIndex` reads the index in the watermark. */
  async step(step: Step, store: Store, markedIndex: () => Promise<LogIndex | undefined>): Promise<void> {
    if (step === 'random') return this.#randomStep(store, markedIndex);
    if (step === 'level 3') return this.#raiseLevel(store, 3);
    if (step === 'vote') return this.#write(store, { hardState: this.#nextHardState() });
    if (step === 'compaction') {
      await this.#checkpoint(store, this.#last.index);
      return this.#write(store, { base: this.#promises.table.position });
    }
    const { term } = this.#promises.log.hardState;
    return this.#write(store, { entries: entriesAfter(this.#last, 1, { term, bytes: step }) });
  }

  async #randomStep(store: Store, markedIndex: () => Promise<LogIndex | undefined>): Promise<void> {
    const random = this.#random;
    const { table, level } = this.#promises;
    const { raise, install } = this.#setting.chances;
    const beside: Promise<void>[] = [];
    if (random.chance(0.25)) beside.push(this.#checkpoint(store, random.int(table.position.index, this.#last.index)));
    if (level < 3 && random.chance(raise)) beside.push(this.#raiseLevel(store, random.int(level + 1, 3)));
    const main = random.chance(install) ? this.#install(store, markedIndex) : this.#write(store, this.#change());
    await Promise.all([main, ...beside]);
  }

  get #last(): Position {
    const { entries, base } = this.#promises.log;
    return entries.at(-1) ?? base;
  }

  get #committed(): LogIndex {
    return Math.max(this.#checkpointed, this.#promises.table.position.index);
  }

  #at(index: LogIndex): Position {
    const { entries, base } = this.#promises.log;
    return positionOf(entries[index - base.index - 1] ?? base);
  }

  /** Any combination of a term or vote, a compaction, a truncation and new entries. */
  #change(): Partial<LogWrite> {
    const random = this.#random;
    const { log, table } = this.#promises;
    const hardState = log.hardState.term === 0 || random.chance(0.2) ? this.#nextHardState() : undefined;
    const compacts = table.position.index > log.base.index && random.chance(this.#setting.chances.compaction);
    const baseIndex = random.chance(0.7) ? table.position.index : random.int(log.base.index, table.position.index);
    const truncates = this.#committed < this.#last.index && random.chance(0.25);
    const kept = truncates ? this.#at(random.int(this.#committed, this.#last.index - 1)) : this.#last;
    const entries = this.#entries(kept, (hardState ?? log.hardState).term);
    if (compacts) this.#counts.add('compaction');
    if (truncates) this.#counts.add('truncation');
    return {
      hardState,
      base: compacts ? this.#at(baseIndex) : undefined,
      truncateFrom: truncates ? kept.index + 1 : undefined,
      entries,
    };
  }

  #nextHardState(): HardState {
    const { term, votedFor } = this.#promises.log.hardState;
    this.#counts.add('new term or vote');
    if (term > 0 && votedFor === undefined && this.#random.chance(0.5)) return { term, votedFor: 'b/1' };
    return { term: term + 1, votedFor: this.#random.chance(0.5) ? 'a/1' : undefined };
  }

  #entries(after: Position, term: number): readonly Entry[] {
    const random = this.#random;
    if (random.chance(0.2)) return [];
    this.#counts.add('append');
    if (random.chance(0.3)) return entriesAfter(after, 1, { term, bytes: random.int(0, this.#setting.entryBytesMax) });
    return entriesAfter(after, random.pick([1, 1, 2, 3, 30]), { term, bytes: random.int(0, 400) });
  }

  #write(store: Store, change: Partial<LogWrite>, snapshotRows: Rows = {}): Promise<void> {
    return this.#promises.write(change, snapshotRows, () => write(store, change));
  }

  async #checkpoint(store: Store, index: LogIndex): Promise<void> {
    const { table } = this.#promises;
    const position = this.#at(index);
    this.#checkpointed = Math.max(this.#checkpointed, position.index);
    const added = this.#rows();
    const removed = this.#rowKey();
    const rows = Object.fromEntries(Object.entries({ ...table.rows, ...added }).filter(([key]) => key !== removed));
    this.#counts.add('checkpoint');
    await this.#promises.checkpoint({ position, rows }, () =>
      checkpoint(store, position, { ...added, [removed]: undefined }),
    );
  }

  async #raiseLevel(store: Store, level: number): Promise<void> {
    await asked<void>((done) => store.raiseLevel(level, done));
    this.#promises.raised(level);
  }

  async #install(store: Store, markedIndex: () => Promise<LogIndex | undefined>): Promise<void> {
    const random = this.#random;
    const last = this.#last.index;
    const index = Math.max(this.#committed + 1, last + random.pick([-20, -2, -1, 0, 0, 1, 40]));
    const keepsSuffix = index <= last && random.chance(0.4);
    // A snapshot that replaces an entry is of a later term than that entry.
    const current = this.#promises.log.hardState;
    const needsTerm = current.term === 0 || (!keepsSuffix && index <= last && this.#at(index).term === current.term);
    const term = current.term + (needsTerm ? 1 : 0);
    const snapshot = headAt(keepsSuffix ? this.#at(index) : { index, term, chain: random.u32() });
    const rows = await this.#receive(store, snapshot.position);
    if (rows === undefined) return;
    if (keepsSuffix) this.#counts.add('snapshot that keeps a suffix');
    else this.#counts.add(index > last ? 'snapshot beyond the log' : 'snapshot that replaces entries');
    if (!keepsSuffix && index === (await markedIndex())) this.#counts.add('snapshot at the index of the watermark');
    const entries = random.chance(0.3) ? this.#entries(keepsSuffix ? this.#last : snapshot.position, term) : [];
    const hardState = needsTerm ? { term, votedFor: undefined } : undefined;
    await this.#write(store, { hardState, install: { snapshot, keepsSuffix }, entries }, rows);
  }

  /** Returns the rows of the snapshot, or undefined if its sender has given up. */
  async #receive(store: Store, position: Position): Promise<Rows | undefined> {
    const rows = this.#rows();
    const receiver = store.receiveSnapshot(headAt(position));
    let total = noChunks;
    for (const [key, value] of Object.entries(rows)) {
      const chunk = encodeChunk([{ key: Buffer.from(key), value: Buffer.from(value) }]);
      await asked<void>((done) => receiver.put(chunk, done));
      total = addChunk(total, chunk);
    }
    await asked<void>((done) => receiver.finish(total, done));
    if (this.#random.chance(0.9)) return rows;
    this.#counts.add('snapshot abandoned');
    return undefined;
  }

  #rows(): Rows {
    const random = this.#random;
    const row = (): [string, string] => [this.#rowKey(), `${random.u32()} `.repeat(random.pick([1, 1, 60, 600]))];
    return Object.fromEntries(Array.from({ length: random.int(0, 3) }, row));
  }

  #rowKey(): string {
    return `row ${this.#random.int(1, 8)}`;
  }
}
