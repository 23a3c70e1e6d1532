import { createHash } from 'node:crypto';
import {
  type CoreStatus,
  type Effects,
  type Entry,
  type HardState,
  type Input,
  nodeIdOf,
  type Restored,
  type SnapshotHead,
  type Term,
} from '../../../raft/index.ts';
import type { TableEvent } from '../../commands/index.ts';
import type { Table } from '../../table/index.ts';
import type { Observer } from '../observer.ts';
import { digestOf } from './row-codec.ts';

/** Where a trace is written. Its methods must not throw: an exception of an observer stops the node. */
export interface TraceSink {
  /** `lines`: one or more complete lines. */
  append(lines: string): void;
  close(): void;
}

/**
 * Every how many entries the trace has a digest of the table. It reads the whole table. All nodes need the same value.
 */
const stateEveryDefault = 64;

/** Hex digits of an entry's hash. With 128 bits, two different entries do not collide by chance. */
const hashDigits = 32;

/**
 * Writes what a node does as JSON lines: the entries it applied, the votes it made durable, and the terms it led. The
 * traces of all nodes of a cluster together show whether they ever disagreed.
 */
export class ApplyTrace implements Observer {
  readonly #sink: TraceSink;
  readonly #stateEvery: number;
  #node = '';
  #run = 0;
  #lines = '';
  #ledTerm: Term = 0;
  /** Votes that are not durable yet, with the number of their write. */
  #ballots: { readonly write: number; readonly hardState: HardState }[] = [];

  /** A digest of the table is written at each index that is a multiple of `stateEvery`. */
  constructor(sink: TraceSink, stateEvery: number = stateEveryDefault) {
    this.#sink = sink;
    this.#stateEvery = stateEvery;
  }

  began({ self }: CoreStatus, { hardState }: Restored, run: number): void {
    this.#node = nodeIdOf(self);
    this.#run = run;
    // The former process may have crashed after it had voted, but before it wrote that to the trace.
    this.#voted(hardState);
    this.#flush();
  }

  stepped(input: Input, core: { readonly status: CoreStatus }): void {
    if (input.kind === 'durable') this.#durable(input.write);
    // Only these inputs can make this node a leader. It may lose the leadership again before it produces any effect.
    const isElecting = input.kind === 'durable' || (input.kind === 'message' && input.message.kind === 'vote-reply');
    if (isElecting) this.#saw(core.status);
    this.#flush();
  }

  asked({ persist }: Effects): void {
    if (persist === undefined) return;
    const { hardState } = persist.write;
    if (hardState?.votedFor !== undefined) this.#ballots.push({ write: persist.id, hardState });
  }

  applied(entry: Entry, _events: readonly TableEvent[], table: Table): void {
    const { index, term } = entry;
    const state = index % this.#stateEvery === 0 ? digestOf(table) : undefined;
    this.#add({ ev: 'apply', node: this.#node, run: this.#run, index, term, hash: hashOf(entry), state });
  }

  installed({ position }: SnapshotHead): void {
    this.#add({ ev: 'snapshot', node: this.#node, run: this.#run, index: position.index });
  }

  /** Writes the remaining lines. Later ones are dropped. */
  close(): void {
    this.#flush();
    this.#sink.close();
  }

  /**
   * Writes votes once they are durable. Before that, a crash could make the node forget its vote and give another one.
   */
  #durable(write: number): void {
    const durable = this.#ballots.filter((ballot) => ballot.write <= write);
    this.#ballots = this.#ballots.slice(durable.length);
    for (const { hardState } of durable) this.#voted(hardState);
  }

  #voted({ term, votedFor }: HardState): void {
    if (votedFor !== undefined) this.#add({ ev: 'vote', node: this.#node, term, for: nodeIdOf(votedFor) });
  }

  #saw({ role, term }: CoreStatus): void {
    if (role !== 'leader' || term === this.#ledTerm) return;
    this.#ledTerm = term;
    this.#add({ ev: 'leader', node: this.#node, term });
  }

  #add(line: object): void {
    this.#lines += `${JSON.stringify(line)}\n`;
  }

  /** Writes all lines of one input with a single call. */
  #flush(): void {
    if (this.#lines === '') return;
    const lines = this.#lines;
    this.#lines = '';
    this.#sink.append(lines);
  }
}

const hashOf = ({ kind, payload }: Entry): string =>
  createHash('sha256').update(`${kind}\n`).update(payload).digest('hex').slice(0, hashDigits);
