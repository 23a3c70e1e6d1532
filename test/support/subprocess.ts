import { type ChildProcess, type Serializable, type SpawnOptions, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';

/** An exit code, or the signal that a process died of. */
export type Ending = number | NodeJS.Signals;

/** Those of `spawn`. Without `stdio`, all three streams are pipes. */
export interface SubprocessOptions extends SpawnOptions {
  /** Default: this Node.js. */
  readonly program?: string;
  /** Gets the lines of standard output, in place of `out`. */
  readonly onLine?: (line: string) => void;
}

const running = new Set<Subprocess>();

/** Sends SIGKILL to each `Subprocess` that still runs. That also happens when this process exits. */
export function killAllSubprocesses(): void {
  for (const subprocess of running) subprocess.signal('SIGKILL');
}
// Before other listeners, which remove the disks and networks that the processes use.
process.prependListener('exit', killAllSubprocesses);

/** A child process, from its start to its end. Disposing of it kills it. */
export class Subprocess implements AsyncDisposable {
  /** For what the methods do not cover, such as listening for messages. */
  readonly child: ChildProcess;
  /** The lines of standard output so far. */
  readonly out: string[] = [];
  /** The lines of standard error so far, and the reason if the program could not be started. */
  readonly errors: string[] = [];
  readonly #closed: Promise<Ending>;
  /** The calls of `nextLine` that wait, each for the line at its index. */
  readonly #readers = new Map<number, (line: string) => void>();
  #linesAsked = 0;

  constructor(args: readonly string[], { program = process.execPath, onLine, ...options }: SubprocessOptions = {}) {
    this.child = spawn(program, args, options);
    running.add(this);
    const { stdin, stdout, stderr } = this.child;
    // A process can end during a write to it. `end` tells of that.
    stdin?.on('error', () => undefined);
    if (stdout) createInterface({ input: stdout }).on('line', onLine ?? ((line) => this.#keep(line)));
    if (stderr) createInterface({ input: stderr }).on('line', (line) => this.errors.push(line));
    this.child.on('error', ({ message }) => this.errors.push(message));
    this.#closed = new Promise((resolve) => {
      this.child.once('close', (code, signal) => {
        running.delete(this);
        resolve(signal ?? code ?? -1);
      });
    });
  }

  get pid(): number {
    const { pid } = this.child;
    // No stand-in such as 0, because a signal to that would hit the whole process group.
    if (pid === undefined) throw new Error(`${this.child.spawnfile} could not be started`);
    return pid;
  }

  /** Undefined while it runs. */
  get ending(): Ending | undefined {
    return this.child.exitCode ?? this.child.signalCode ?? undefined;
  }

  get isRunning(): boolean {
    return this.ending === undefined;
  }

  /** All that it wrote to standard error. */
  get stderr(): string {
    return this.errors.join('\n');
  }

  /** The first line of `out` that no earlier call has asked for. Rejects if the process ends without it. */
  async nextLine(): Promise<string> {
    const at = this.#linesAsked++;
    const arrived = new Promise<string>((resolve) => {
      const line = this.out[at];
      if (line === undefined) this.#readers.set(at, resolve);
      else resolve(line);
    });
    await Promise.race([arrived, this.#closed]);
    const line = this.out[at];
    if (line === undefined)
      throw new Error(`the process ended with ${this.ending} before its next line: ${this.stderr}`);
    return line;
  }

  /** Writes to its standard input. */
  write(text: string): void {
    if (this.child.stdin === null) throw new Error('the standard input of this process is no pipe');
    this.child.stdin.write(text);
  }

  /** Needs `ipc` in `stdio`. A process that has ended misses the message. */
  send(message: Serializable): void {
    this.child.send(message, () => undefined);
  }

  /** Does not wait for anything. Has no effect after its end. */
  signal(signal: NodeJS.Signals): void {
    if (this.child.pid !== undefined) this.child.kill(signal);
  }

  /** Waits until it has ended and all its output has been read. Its own children can keep the output open. */
  end(): Promise<Ending> {
    return this.#closed;
  }

  /** Sends the signal, and waits like `end`. */
  kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<Ending> {
    this.signal(signal);
    return this.end();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }

  #keep(line: string): void {
    const at = this.out.push(line) - 1;
    this.#readers.get(at)?.(line);
    this.#readers.delete(at);
  }
}

/** Runs a process without input to its end. The texts are exactly what it wrote. */
export async function runToEnd(
  args: readonly string[],
  options: Omit<SubprocessOptions, 'stdio' | 'onLine'> = {},
): Promise<{ readonly code: Ending; readonly stdout: string; readonly stderr: string }> {
  const subprocess = new Subprocess(args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
  const [stdout, stderr]: [Buffer[], Buffer[]] = [[], []];
  subprocess.child.stdout?.on('data', (bytes: Buffer) => stdout.push(bytes));
  subprocess.child.stderr?.on('data', (bytes: Buffer) => stderr.push(bytes));
  const code = await subprocess.end();
  if (subprocess.child.pid === undefined) throw new Error(subprocess.stderr);
  return { code, stdout: Buffer.concat(stdout).toString(), stderr: Buffer.concat(stderr).toString() };
}
