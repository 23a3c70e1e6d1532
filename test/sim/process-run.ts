import { Core, type CoreStatus, type Effects, type Input, type MemberId, type Message } from '../../raft/index.ts';
import { Applier } from './applier.ts';
import { CoreObserver } from './core-observer.ts';
import { chainOf } from './digest.ts';
import type { Disk } from './disk.ts';
import type { Environment, ProcessContext, SnapshotMessage } from './environment.ts';
import { LogWriter } from './log-writer.ts';
import type { Machine } from './machine.ts';
import { Violation } from './violation.ts';

const mailboxMax = 2_000;
const takesMax = 100;

export interface ProcessRunOptions {
  readonly id: MemberId;
  readonly disk: Disk;
  readonly simulation: Environment;
  readonly seed: number;
  /** Schedules the next turn. */
  readonly wake: () => void;
  readonly survives: () => boolean;
}

/** One run of a process, from its start to its end: a core and its driver, with all data that is not on the disk. */
export class ProcessRun implements ProcessContext {
  readonly id: MemberId;
  readonly disk: Disk;
  readonly simulation: Environment;
  readonly #wake: () => void;
  readonly #survives: () => boolean;
  readonly #core: Core;
  readonly #observer: CoreObserver;
  readonly #applier: Applier;
  readonly #writer: LogWriter;
  #status: CoreStatus;
  #mailbox: Input[] = [];
  #tasks: (() => void)[] = [];
  #tickIsDue = true;
  #isOver = false;

  constructor({ id, disk, simulation, seed, wake, survives }: ProcessRunOptions) {
    this.id = id;
    this.disk = disk;
    this.simulation = simulation;
    this.#wake = wake;
    this.#survives = survives;
    const { electionTimeout, heartbeatInterval, limits } = simulation.conditions;
    const found = disk.restored;
    const restored = simulation.mutant.restored?.(found) ?? found;
    const times = { electionTimeout, heartbeatInterval, stallTolerance: 29 * electionTimeout };
    this.#core = new Core({ self: id, chainOf, seed, limits, ...times }, restored);
    this.#status = this.#core.status;
    this.#observer = new CoreObserver(simulation.checker, { disk: disk.log, status: this.#status, restored: found });
    this.#applier = new Applier(this);
    this.#writer = new LogWriter(this, (table) => {
      this.#observer.installed(table.head.position.index);
      this.#applier.install(table);
    });
  }

  /** The status after the last turn. */
  get status(): CoreStatus {
    return this.#status;
  }

  get machine(): Machine {
    return this.#applier.machine;
  }

  /** Whether there is anything to do in the next turn. */
  get hasWork(): boolean {
    return this.#tickIsDue || this.#mailbox.length > 0 || this.#tasks.length > 0;
  }

  end(): void {
    this.#isOver = true;
  }

  tick(): void {
    this.#tickIsDue = true;
    this.#wake();
  }

  hear(input: Input): boolean {
    if (this.#mailbox.length >= mailboxMax) return false;
    this.#mailbox.push(input);
    this.#wake();
    return true;
  }

  /** Receives a snapshot. Returns false if it cannot be accepted now. */
  receive({ from, term, table }: SnapshotMessage): boolean {
    return this.#writer.receive(table) && this.hear({ kind: 'snapshot-received', from, term, head: table.head });
  }

  later(ms: number, task: () => void): void {
    this.simulation.time.at(ms, () => {
      if (this.#isOver) return;
      this.#tasks.push(task);
      this.#wake();
    });
  }

  send(message: Message): void {
    this.#observer.sending(message);
    this.simulation.answers.sending(message);
    this.simulation.send(message);
  }

  survives(): boolean {
    return !this.#isOver && this.#survives();
  }

  /** One turn of the event loop: processes all inputs, then the tick, and then the effects that the core requests. */
  turn(now: number): void {
    const tasks = this.#tasks;
    this.#tasks = [];
    for (const task of tasks) {
      task();
      if (this.#isOver) return;
    }
    this.#step(now);
    for (let takes = 0; ; takes += 1) {
      if (takes > takesMax) throw new Violation('L0', `${this.id} asks for effects without end`);
      const effects = this.#core.take();
      this.#status = this.#core.status;
      this.#observer.effectsTaken(this.#status, effects?.persist?.write);
      if (effects === undefined) break;
      this.#carryOut(this.simulation.mutant.effects?.(effects, this.#core) ?? effects);
      if (this.#isOver) return;
    }
    this.#writer.decided();
    this.#applier.saveIfDue();
    const { trace } = this.simulation;
    for (const part of [this.#status.term, this.#status.lastIndex, this.#status.commitIndex]) trace.fold(part);
  }

  #step(now: number): void {
    const inputs = this.#mailbox;
    this.#mailbox = [];
    for (const input of inputs) {
      const delivered = this.simulation.mutant.input?.(input, this.#core) ?? input;
      const detail = delivered.kind === 'message' ? delivered.message : delivered;
      this.simulation.trace.note({ time: this.simulation.time.now, who: this.id, what: detail.kind, detail });
      const termBeforeVote = detail.kind === 'vote' ? this.#core.status.term : undefined;
      if (delivered.kind === 'message') this.simulation.answers.receiving(delivered.message, this.#core);
      this.#core.step(delivered, now);
      const { status } = this.#core;
      this.#observer.stepped(status);
      this.simulation.answers.stepped(status);
      if (status.role === 'candidate' && status.term - 1 === termBeforeVote)
        this.simulation.checker.count('campaigns after a split vote');
    }
    if (this.#tickIsDue) this.#core.step({ kind: 'tick' }, now);
    this.#tickIsDue = false;
  }

  /** Carries out the effects in the order of a real node. The process may crash between any two. */
  #carryOut(effects: Effects): void {
    if (effects.persist !== undefined) {
      this.#writer.write(effects.persist);
      if (!this.survives()) return;
    }
    for (const message of effects.send) {
      this.send(message);
      if (!this.survives()) return;
    }
    this.#observer.applying(effects.apply);
    this.#applier.apply(effects.apply);
    if (!this.survives()) return;
    for (const answer of effects.proposals) this.simulation.answered(this.id, answer);
    for (const answer of effects.reads) this.simulation.read(this.id, answer);
    for (const to of effects.snapshots) {
      this.simulation.sendSnapshot({ from: this.id, to, term: this.#status.term, table: this.disk.table });
    }
  }
}
