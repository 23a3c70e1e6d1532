import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { temporaryDirectory } from '../support/directory.ts';
import { bareEnvironment } from '../support/environment.ts';
import { until } from '../support/waiting.ts';

const cli = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url));

/** A shell to which a person types, in a folder of its own. */
export class Shell implements AsyncDisposable {
  readonly #directory = temporaryDirectory();
  readonly folder: string = this.#directory.path;
  readonly #child;
  #output = '';
  #typed = 0;

  constructor() {
    const program = join(this.folder, 'holdfast');
    writeFileSync(program, `#!/bin/sh\nexec ${process.execPath} ${cli} "$@"\n`);
    chmodSync(program, 0o755);
    const env = { ...bareEnvironment(), PATH: `${this.folder}:${process.env['PATH']}`, HOLDFAST_HEALTH_LISTEN: 'off' };
    this.#child = spawn('bash', ['--norc'], { cwd: this.folder, env, stdio: ['pipe', 'pipe', 'pipe'] });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream.on('data', (bytes) => {
        this.#output += String(bytes);
      });
    }
  }

  /** Runs the lines as they are. Returns their output, and the exit code of the last one. */
  async type(lines: string): Promise<{ readonly output: string; readonly code: number }> {
    this.#typed += 1;
    const end = new RegExp(`typed ${this.#typed}: (\\d+)\\n`);
    this.#output = '';
    this.#child.stdin.write(`${lines}\necho "typed ${this.#typed}: $?"\n`);
    const code = await until(`the end of ${lines}`, () => end.exec(this.#output)?.[1], 120_000);
    return { output: this.#output, code: Number(code) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#child, 'close');
    this.#child.stdin.end('kill -9 $(jobs -p); wait\n');
    await ended;
    this.#directory.remove();
  }
}
