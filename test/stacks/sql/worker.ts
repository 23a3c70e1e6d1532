import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { freePorts } from '../../support/ports.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { folderOf, project } from './installed.ts';

/** Adds to a balance under its lock. Resolves to `done`, or to the code and the message of the error. */
export type Pay = (id: number, cents: number) => Promise<string>;

/** A fault to plant in a recipe: a text to find, and its replacement. */
export type Fault = readonly [find: RegExp, plant: string];

/** A process with a client of Holdfast, which runs recipes. */
export class Worker implements AsyncDisposable {
  readonly process: Subprocess;
  readonly ready: Promise<unknown>;
  readonly #calls = new Map<number, (outcome: string) => void>();

  constructor(nodeAddress: string) {
    this.process = new Subprocess(['worker.mjs', nodeAddress], {
      cwd: project.path,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    this.ready = this.process.nextLine();
    this.process.child.on('message', ({ call, outcome }: { call: number; outcome: string }) =>
      this.#calls.get(call)?.(outcome),
    );
  }

  /** Each copy of a recipe has connections of its own. */
  copyOf(recipe: string, url: string, fault?: Fault): Pay {
    const folder = mkdtempSync(`${folderOf(recipe)}-`);
    cpSync(folderOf(recipe), folder, { recursive: true });
    if (fault !== undefined) plant(join(folder, 'deposit.js'), fault);
    return async (id, cents) => {
      const call = this.#calls.size;
      const answered = new Promise<string>((resolve) => this.#calls.set(call, resolve));
      this.process.send({ call, file: join(folder, 'pay.js'), url, id, cents });
      const outcome = await Promise.race([answered, this.process.end()]);
      if (!this.process.isRunning) throw new Error(`the worker ended with ${outcome}: ${this.process.stderr}`);
      return answered;
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}

export interface Pause extends AsyncDisposable {
  /** The address of the database for the recipe that is to be paused. */
  readonly url: string;
  readonly begun: Promise<void>;
  end(): void;
  /** Closes the connections, as the death of the worker would without the proxy. */
  cut(): void;
}

/**
 * Stops a worker with SIGSTOP when it first sends a statement that matches `before`. A proxy holds that statement back
 * until the worker goes on, so the recipe needs no hook.
 */
export async function pauseOf(
  { process }: { readonly process: Pick<Subprocess, 'signal'> },
  url: string,
  before: RegExp,
): Promise<Pause> {
  const target = new URL(url);
  const sockets: Socket[] = [];
  let resume: (() => void) | undefined;
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ host: '127.0.0.1', port: Number(target.port), noDelay: true });
    sockets.push(near, far);
    far.on('error', () => near.destroy()).pipe(near);
    near.on('error', () => far.destroy()).on('end', () => far.end());
    near.on('data', (bytes: Buffer) => {
      if (resume !== undefined || !before.test(bytes.toString('latin1'))) return void far.write(bytes);
      process.signal('SIGSTOP');
      near.pause();
      resume = () => far.write(bytes, () => near.resume());
      server.emit('paused');
    });
  });
  const cut = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  const [port = 0] = await freePorts(1);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return {
    url: url.replace(`:${target.port}`, `:${port}`),
    begun: once(server, 'paused').then(() => undefined),
    end() {
      resume?.();
      process.signal('SIGCONT');
    },
    cut,
    async [Symbol.asyncDispose]() {
      process.signal('SIGCONT');
      cut();
      await once(server.close(), 'close');
    },
  };
}

function plant(file: string, [find, replacement]: Fault): void {
  const code = readFileSync(file, 'utf8');
  if (!find.test(code)) throw new Error(`${file} has no ${find}`);
  writeFileSync(file, code.replace(find, replacement));
}
