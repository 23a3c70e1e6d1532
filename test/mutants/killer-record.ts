import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { TestName } from './runner/messages.ts';

/** The committed record, relative to the root. */
export const recordPath = 'test/mutants/killers.jsonl';

/** The test that kills each mutant. The file has one line for each, sorted by id, so that Git can merge changes. */
export class KillerRecord {
  readonly #file: string;
  readonly #killers = new Map<string, TestName>();

  constructor(file: string) {
    this.#file = file;
    for (const line of readFileSync(file, 'utf8').split(/\r?\n/).filter(Boolean)) {
      const [id, path, name] = JSON.parse(line);
      this.#killers.set(id, { path, name });
    }
  }

  /** By the id of the mutant. */
  get killers(): ReadonlyMap<string, TestName> {
    return this.#killers;
  }

  get(id: string): TestName | undefined {
    return this.#killers.get(id);
  }

  set(id: string, { path, name }: TestName): void {
    this.#killers.set(id, { path, name });
    this.#save();
  }

  delete(id: string): void {
    if (this.#killers.delete(id)) this.#save();
  }

  #save(): void {
    const lines = [...this.#killers].map(([id, { path, name }]) => `${JSON.stringify([id, path, name])}\n`);
    // A run can be interrupted at any time.
    writeFileSync(`${this.#file}.new`, lines.sort().join(''));
    renameSync(`${this.#file}.new`, this.#file);
  }
}
