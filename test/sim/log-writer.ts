import type { Persist } from '../../raft/index.ts';
import type { Table } from './disk.ts';
import type { ProcessContext } from './environment.ts';
import { Violation } from './violation.ts';

/**
 * Writes the log of one process run to its disk. Writes that are requested while another is in progress are combined.
 */
export class LogWriter {
  readonly #context: ProcessContext;
  readonly #installed: (table: Table) => void;
  #waiting: Persist[] = [];
  /** Ids of the writes that the disk has not acknowledged yet. */
  #underway: number[] = [];
  /** The highest term on the disk. The process may not have heard of that write yet. */
  #durableTerm = 0;
  #isStalled = false;
  #received: Table | undefined;
  #isInstalling = false;

  constructor(context: ProcessContext, installed: (table: Table) => void) {
    this.#context = context;
    this.#installed = installed;
  }

  /** Keeps a received snapshot for its installation. Like a real node, it returns false while it keeps another one. */
  receive(table: Table): boolean {
    if (this.#received !== undefined) return false;
    this.#received = table;
    return true;
  }

  /** The core has decided about the received snapshot. It is dropped unless it is being installed. */
  decided(): void {
    if (!this.#isInstalling) this.#received = undefined;
  }

  write(persist: Persist): void {
    if (persist.write.install !== undefined) this.#isInstalling = true;
    this.#waiting.push(persist);
    this.#submit();
  }

  #submit(): void {
    const { groupCommit } = this.#context.simulation.conditions.disk;
    if (this.#waiting.length === 0 || (groupCommit && this.#underway.length > 0)) return;
    const batch = this.#waiting;
    this.#waiting = [];
    const table = this.#tableFor(batch);
    this.#underway.push(...batch.map(({ id }) => id));
    this.#watchForStall();
    this.#context.disk.write(batch, table, () => {
      const termBefore = this.#durableTerm;
      for (const { write } of batch) this.#durableTerm = write.hardState?.term ?? this.#durableTerm;
      this.#context.later(0, () => this.#durable(batch, table, termBefore));
    });
  }

  #tableFor(batch: readonly Persist[]): Table | undefined {
    const install = batch.find(({ write }) => write.install !== undefined)?.write.install;
    if (install === undefined) return undefined;
    const { index } = install.snapshot.position;
    if (this.#received?.head.position.index === index) return this.#received;
    throw new Violation('I22', `${this.#context.id} installs a snapshot at ${index} that it has not received`);
  }

  #durable(batch: readonly Persist[], table: Table | undefined, termBefore: number): void {
    this.#underway.splice(0, batch.length);
    // Entries are not acknowledged if a new term may have replaced them: in this write, as in a real node, or in a later one.
    const term = this.#durableTerm > termBefore ? this.#durableTerm : 0;
    for (const { id, thenSend } of batch) {
      for (const message of thenSend) {
        if (message.term < term) continue;
        this.#context.send(message);
        if (!this.#context.survives()) return;
      }
      this.#context.hear({ kind: 'durable', write: id });
    }
    if (this.#isStalled) this.#context.hear({ kind: 'disk-stalled', stalled: false });
    this.#isStalled = false;
    // Without group commit, another write may be under way already, and is the oldest now.
    if (this.#underway.length > 0) this.#watchForStall();
    if (table !== undefined) {
      this.#isInstalling = false;
      this.#received = undefined;
      this.#installed(table);
    }
    this.#submit();
  }

  #watchForStall(): void {
    const oldest = this.#underway[0];
    this.#context.later(this.#context.simulation.conditions.electionTimeout, () => {
      if (this.#underway[0] !== oldest || this.#isStalled) return;
      this.#isStalled = true;
      this.#context.hear({ kind: 'disk-stalled', stalled: true });
    });
  }
}
