import { type ChildProcess, fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { nowMs } from '../clock.ts';
import { adopt, killed } from './children.ts';

/** How long a process may take for an answer beyond what the command itself takes. */
const timeoutMs = 60_000;

/** What comes back: first `ready`, then one reply for each message. */
export type Reply =
  | { readonly kind: 'ready'; readonly atMs: number }
  | { readonly kind: 'answer'; readonly id: number; readonly answer: unknown }
  | { readonly kind: 'failed'; readonly id: number; readonly text: string };

type Waiter = (reply: Reply) => void;

/** A child process that answers commands. `Commands` and `Answers` give the types of both for each kind. */
export class CommandProcess<
  Commands extends Record<keyof Commands, object>,
  Answers extends Record<keyof Commands, unknown>,
> {
  readonly name: string;
  protected readonly child: ChildProcess;
  readonly #asked: Map<number, Waiter> = new Map();
  readonly #ready: Promise<number>;
  #lastId = 0;

  /** `settings` become the argument of `program`, as JSON. */
  constructor(name: string, program: URL, settings: object) {
    this.name = name;
    this.child = fork(fileURLToPath(program), [JSON.stringify(settings)], {
      execArgv: ['--expose-gc'],
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    });
    adopt(this.child);
    // A process that dies while it is written to: its exit tells.
    this.child.on('error', () => undefined);
    this.#ready = new Promise((resolve, reject) => {
      this.child.on('message', (reply: Reply) => {
        if (reply.kind === 'ready') resolve(reply.atMs);
        else this.#hear(reply);
      });
      this.child.once('exit', (code, signal) => {
        reject(new Error(`${name} ended before it was ready (${code ?? signal})`));
        this.#failPending(`${name} ended (${code ?? signal})`);
      });
    });
    // Prevents an unhandled rejection if the process is killed before it is ready.
    this.#ready.catch(() => undefined);
  }

  get pid(): number {
    return this.child.pid ?? 0;
  }

  get isAlive(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** When it had opened its service. */
  ready(): Promise<number> {
    return this.#ready;
  }

  /** Rejects when the process ends, fails, or does not answer. `waitMs` is for a command that waits for others. */
  async ask<K extends keyof Commands & string>(kind: K, command: Commands[K], waitMs = 0): Promise<Answers[K]> {
    const id = ++this.#lastId;
    const lastMs = 'untilMs' in command ? Math.max(0, Number(command.untilMs) - nowMs()) : waitMs;
    return await new Promise<Answers[K]>((resolve, reject) => {
      const late = setTimeout(() => settle({ kind: 'failed', id, text: `no answer to ${kind}` }), lastMs + timeoutMs);
      const settle = (reply: Reply): void => {
        clearTimeout(late);
        this.#asked.delete(id);
        // Messages carry no types: a reply to a command has the form of that command's answer.
        if (reply.kind === 'answer') resolve(reply.answer as Answers[K]);
        else reject(new Error(`${this.name}: ${reply.kind === 'failed' ? reply.text : reply.kind}`));
      };
      this.#asked.set(id, settle);
      if (this.isAlive && this.child.connected) this.child.send({ id, kind, command }, () => undefined);
      else settle({ kind: 'failed', id, text: `${this.name} is gone` });
    });
  }

  kill(): Promise<void> {
    return killed(this.child);
  }

  #hear(reply: Exclude<Reply, { kind: 'ready' }>): void {
    this.#asked.get(reply.id)?.(reply);
  }

  #failPending(text: string): void {
    for (const [id, waiter] of [...this.#asked]) waiter({ kind: 'failed', id, text });
  }
}
