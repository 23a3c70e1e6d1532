import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { bareEnvironment } from '../support/environment.ts';
import { until } from '../support/waiting.ts';
import { needsLinux } from '../systems.ts';

const cli = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url));

/** Of the shell's prompt: nothing else prints it. */
export const prompt = '@@ ';

export const ctrlC = '\x03';
export const ctrlZ = '\x1a';

/** An interactive shell with job control on a real pseudo-terminal, in which `holdfast` is the built program. */
export class Terminal implements AsyncDisposable {
  readonly #script: ChildProcessWithoutNullStreams;
  #shown = '';
  /** How much of it was looked at. */
  #seen = 0;

  private constructor(environment: NodeJS.ProcessEnv) {
    this.#script = spawn('script', ['-qfc', 'bash --norc --noprofile --noediting -i', '/dev/null'], {
      env: { ...bareEnvironment(), PS1: prompt, NODE: process.execPath, CLI: cli, ...environment },
    });
    this.#script.stdout.setEncoding('utf8').on('data', (text: string) => {
      this.#shown += text;
    });
  }

  static async open(environment: NodeJS.ProcessEnv): Promise<Terminal> {
    needsLinux('the flags of script');
    const terminal = new Terminal(environment);
    await terminal.shows(prompt);
    // No echo: what is typed would be found where output is looked for.
    await terminal.run(`stty -echo; holdfast() { "$NODE" "$CLI" "$@"; }; export -f holdfast`);
    return terminal;
  }

  /** All that was shown since the start. */
  get text(): string {
    return this.#shown;
  }

  /** Types a line, without waiting for anything. */
  line(text: string): void {
    this.key(`${text}\n`);
  }

  key(key: string): void {
    this.#script.stdin.write(key);
  }

  /** Waits until this is shown, after all that was waited for before, and answers what was shown until then. */
  async shows(text: string): Promise<string> {
    const found = await until(`"${text}" on the terminal, after ${JSON.stringify(this.#shown.slice(-500))}`, () => {
      const at = this.#shown.indexOf(text, this.#seen);
      return at !== -1 && { shown: this.#shown.slice(this.#seen, at), end: at + text.length };
    });
    this.#seen = found.end;
    return found.shown;
  }

  /** Runs a line until the shell asks for the next one, and answers what it showed. */
  async run(line: string): Promise<string> {
    this.line(line);
    return await this.shows(prompt);
  }

  /** The shell that owns the terminal has its prompt back. */
  async prompts(): Promise<string> {
    return await this.shows(prompt);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#script, 'exit');
    // Hangs up: the system sends SIGHUP to whatever is left there.
    this.#script.kill('SIGKILL');
    await ended;
  }
}
