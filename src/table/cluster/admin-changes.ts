import {
  type AdminChange,
  type BeginChange,
  type CompleteChange,
  changeCodec,
  FieldError,
  field,
} from '../../commands/index.ts';
import type { RowTuple } from '../row-format/changed-rows.ts';

/** `stopped`: a later change of one of its subjects has begun before it was complete. */
export type ChangeState = (typeof states)[number];

const states = ['unfinished', 'complete', 'stopped'] as const;

export interface RecordedChange extends AdminChange {
  /** The log index at which it began. */
  readonly index: number;
  readonly state: ChangeState;
}

/** How many changes are remembered. A call fails if this many have begun of which its process did not know when it was made. */
const changesKeptMax = 256;

/** The key of its row. All letters are taken, so it follows the row of the settings for members. */
export const adminChangesKey = 'ychanges';

/** The latest changes of administrators, so that a request which is repeated or arrives late does not act again. */
export class AdminChanges {
  /** Whether its row must be written again. */
  isChanged = false;
  /** By id, the oldest first. */
  readonly #byId = new Map<string, RecordedChange>();
  #forgottenUpTo = 0;
  #lastIndex = 0;

  /** A change that began at or before this log index may be forgotten. */
  get forgottenUpTo(): number {
    return this.#forgottenUpTo;
  }

  /** The log index at which the latest change began; 0 before the first. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  get unfinished(): readonly RecordedChange[] {
    return [...this.#byId.values()].filter(({ state }) => state === 'unfinished');
  }

  /** One row, or none before the first change. */
  get rows(): readonly RowTuple[] {
    if (this.#byId.size === 0) return [];
    const changes = Array.from(this.#byId.values(), (change) => [
      change.index,
      change.state,
      ...changeCodec.flatCells(change),
    ]);
    return [{ key: adminChangesKey, value: [this.#forgottenUpTo, ...changes] }];
  }

  get(id: string): RecordedChange | undefined {
    return this.#byId.get(id);
  }

  apply(command: BeginChange | CompleteChange, index: number): void {
    const known = this.#byId.get(command.id);
    if (command.kind === 'begin-change') {
      if (known === undefined) this.#begin(command, index);
    } else if (known?.state === 'unfinished') this.#put({ ...known, state: 'complete' });
  }

  /** Reads the value of its row. Throws a `FieldError` if that is invalid. */
  restore(value: unknown): void {
    const [forgottenUpTo, ...changes] = field.tuple(value, 'it');
    this.#forgottenUpTo = field.nonNegative(forgottenUpTo, 'its index');
    for (const change of changes) {
      const [index, named, ...cells] = field.tuple(change, 'a change');
      const state = states.find((each) => each === named);
      if (state === undefined) throw new FieldError(`the state of a change is ${field.shown(named)}, which is unknown`);
      const read = changeCodec.parse(cells, 'a change');
      this.#lastIndex = field.positive(index, 'the index of a change');
      this.#byId.set(read.id, { ...read, index: this.#lastIndex, state });
    }
    if (changes.length === 0 || changes.length !== this.#byId.size || changes.length > changesKeptMax) {
      throw new FieldError(`it has ${changes.length} changes, expected 1 to ${changesKeptMax} with different ids`);
    }
  }

  #begin({ id, subjects, request, members }: BeginChange, index: number): void {
    for (const earlier of this.unfinished) {
      const isStopped = earlier.request !== request && earlier.subjects.some((subject) => subjects.includes(subject));
      if (isStopped) this.#put({ ...earlier, state: 'stopped' });
    }
    this.#put({ id, request, subjects, members, index, state: 'unfinished' });
    this.#lastIndex = index;
    const [oldest] = this.#byId.values();
    if (oldest === undefined || this.#byId.size <= changesKeptMax) return;
    this.#byId.delete(oldest.id);
    this.#forgottenUpTo = oldest.index;
  }

  #put(change: RecordedChange): void {
    this.#byId.set(change.id, change);
    this.isChanged = true;
  }
}
