import { type ChildProcess, spawn } from 'node:child_process';
import { constants } from 'node:os';
import { createInterface } from 'node:readline';
import { Duplex } from 'node:stream';
import { jobVariable } from '../watchdog/job-processes.ts';
import type { Exit, GroupCommand } from '../watchdog/process-group.ts';
import { terminalProgram } from '../watchdog/terminal-program.ts';
import type { TerminalUse } from './terminal.ts';

export interface TerminalJobListener {
  /** The command is ready as the leader of the process group `pid`. It does not run before `startCommand`. */
  waits(pid: number): void;
  /** The command could not be started. `code` is the system's error code, such as ENOENT. */
  failed(code: string, text: string): void;
  /** The leader has ended. Other processes of its group may still run. */
  exited(exit: Exit): void;
  /** Perl is not installed, so the terminal cannot be passed on. Nothing was started. */
  unavailable(): void;
}

const controlPipe = 3;

/**
 * Runs a command in a process group of its own that shares the terminal. The command is stopped and continued together
 * with this process (job control).
 */
export class TerminalJob {
  /** Resolves when the terminal has been returned. */
  readonly over: Promise<void>;
  readonly #child: ChildProcess;
  readonly #control: Duplex;
  readonly #command: string;
  readonly #listener: TerminalJobListener;
  #phase: 'starting' | 'waiting' | 'ended' = 'starting';

  constructor(use: TerminalUse, run: GroupCommand, listener: TerminalJobListener) {
    this.#command = run.command;
    this.#listener = listener;
    this.#child = spawn('perl', ['-e', terminalProgram, '--', use, ...wordsOf(run)], {
      stdio: ['inherit', 'inherit', 'inherit', 'pipe'],
      env: environmentOf(run),
    });
    const control = this.#child.stdio[controlPipe];
    if (!(control instanceof Duplex)) throw new Error('there is no pipe to the command');
    this.#control = control;
    control.on('error', () => control.destroy());
    createInterface({ input: control }).on('line', (line) => this.#take(line));
    this.over = new Promise((resolve) => {
      this.#child.once('error', () => resolve());
      this.#child.once('close', () => resolve());
    });
    void this.over.then(() => this.#conclude());
  }

  /** Lets the waiting command run. */
  startCommand(): void {
    if (this.#control.writable) this.#control.write('!');
  }

  /** Ends the connection to the command. A command that is still waiting is never started. */
  close(): void {
    this.#control.destroy();
  }

  #take(line: string): void {
    const [kind, first = '', second] = line.split(' ');
    if (kind === 'group') {
      this.#phase = 'waiting';
      this.#listener.waits(Number(first));
      return;
    }
    // A failed start is followed by an exit report, which is ignored.
    if (this.#phase === 'ended') return;
    this.#phase = 'ended';
    if (kind === 'failed') {
      const code = nameIn(constants.errno, Number(first)) ?? 'EUNKNOWN';
      this.#listener.failed(code, `spawn ${this.#command} ${code}`);
      return;
    }
    const signal = nameIn(constants.signals, Number(second));
    this.#listener.exited(signal === undefined ? { code: Number(first), signal } : { code: undefined, signal });
  }

  #conclude(): void {
    if (this.#phase === 'starting') this.#listener.unavailable();
    // The perl process that waited for the command was killed. The watchdog ends the remaining processes.
    if (this.#phase === 'waiting') this.#listener.exited({ code: undefined, signal: 'SIGKILL' });
    this.#phase = 'ended';
  }
}

/**
 * Variables that Perl would interpret itself, such as PERL5OPT, and the mark of the command's processes. Perl must not have
 * them. They are passed as arguments and set for the command.
 */
const perlsOwn = (name: string): boolean => name.startsWith('PERL') || name === jobVariable;

function wordsOf({ command, args, environment }: GroupCommand): readonly string[] {
  const variables = Object.entries(environment).flatMap(([name, value]) =>
    perlsOwn(name) && value !== undefined ? [`${name}=${value}`] : [],
  );
  return [String(variables.length), ...variables, command, ...args];
}

/** The environment for Perl. `PERL_BADLANG` suppresses warnings about missing locales. */
const environmentOf = ({ environment }: GroupCommand): NodeJS.ProcessEnv => ({
  ...Object.fromEntries(Object.entries(environment).filter(([name]) => !perlsOwn(name))),
  PERL_BADLANG: '0',
});

const nameIn = <Name extends string>(numbers: Readonly<Record<Name, number>>, wanted: number): Name | undefined => {
  for (const name in numbers) if (numbers[name] === wanted) return name;
  return undefined;
};
