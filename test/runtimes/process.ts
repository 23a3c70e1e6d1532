import { onTestFinished } from 'vitest';
import { type Ending, Subprocess } from '../support/subprocess.ts';
import { project } from './install.ts';
import { offline, poisonedMemory, type Runtime } from './runtimes.ts';

/** A run of `project/process.mjs`. It is killed at the end of the test. */
export class Process {
  readonly #subprocess: Subprocess;

  constructor(runtime: Runtime, method: 'open' | 'connect', options: object) {
    const args = [...runtime.flags, 'process.mjs', method, JSON.stringify(options)];
    const env = { ...process.env, ...offline, ...poisonedMemory };
    this.#subprocess = new Subprocess(args, { program: runtime.program, cwd: project, env });
    onTestFinished(() => this.kill());
  }

  async ask(command: string): Promise<unknown> {
    this.#subprocess.write(`${command}\n`);
    const line = await this.#subprocess.nextLine().catch((error: unknown) => {
      throw new Error(`no answer to "${command}": ${error}`);
    });
    return JSON.parse(line);
  }

  /** How it has ended. Undefined while it runs. */
  get end(): string | undefined {
    const { ending, stderr } = this.#subprocess;
    return ending === undefined ? undefined : `${ending}: ${stderr}`;
  }

  async kill(): Promise<void> {
    await this.#subprocess.kill();
  }

  /** Lets it close Holdfast, and waits until it exits by itself. */
  async close(): Promise<{ readonly code: Ending; readonly stderr: string }> {
    this.#subprocess.child.stdin?.end();
    return { code: await this.#subprocess.end(), stderr: this.#subprocess.stderr };
  }
}
