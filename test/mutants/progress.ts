import { appendFileSync, copyFileSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** What a run has done, in a folder, so that the next one can go on from there. It is valid for one state of the sources. */
export class Progress {
  /** A copy of the record of killers, which takes the corrections of these runs. */
  readonly recordFile: string;
  readonly #deadFile: string;
  readonly #dead: ReadonlySet<string>;

  constructor(folder: string, committedRecord: string) {
    mkdirSync(folder, { recursive: true });
    this.recordFile = join(folder, 'killers.jsonl');
    if (!existsSync(this.recordFile)) copyFileSync(committedRecord, this.recordFile);
    this.#deadFile = join(folder, 'dead');
    this.#dead = new Set(existsSync(this.#deadFile) ? readFileSync(this.#deadFile, 'utf8').split('\n') : []);
  }

  /** Whether an earlier run has killed it. */
  isDead(id: string): boolean {
    return this.#dead.has(id);
  }

  addDead(id: string): void {
    appendFileSync(this.#deadFile, `${id}\n`);
  }
}
