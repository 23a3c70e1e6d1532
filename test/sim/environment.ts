import type { Entry, Input, MemberId, Message, ProposalAnswer, ReadAnswer, Term } from '../../raft/index.ts';
import type { VirtualTime } from '../../src/testing/virtual-time.ts';
import type { AnswerChecker } from './answer-checker.ts';
import type { CoreConditions } from './core-conditions.ts';
import type { Disk, Table } from './disk.ts';
import type { InvariantChecker } from './invariant-checker.ts';
import type { Mutant } from './mutant.ts';
import type { Trace } from './trace.ts';

/** A snapshot that is sent from one member to another as one message. */
export interface SnapshotMessage {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: Term;
  readonly table: Table;
}

/** The services that the simulation provides to a process. */
export interface Environment {
  readonly time: VirtualTime;
  readonly conditions: CoreConditions;
  readonly checker: InvariantChecker;
  readonly answers: AnswerChecker;
  readonly trace: Trace;
  readonly mutant: Mutant;
  readonly send: (message: Message) => void;
  readonly sendSnapshot: (shipment: SnapshotMessage) => void;
  readonly answered: (member: MemberId, answer: ProposalAnswer) => void;
  readonly read: (member: MemberId, answer: ReadAnswer) => void;
  readonly applied: (member: MemberId, entry: Entry) => void;
  /** The process ended. Requests that it has not answered are lost. */
  readonly died: (member: MemberId) => void;
}

/** The services that the parts of one process run share. */
export interface ProcessContext {
  readonly id: MemberId;
  readonly disk: Disk;
  readonly simulation: Environment;
  /** Runs `task` in a turn of the process after `ms`, unless the process ends before that. */
  later(ms: number, task: () => void): void;
  /** Passes an input to the core in this turn or the next one. */
  hear(input: Input): void;
  send(message: Message): void;
  /** Called between two effects. Returns false if the process crashes here. */
  survives(): boolean;
}
