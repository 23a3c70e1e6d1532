import {
  type CoreStatus,
  durableNotice,
  type Effects,
  type Entry,
  type HardState,
  type Input,
  type LogIndex,
  type LogWrite,
  type MemberId,
  type Message,
  type Restored,
  type SnapshotHead,
} from '../../../raft/index.ts';
import type { TableEvent } from '../../../src/commands/index.ts';
import type { Observer } from '../../../src/node/index.ts';
import type { LossReader } from '../../../src/node/observer.ts';
import type { Table } from '../../../src/table/index.ts';
import { chainOf } from '../../../storage/index.ts';
import { CoreObserver } from '../core-observer.ts';
import type { InvariantChecker } from '../invariant-checker.ts';
import { LogImage } from '../log-image.ts';
import type { ExecutedLosses, LossMemoryChecker } from './loss-memory-checker.ts';
import type { MemberChecker } from './member-checker.ts';
import type { TableChecker } from './table-checker.ts';

const noBallot: HardState = { term: 0, votedFor: undefined };

/** Whether the input can make a member the first that commits an entry. */
function mayCommitFirst(input: Input): boolean {
  if (input.kind !== 'message') return input.kind === 'durable';
  const { message } = input;
  return message.kind === 'append-reply' || (message.kind === 'append' && message.request === durableNotice);
}

export interface NodeObserverCallbacks {
  readonly members: MemberChecker;
  readonly losses: LossMemoryChecker;
  /** Whether the disk of the member was replaced by an older copy. */
  isOldCopy(member: MemberId): boolean;
  /** The core has asked for these effects. Throws if a rule is violated. */
  asked(effects: Effects, status: CoreStatus): void;
  applied(index: LogIndex, table: Table): void;
  /** A rule was violated inside a turn of the node. The error also stops the node. */
  violated(error: unknown): void;
}

/** Observes one process of a node, and passes its events to the checkers. */
export class NodeObserver implements Observer {
  /** What the node has applied since it last began to save its table. */
  unsaved = { entries: 0, answers: 0 };
  readonly #checker: InvariantChecker;
  readonly #tables: TableChecker;
  readonly #callbacks: NodeObserverCallbacks;
  readonly #losses: ExecutedLosses = { losses: [], index: 0 };
  #coreObserver: CoreObserver | undefined;
  #durable: LogImage | undefined;
  #self = '';
  #appliedIndex: LogIndex = 0;

  constructor(checker: InvariantChecker, tables: TableChecker, callbacks: NodeObserverCallbacks) {
    this.#checker = checker;
    this.#tables = tables;
    this.#callbacks = callbacks;
  }

  began(status: CoreStatus, restored: Restored): void {
    this.#durable = new LogImage(restored, chainOf);
    this.#self = status.self;
    this.#callbacks.members.began(status);
    this.#appliedIndex = restored.checkpoint.position.index;
    // Data that the original disk acknowledged still counts. An old copy does not count, because it must not vote.
    if (!this.#callbacks.isOldCopy(status.self)) this.#checker.trackLog(status.self, this.#durable);
    this.#coreObserver = new CoreObserver(this.#checker, { disk: this.#durable, status, restored, chainOf });
  }

  stepped(input: Input, core: { readonly status: CoreStatus }): void {
    if (mayCommitFirst(input)) this.#check(() => this.#coreObserver?.stepped(core.status));
  }

  asked(effects: Effects, status: CoreStatus): void {
    this.#check(() => {
      this.#coreObserver?.effectsTaken(status, effects.persist?.write);
      this.#coreObserver?.applying(effects.apply);
      this.#callbacks.members.asked(effects, status);
      this.#callbacks.asked(effects, status);
    });
  }

  applied(entry: Entry, events: readonly TableEvent[], table: Table, losses: LossReader): void {
    this.#appliedIndex = entry.index;
    this.unsaved.entries += 1;
    for (const { kind } of events) if (kind === 'answered') this.unsaved.answers += 1;
    this.#check(() => {
      this.#tables.applied(this.#self, entry, events, table);
      this.#callbacks.applied(entry.index, table);
      this.#callbacks.members.applied(entry, table.memberSettings);
      this.#callbacks.losses.applied(this.#losses, entry, events, losses);
    });
  }

  installed(head: SnapshotHead, table: Table): void {
    this.#appliedIndex = head.position.index;
    this.#check(() => {
      this.#checker.count('snapshots');
      this.#coreObserver?.installed(head.position.index);
      this.#tables.compare(this.#self, head.position.index, table);
    });
  }

  sends(message: Message): void {
    this.#check(() => this.#coreObserver?.sending(message));
  }

  wrote(write: LogWrite): void {
    this.#check(() => this.#durable?.write(write, false));
  }

  /** The last entry in the table. The status of the core shows it only later in the turn. */
  get appliedIndex(): LogIndex {
    return this.#appliedIndex;
  }

  /** The end of the log, including entries that are not durable yet. */
  get lastIndex(): LogIndex {
    return this.#coreObserver?.log.last.index ?? 0;
  }

  get ballot(): HardState {
    return this.#durable?.hardState ?? noBallot;
  }

  #check(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#callbacks.violated(error);
      throw error;
    }
  }
}
