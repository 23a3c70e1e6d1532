import type { Core, ReadAnswer } from '../../../raft/index.ts';

/** If `ok`, a read is linearizable once this node has applied the entries up to `index`. */
export type ReadOutcome = { readonly ok: true; readonly index: number } | { readonly ok: false };

/** Linearizable reads: asks the core whether this node's table is current. Each request is answered once. */
export class ReadBarriers {
  readonly #core: Core;
  readonly #asked = new Map<number, (outcome: ReadOutcome) => void>();
  /** Confirmed reads that wait until this node has applied enough entries. */
  #waiting: { readonly index: number; readonly run: () => void }[] = [];
  #nextId = 1;
  #applied: number;

  constructor(core: Core, applied: number) {
    this.#core = core;
    this.#applied = applied;
  }

  /**
   * Starts a read. Call it within a turn, before the effects of the core are taken: all reads of a turn share one
   * round.
   */
  ask(now: number, done: (outcome: ReadOutcome) => void): void {
    this.#core.step({ kind: 'read', id: this.#add(done) }, now);
  }

  /** Confirms that this node still leads, and waits until its table has what it has committed. Waits for no disk. */
  confirm(now: number, done: (isLeader: boolean) => void): void {
    const id = this.#add((outcome) => {
      if (outcome.ok) this.whenApplied(outcome.index, () => done(true));
      else done(false);
    });
    this.#core.step({ kind: 'read', id, leadershipOnly: true }, now);
  }

  answered(answer: ReadAnswer): void {
    const done = this.#asked.get(answer.id);
    this.#asked.delete(answer.id);
    done?.(answer.kind === 'confirmed' ? { ok: true, index: answer.index } : { ok: false });
  }

  /** Runs the function once this node has applied the entries up to `index`. */
  whenApplied(index: number, run: () => void): void {
    if (index <= this.#applied) return run();
    this.#waiting.push({ index, run });
  }

  /** This node has applied the entries up to `index`. */
  applied(index: number): void {
    this.#applied = index;
    if (this.#waiting.length === 0) return;
    const due = this.#waiting.filter((read) => read.index <= index);
    this.#waiting = this.#waiting.filter((read) => read.index > index);
    for (const read of due) read.run();
  }

  #add(done: (outcome: ReadOutcome) => void): number {
    const id = this.#nextId;
    this.#nextId += 1;
    this.#asked.set(id, done);
    return id;
  }
}
