import {
  type ConfigurationAt,
  decodeConfiguration,
  type Entry,
  type Position,
  type SnapshotHead,
} from '../../../raft/index.ts';
import type { RowChange } from '../../../storage/index.ts';
import { type Command, knownLevels, type TableEvent } from '../../commands/index.ts';
import type { Table } from '../../table/index.ts';
import { EventBuffer, type EventBufferLimits } from '../events/event-buffer.ts';
import { EventRecorder } from '../events/event-recorder.ts';
import type { LossMemory } from '../events/loss-memory.ts';
import { LossRecorder } from '../events/loss-recorder.ts';
import { NewerFormatError } from '../failure.ts';
import type { Observer } from '../observer.ts';
import { decodeBatch } from './batch-codec.ts';
import { rowChangeOf } from './row-codec.ts';

export interface TableListener {
  /** Called in the order of the log. `table` then shows the state after the command that caused the event. */
  onEvent(event: TableEvent): void;
}

export interface ApplierHandlers {
  /** A command was executed, whatever its answer. */
  executed(command: Command): void;
  /** The processes of nodes that the table has recorded are about to change. No listener is called before they have. */
  readonly processesChanging?: () => void;
  readonly observer: Observer | undefined;
  /** Limits of the events kept for later queries. */
  readonly eventBuffer: EventBufferLimits;
  /** The highest feature level that this node knows. Default: that of this version. */
  readonly levelMax?: number | undefined;
}

/** A table from a checkpoint or snapshot. */
export interface AppliedState {
  readonly head: SnapshotHead;
  readonly table: Table;
}

/** Executes committed entries on the lock table. Nothing else knows both the log and the table. */
export class Applier {
  readonly #handlers: ApplierHandlers;
  readonly #listeners: TableListener[] = [];
  #table: Table;
  #position: Position;
  #configuration: ConfigurationAt;
  #entriesSinceCheckpoint = 0;
  #commandsSinceCheckpoint = 0;
  #bytesSinceCheckpoint = 0;
  readonly #recorder: EventRecorder;
  readonly #losses: LossRecorder;
  /** The events of the current entry; collected only for an observer. */
  #events: TableEvent[] = [];

  constructor({ head, table }: AppliedState, handlers: ApplierHandlers) {
    this.#handlers = handlers;
    this.#recorder = new EventRecorder(new EventBuffer(head.position.index, handlers.eventBuffer), table);
    this.#losses = new LossRecorder(table);
    this.#table = table;
    this.#position = head.position;
    this.#configuration = head.configuration;
  }

  get table(): Table {
    return this.#table;
  }

  /** The latest events. */
  get eventBuffer(): EventBuffer {
    return this.#recorder.buffer;
  }

  /** The latest losses. */
  get lossMemory(): LossMemory {
    return this.#losses.memory;
  }

  /** The position and configuration that a checkpoint taken at this moment would have. */
  get head(): SnapshotHead {
    return { position: this.#position, configuration: this.#configuration };
  }

  /** The last entry that the table has. It is another object whenever the table may have changed. */
  get position(): Position {
    return this.#position;
  }

  get entriesSinceCheckpoint(): number {
    return this.#entriesSinceCheckpoint;
  }

  get commandsSinceCheckpoint(): number {
    return this.#commandsSinceCheckpoint;
  }

  get bytesSinceCheckpoint(): number {
    return this.#bytesSinceCheckpoint;
  }

  /** Listeners get each event in the order in which they were added. */
  subscribe(...listeners: readonly TableListener[]): void {
    this.#listeners.push(...listeners);
  }

  apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#applyOne(entry);
      this.#position = { index: entry.index, term: entry.term, chain: entry.chain };
      this.#entriesSinceCheckpoint += 1;
      this.#bytesSinceCheckpoint += entry.payload.length;
      if (this.#handlers.observer !== undefined) this.#observed(this.#handlers.observer, entry);
    }
    this.eventBuffer.reached(this.#position.index);
  }

  /** See `Table.takeChanges`. The rows are encoded, so that later changes do not affect them. */
  takeChanges(countMax: number): readonly RowChange[] {
    this.#entriesSinceCheckpoint = 0;
    this.#commandsSinceCheckpoint = 0;
    this.#bytesSinceCheckpoint = 0;
    return this.#table.takeChanges(countMax).map(rowChangeOf);
  }

  /** Replaces the table by that of a snapshot. */
  replaceBy({ head, table }: AppliedState): void {
    this.#handlers.processesChanging?.();
    this.#table = table;
    this.#position = head.position;
    this.#configuration = head.configuration;
    this.#entriesSinceCheckpoint = 0;
    this.#commandsSinceCheckpoint = 0;
    this.#bytesSinceCheckpoint = 0;
    this.#handlers.observer?.installed(head, this.#table);
    this.#recorder.replacedBy(table, head.position.index);
    this.#losses.replacedBy(table);
  }

  readonly #emit = (event: TableEvent): void => {
    if (this.#handlers.observer !== undefined) this.#events.push(event);
    this.#recorder.onEvent(event);
    if (event.kind === 'lost') this.#losses.onLost(event);
    for (const listener of this.#listeners) listener.onEvent(event);
  };

  #observed(observer: Observer, entry: Entry): void {
    const events = this.#events;
    this.#events = [];
    observer.applied(entry, events, this.#table, this.lossMemory);
  }

  /**
   * The cluster asks its members before it raises the level, so this happens only if an earlier version was started in
   * that moment. It stops before it could execute a command in another way than the others.
   */
  #checkLevel(command: Command): void {
    const { levelMax = knownLevels.max } = this.#handlers;
    if (command.kind !== 'raise-level' || command.level <= levelMax) return;
    throw new NewerFormatError(`a log of feature level ${command.level}`);
  }

  #applyOne(entry: Entry): void {
    switch (entry.kind) {
      case 'noop':
        return;
      case 'configuration':
        this.#configuration = { index: entry.index, configuration: decodeConfiguration(entry.payload) };
        this.#recorder.configured(entry.index, this.#configuration.configuration);
        return;
      case 'commands': {
        const { stamp, commands } = decodeBatch(entry.payload);
        this.#commandsSinceCheckpoint += commands.length;
        this.#recorder.stamped(stamp);
        for (const command of commands) {
          this.#checkLevel(command);
          this.#recorder.begins(entry.index, command);
          this.#losses.begins(command, stamp);
          if (command.kind === 'started') this.#handlers.processesChanging?.();
          this.#table.apply(entry.index, stamp, command, this.#emit);
          this.#recorder.ended();
          this.#handlers.executed(command);
        }
        return;
      }
      default:
        entry.kind satisfies never;
    }
  }
}
