import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { Holdfast, type HoldfastNode } from '../../../src/index.ts';
import { listening, spawnSidecar } from '../../sidecar/process.ts';
import { pythonPrograms } from '../../support/conda-forge.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freeAddress } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';
import type { Server } from '../../support/servers.ts';
import { Subprocess } from '../../support/subprocess.ts';
import { sqlAccounts } from './bank.ts';
import { blockNamed, project } from './installed.ts';
import { pauseOf, Worker } from './worker.ts';

type Language = 'Python' | 'Node.js';

/** A process that makes deposits with a recipe of the manual. */
interface Payer {
  readonly process: Subprocess;
  pay(cents: number): Promise<string>;
}

/** The statement before which a holder is stopped. */
const statements = { fence: /BEGIN|wait_timeout/, write: /UPDATE account/, commit: /COMMIT(?!TED| =)/ };

/** Starts Python with the drivers, and with the module as the package ships it. */
export async function startPython(args: readonly string[], cwd: string, variables = {}): Promise<Subprocess> {
  const PYTHONPATH = `${join(project.path, 'node_modules/holdfast/examples/python')}:${cwd}`;
  const env = { ...process.env, ...variables, PYTHONPATH, PYTHONUTF8: '1' };
  return new Subprocess(args, { program: join(await pythonPrograms(), 'python'), cwd, env });
}

/** A node, a sidecar, and workers in both languages that add to one account. */
export class MixedBank implements AsyncDisposable {
  /** The sum of the deposits that were reported as done. */
  confirmedCents = 0;
  readonly #parts = new AsyncDisposableStack();
  readonly #folder = this.#parts.use(temporaryDirectory()).path;
  readonly #idle = new Map<Language, Payer>();
  readonly #server: Server;
  readonly #id: number;
  readonly #mode: string;
  readonly #address: string;
  #node: HoldfastNode | undefined;

  private constructor(server: Server, id: number, mode: string, address: string) {
    this.#server = server;
    this.#id = id;
    this.#mode = mode;
    this.#address = address;
  }

  /** `mode` says whether the workers in Python have their fence. */
  static async open(server: Server, id: number, mode: 'fenced' | 'unfenced'): Promise<MixedBank> {
    const listen = await freeAddress();
    const bank = new MixedBank(server, id, mode, listen);
    await sqlAccounts(server).open(id);
    writeFileSync(join(bank.#folder, 'recipe.py'), blockNamed(`Python with ${bank.#isMysql ? 'mysql' : 'postgresql'}`));
    bank.#node = bank.#parts.use(await Holdfast.open({ ...quick, dataDir: join(bank.#folder, 'data'), listen }));
    await listening(bank.#parts.use(spawnSidecar(join(bank.#folder, 'holdfast.sock'), [listen])));
    return bank;
  }

  balance(): Promise<unknown> {
    return sqlAccounts(this.#server).balanceOf(this.#id);
  }

  /** A worker of each language makes ten deposits of 1, at the same time as the other. */
  async depositTogether(): Promise<void> {
    const payers = await Promise.all([this.#payer('Python'), this.#payer('Node.js')]);
    await Promise.all(
      payers.map(async ({ pay }) => {
        for (let count = 0; count < 10; count += 1) expect(await pay(1)).toBe('done');
      }),
    );
  }

  /** A holder that deposits 1 is stopped and loses its lock, and one of the other language deposits 10. Returns the first one's outcome. */
  async depositWithFault(
    language: Language,
    fault: 'paused' | 'killed',
    before: keyof typeof statements,
  ): Promise<string> {
    const successor = await this.#payer(language === 'Python' ? 'Node.js' : 'Python');
    let holder: Payer | undefined;
    const target = { process: { signal: (signal: NodeJS.Signals) => holder?.process.signal(signal) } };
    await using pause = await pauseOf(target, this.#server.url, statements[before]);
    holder = await this.#start(language, pause.url);

    const outcome = holder.pay(1).catch(() => 'ended');
    expect(await Promise.race([pause.begun, outcome])).toBeUndefined();
    if (fault === 'killed') {
      await holder.process.kill();
      pause.cut();
    }
    await this.#node?.forceRelease(`account/${this.#id}`, { actor: 'test', reason: fault });
    expect(await successor.pay(10)).toBe('done');
    if (fault === 'paused') pause.end();
    return await outcome.finally(() => holder.process.kill());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#parts.disposeAsync();
  }

  get #isMysql(): boolean {
    return this.#server.url.startsWith('mysql');
  }

  async #payer(language: Language): Promise<Payer> {
    const payer = this.#idle.get(language) ?? (await this.#start(language, this.#server.url));
    this.#idle.set(language, payer);
    return payer;
  }

  async #start(language: Language, url: string): Promise<Payer> {
    const { process, pay } = await (language === 'Python' ? this.#startPython(url) : this.#startNode(url));
    const counted = async (cents: number): Promise<string> => {
      const outcome = await pay(cents);
      if (outcome === 'done') this.confirmedCents += cents;
      return outcome;
    };
    return { process, pay: counted };
  }

  async #startNode(url: string): Promise<Payer> {
    const worker = this.#parts.use(new Worker(this.#address));
    await worker.ready;
    const pay = worker.copyOf(this.#isMysql ? 'mysql2' : 'node-postgres', url);
    return { process: worker.process, pay: (cents) => pay(this.#id, cents) };
  }

  async #startPython(url: string): Promise<Payer> {
    const { port } = new URL(url);
    const options = join(this.#folder, `${port}.cnf`);
    writeFileSync(options, `[client]\nhost=127.0.0.1\nport=${port}\nuser=root\ndatabase=shop\n`);
    const variables = { DATABASE_URL: url, MYSQL_OPTIONS_FILE: options };
    const process = this.#parts.use(
      await startPython([join(project.path, 'worker.py'), this.#mode], this.#folder, variables),
    );
    await process.nextLine();
    const pay = (cents: number): Promise<string> => {
      process.write(`${this.#id} ${cents}\n`);
      return process.nextLine();
    };
    return { process, pay };
  }
}
