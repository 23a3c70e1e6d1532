import { type Configuration, decodeConfiguration, type Entry } from '../../raft/index.ts';
import type { TableEvent } from '../../src/commands/index.ts';
import type { Table } from '../../src/table/index.ts';
import type { SimulatedCluster } from '../../src/testing/index.ts';

/** An entry of the log. `cluster` counts the restores. */
export interface Position {
  readonly cluster: number;
  readonly index: number;
}

export interface PastEvent extends Position {
  readonly event: TableEvent;
  /** The label of its session. */
  readonly label: string | undefined;
}

/** A value from this entry on. */
export interface Sample<T> extends Position {
  readonly value: T;
}

/** What the cluster has really executed, entry by entry. It changes nothing in a run. */
export class History {
  readonly events: PastEvent[] = [];
  position: Position = { cluster: 0, index: 0 };
  /** The latest one that is committed. Undefined before the first. */
  configuration: Configuration | undefined;
  #table: Table | undefined;
  readonly #labels = new Map<number, string>();
  readonly #listeners = new Set<() => void>();

  constructor(simulation: SimulatedCluster) {
    const { observerOf } = simulation;
    simulation.observerOf = (nodeId) => {
      const observer = observerOf(nodeId);
      return (
        observer && {
          ...observer,
          applied: (entry, events, table, losses) => {
            observer.applied(entry, events, table, losses);
            if (entry.index > this.position.index) this.#add(entry, events, table);
          },
        }
      );
    };
  }

  get table(): Table {
    if (this.#table === undefined) throw new Error('the cluster has executed nothing yet');
    return this.#table;
  }

  /** The log begins anew. */
  beginCluster(): void {
    this.position = { cluster: this.position.cluster + 1, index: 0 };
    this.#labels.clear();
  }

  onEntry(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /** Resolves after the first entry after which this holds. */
  when(holds: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (!holds()) return;
        this.#listeners.delete(check);
        resolve();
      };
      this.onEntry(check);
      check();
    });
  }

  /** Returns a growing list: the value now, and after each further entry. */
  watch<T>(read: (table: Table) => T): readonly Sample<T>[] {
    const samples: Sample<T>[] = [];
    const sample = (): void => void samples.push({ ...this.position, value: read(this.table) });
    this.onEntry(sample);
    sample();
    return samples;
  }

  /** Returns a function that counts how often this has become true from now on. */
  timesThat(holds: (table: Table) => boolean): () => number {
    const samples = this.watch(holds);
    return () => samples.filter(({ value }, at) => value && samples[at - 1]?.value === false).length;
  }

  /** Returns a function that counts such events from now on. */
  timesOf(matches: (past: PastEvent) => boolean): () => number {
    const from = this.events.length;
    return () => this.events.slice(from).filter(matches).length;
  }

  #add(entry: Entry, events: readonly TableEvent[], table: Table): void {
    this.position = { cluster: this.position.cluster, index: entry.index };
    this.#table = table;
    if (entry.kind === 'configuration') this.configuration = decodeConfiguration(entry.payload);
    if (events.some(({ kind }) => kind === 'session-opened'))
      for (const { session, label } of table.views.sessions()) this.#labels.set(session, label);
    for (const event of events) {
      const label = 'session' in event ? this.#labels.get(event.session) : undefined;
      this.events.push({ ...this.position, event, label });
    }
    for (const listener of [...this.#listeners]) listener();
  }
}
