import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';
import { project } from './install.ts';
import { offline, poisonedMemory, programOf, type Runtime } from './runtimes.ts';

/** A run of `project/process.mjs`. It is killed at the end of the test. */
export class Process {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  readonly #ended: Promise<number | null>;
  #stderr = '';

  constructor(runtime: Runtime, method: 'open' | 'connect', options: object) {
    const args = [...runtime.flags, 'process.mjs', method, JSON.stringify(options)];
    const env = { ...process.env, ...offline, ...poisonedMemory };
    this.#child = spawn(programOf(runtime), args, { cwd: project, env });
    const note = (problem: unknown): void => {
      this.#stderr += String(problem);
    };
    this.#child.on('error', note);
    this.#child.stdin.on('error', note);
    this.#child.stderr.on('data', note);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    this.#ended = new Promise((resolve) => this.#child.once('close', resolve));
    onTestFinished(() => this.kill());
  }

  async ask(command: string): Promise<unknown> {
    this.#child.stdin.write(`${command}\n`);
    const { done, value } = await this.#lines.next();
    if (done) throw new Error(`the process ended with ${await this.#ended} during "${command}": ${this.#stderr}`);
    return JSON.parse(value);
  }

  /** How it has ended. Undefined while it runs. */
  get end(): string | undefined {
    const cause = this.#child.exitCode ?? this.#child.signalCode;
    return cause === null ? undefined : `${cause}: ${this.#stderr}`;
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#ended;
  }

  /** Lets it close Holdfast, and waits until it exits by itself. */
  async close(): Promise<{ readonly code: number | null; readonly stderr: string }> {
    this.#child.stdin.end();
    return { code: await this.#ended, stderr: this.#stderr };
  }
}
