import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { TestName } from './runner/messages.ts';

/** The test that killed each mutant the last time. Trying it first saves most of the time of a repeated run. */
export class LastKillers {
  readonly #file: string;
  readonly #killers: Record<string, TestName>;

  constructor(root: string) {
    this.#file = join(root, 'node_modules/.cache/holdfast-mutants.json');
    this.#killers = existsSync(this.#file) ? JSON.parse(readFileSync(this.#file, 'utf8')) : {};
  }

  get(id: string): TestName | undefined {
    return this.#killers[id];
  }

  set(id: string, { path, name }: TestName): void {
    this.#killers[id] = { path, name };
    mkdirSync(dirname(this.#file), { recursive: true });
    writeFileSync(this.#file, JSON.stringify(this.#killers));
  }
}
