import type { Entry, HardState, LogWrite, Position, SnapshotHead } from '../../../raft/index.ts';
import type { LevelDbStore } from '../../../storage/index.ts';
import { asked, checkpoint, chunksOf, headAt, positionOf, start, write } from '../samples.ts';

/** The expected state of the log after an acknowledged write. */
export interface LogState {
  readonly hardState: HardState;
  readonly base: Position;
  readonly entries: readonly Entry[];
  readonly table: number;
}

/** The expected state of the table after an acknowledged checkpoint or installation. */
export interface TableState {
  readonly table: number;
  readonly position: Position;
  readonly rows: Readonly<Record<string, string>>;
}

/** All states that a store has acknowledged, in their order. They do not depend on the storage format. */
export interface ExpectedStates {
  readonly logs: readonly LogState[];
  readonly tables: readonly TableState[];
  /** The newest state of the log that the watermark covers. A store that opens must not have an older one. */
  readonly floor: number;
  /** The newest acknowledged state. Later ones were not acknowledged, and may exist or not. */
  readonly acknowledged: number;
  /** The newest acknowledged state of the table. */
  readonly checkpointed: number;
  /** The watermark was damaged, too, so the newest vote and term cannot be verified. */
  readonly isWatermarkDamaged?: boolean;
}

type Rows = Readonly<Record<string, string | undefined>>;

export const genesisState: LogState = {
  hardState: { term: 0, votedFor: undefined },
  base: start,
  entries: [],
  table: 1,
};

/** The state of the log after a write, according to the documented contract of the store. */
export function stateAfter(before: LogState, changes: Partial<LogWrite>, table: number): LogState {
  const { install, base, truncateFrom, entries = [], hardState = before.hardState } = changes;
  let state = { ...before, hardState, table };
  if (install !== undefined) {
    const { position } = install.snapshot;
    const kept = install.keepsSuffix ? state.entries.filter(({ index }) => index > position.index) : [];
    state = { ...state, base: positionOf(position), entries: kept };
  }
  if (base !== undefined && base.index > state.base.index) {
    state = { ...state, base: positionOf(base), entries: state.entries.filter(({ index }) => index > base.index) };
  }
  const kept = truncateFrom === undefined ? state.entries : state.entries.filter(({ index }) => index < truncateFrom);
  return { ...state, entries: [...kept, ...entries] };
}

/** Uses a real store, and records all states that it acknowledges. */
export class StoreRecorder implements ExpectedStates {
  readonly store: LevelDbStore;
  readonly #logs: LogState[];
  readonly #tables: TableState[];
  floor = 0;

  /** `before` has the states of an earlier run. Without it, the member was just formed. */
  constructor(store: LevelDbStore, before?: ExpectedStates) {
    this.store = store;
    this.#logs = [...(before?.logs ?? [genesisState])];
    this.#tables = [...(before?.tables ?? [{ table: 1, position: start, rows: {} }])];
    this.floor = this.acknowledged;
  }

  get logs(): readonly LogState[] {
    return this.#logs;
  }

  get tables(): readonly TableState[] {
    return this.#tables;
  }

  get acknowledged(): number {
    return this.#logs.length - 1;
  }

  get checkpointed(): number {
    return this.#tables.length - 1;
  }

  get log(): LogState {
    return this.#logs.at(-1) ?? genesisState;
  }

  get last(): Position {
    return this.log.entries.at(-1) ?? this.log.base;
  }

  /** The position of the entry at `index`. */
  at(index: number): Position {
    const entry = this.log.entries.find((candidate) => candidate.index === index);
    if (entry === undefined) throw new Error(`no entry ${index}`);
    return positionOf(entry);
  }

  async write(changes: Partial<LogWrite>): Promise<void> {
    const table = changes.install === undefined ? this.log.table : this.log.table + 1;
    const before = this.log.hardState;
    const next = stateAfter(this.log, changes, table);
    await write(this.store, changes);
    this.#logs.push(next);
    // A new term or vote is written to the watermark before the write is acknowledged, together with the last index.
    if (next.hardState.term !== before.term || next.hardState.votedFor !== before.votedFor)
      this.floor = this.acknowledged;
  }

  async checkpoint(position: Position, rows: Rows): Promise<void> {
    await checkpoint(this.store, position, rows);
    const former = this.#tables.findLast(({ table }) => table === this.log.table)?.rows ?? {};
    const merged = Object.entries({ ...former, ...rows }).flatMap(([key, value]) =>
      value === undefined ? [] : [[key, value] as const],
    );
    this.#tables.push({ table: this.log.table, position: positionOf(position), rows: Object.fromEntries(merged) });
  }

  /** Receives a snapshot of `from`, without installing it. */
  async receive(from: LevelDbStore): Promise<SnapshotHead> {
    const reader = from.readSnapshot();
    const receiver = this.store.receiveSnapshot(reader.head);
    for (const chunk of await chunksOf(reader)) await asked<void>((done) => receiver.put(chunk, done));
    await asked<void>((done) => receiver.finish(reader.total, done));
    return reader.head;
  }

  /** Installs the received snapshot, which has these rows. */
  async install(head: SnapshotHead, rows: Readonly<Record<string, string>>): Promise<void> {
    this.#tables.push({ table: this.log.table + 1, position: positionOf(head.position), rows });
    await this.write({ install: { snapshot: headAt(head.position), keepsSuffix: false } });
  }

  /** Call it after the store was closed normally, which updates the watermark. */
  stopped(): void {
    this.floor = this.acknowledged;
  }

  /** A copy of the expected states. Later writes do not change it. */
  get expected(): ExpectedStates {
    const { floor, acknowledged, checkpointed } = this;
    return { logs: [...this.#logs], tables: [...this.#tables], floor, acknowledged, checkpointed };
  }
}
