import type {
  Chain,
  ChainOf,
  Entry,
  HardState,
  LogIndex,
  LogWrite,
  Position,
  Restored,
  SnapshotHead,
} from '../../raft/index.ts';
import { chainOf as toyChain } from './digest.ts';
import { assertRule } from './violation.ts';

/**
 * The content of a member's disk after a sequence of `LogWrite`s. The simulators have two for each member: all writes
 * that the core requested, and all writes that are durable. Each write is checked (I3, I12, I21).
 */
export class LogImage {
  readonly #chainOf: ChainOf;
  #hardState: HardState;
  /** The checkpoint at the start, or the last snapshot that was installed. */
  #checkpoint: SnapshotHead;
  #base: Position;
  #entries: Entry[];
  /** Indexes of the configuration entries in `#entries`. */
  #configurations: LogIndex[];
  /** The index of the newest configuration before `#entries`. */
  #configurationBelow: LogIndex;

  constructor(from: Restored, chainOf: ChainOf = toyChain) {
    this.#chainOf = chainOf;
    this.#hardState = from.hardState;
    this.#checkpoint = from.checkpoint;
    this.#base = from.base;
    this.#entries = [...from.entries];
    this.#configurations = indexesOfConfigurations(from.entries);
    this.#configurationBelow = from.checkpoint.configuration.index;
  }

  /** What a core finds when it starts. */
  get restored(): Restored {
    return { hardState: this.#hardState, checkpoint: this.#checkpoint, base: this.#base, entries: [...this.#entries] };
  }

  get hardState(): HardState {
    return this.#hardState;
  }

  get base(): Position {
    return this.#base;
  }

  get entries(): readonly Entry[] {
    return this.#entries;
  }

  get last(): Position {
    return this.#entries[this.#entries.length - 1] ?? this.#base;
  }

  /** The position of the entry at `index`, which may also be the base. */
  at(index: LogIndex): Position | undefined {
    return index === this.#base.index ? this.#base : this.#entries[index - this.#base.index - 1];
  }

  chainAt(index: LogIndex): Chain | undefined {
    return this.at(index)?.chain;
  }

  /** The index of the current configuration, which is the newest one, committed or not. */
  get configIndex(): LogIndex {
    return this.#configurations[this.#configurations.length - 1] ?? this.#configurationBelow;
  }

  /** The number of configuration entries above `index`. */
  configurationsAbove(index: LogIndex): number {
    let count = 0;
    for (let at = this.#configurations.length - 1; at >= 0; at -= 1) {
      if ((this.#configurations[at] ?? 0) <= index) break;
      count += 1;
    }
    return count;
  }

  /** Applies `write`. `checked` is false if the write was already checked for the other image. */
  write(write: LogWrite, checked = true): void {
    if (write.hardState !== undefined) this.#hardState = write.hardState;
    if (write.install !== undefined) this.#install(write.install.snapshot, write.install.keepsSuffix);
    if (write.base !== undefined) this.#rebase(write.base);
    if (write.truncateFrom !== undefined) this.#truncate(write.truncateFrom);
    for (const entry of write.entries) {
      if (checked) this.#check(entry);
      if (entry.kind === 'configuration') this.#configurations.push(entry.index);
      this.#entries.push(entry);
    }
  }

  #check(entry: Entry): void {
    const last = this.last;
    assertRule(entry.index === last.index + 1, 'I21', () => `entry ${entry.index} follows ${last.index}`);
    assertRule(entry.term >= last.term, 'I21', () => `entry ${entry.index}: term ${entry.term} after ${last.term}`);
    assertRule(entry.chain === this.#chainOf(last.chain, entry), 'I3', () => `entry ${entry.index} breaks the chain`);
  }

  #install(snapshot: SnapshotHead, keepsSuffix: boolean): void {
    const { position, configuration } = snapshot;
    this.#checkpoint = snapshot;
    if (keepsSuffix) {
      assertRule(
        this.chainAt(position.index) === position.chain,
        'I3',
        () => `kept suffix does not join at ${position.index}`,
      );
      this.#rebase(position);
    } else {
      this.#entries = [];
      this.#configurations = [];
      this.#base = position;
    }
    this.#configurationBelow = configuration.index;
  }

  #rebase(base: Position): void {
    assertRule(
      base.index <= this.last.index,
      'I12',
      () => `base ${base.index} above the last entry ${this.last.index}`,
    );
    if (base.index <= this.#base.index) return;
    assertRule(this.chainAt(base.index) === base.chain, 'I3', () => `base ${base.index} is not what stood there`);
    this.#entries.splice(0, base.index - this.#base.index);
    this.#base = base;
    while ((this.#configurations[0] ?? Number.POSITIVE_INFINITY) <= base.index) {
      this.#configurationBelow = this.#configurations.shift() ?? 0;
    }
  }

  #truncate(from: LogIndex): void {
    assertRule(from > this.#base.index, 'I12', () => `truncation at ${from}, base ${this.#base.index}`);
    this.#entries.length = Math.min(this.#entries.length, from - this.#base.index - 1);
    while ((this.#configurations[this.#configurations.length - 1] ?? 0) >= from) this.#configurations.pop();
  }
}

const indexesOfConfigurations = (entries: readonly Entry[]): LogIndex[] =>
  entries.filter((entry) => entry.kind === 'configuration').map((entry) => entry.index);
