import { Holdfast, type HoldfastNode } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directory.ts';
import { freeAddress } from '../../support/ports.ts';
import { quick } from '../../support/quick.ts';
import type { Server } from '../../support/servers.ts';
import { connectTo } from './connections.ts';
import { type Fault, pauseOf, Worker } from './worker.ts';

/** The table or collection `account` of a database. */
export interface Accounts {
  readonly url: string;
  /** With a balance of 0. */
  open(id: number): Promise<void>;
  balanceOf(id: number): Promise<unknown>;
}

export interface Outcomes {
  /** Of the paused holder's deposit of 1. */
  readonly holder: string;
  /** Of its successor's deposit of 10. */
  readonly successor: string;
  readonly balance: unknown;
  /** From the start of the pause until the successor had finished. */
  readonly waitedMs: number;
}

export function sqlAccounts(server: Server): Accounts {
  const rowsOf = async (sql: string) => {
    await using connection = await connectTo(server);
    return await connection.rows(sql);
  };
  return {
    url: server.url,
    open: async (id) => void (await rowsOf(`INSERT INTO account VALUES (${id}, 0)`)),
    balanceOf: async (id) => (await rowsOf(`SELECT cents FROM account WHERE id = ${id}`))[0]?.['cents'],
  };
}

/** A node, and processes that make deposits under its locks. Different recipes can be used at the same time. */
export class Bank {
  readonly #node: HoldfastNode;
  readonly #removeFiles: () => void;
  readonly #address: string;
  readonly #workers = new Map<string, Worker>();
  #lastId = 0;

  private constructor(node: HoldfastNode, address: string, removeFiles: () => void) {
    this.#node = node;
    this.#address = address;
    this.#removeFiles = removeFiles;
  }

  static async open(): Promise<Bank> {
    const [{ path, remove }, listen] = [temporaryDirectory(), await freeAddress()];
    return new Bank(await Holdfast.open({ ...quick, dataDir: path, listen }), listen, remove);
  }

  /** Two processes make 15 deposits of 1 each, all at once. */
  async depositConcurrently(recipe: string, accounts: Accounts, fault?: Fault) {
    const id = await this.#openAccount(accounts);
    const workers = [await this.#worker(recipe), await this.#worker('successors')];
    const pays = workers.map((worker) => worker.copyOf(recipe, accounts.url, fault));
    const outcomes = await Promise.all(pays.flatMap((pay) => Array.from({ length: 15 }, () => pay(id, 1))));
    return { outcomes: [...new Set(outcomes)], balance: await accounts.balanceOf(id) };
  }

  /** One deposit follows the other, so whatever the first still does after its error has time to take effect. */
  async depositTwice(recipe: string, accounts: Accounts, fault?: Fault) {
    const id = await this.#openAccount(accounts);
    const pay = (await this.#worker(recipe)).copyOf(recipe, accounts.url, fault);
    return { outcomes: [await pay(id, 1), await pay(id, 1)], balance: await accounts.balanceOf(id) };
  }

  /** A holder is paused before a statement and loses its lock. It goes on only after its successor has finished. */
  async depositWithPause(recipe: string, accounts: Accounts, before: RegExp, fault?: Fault): Promise<Outcomes> {
    const id = await this.#openAccount(accounts);
    const paused = await this.#worker(recipe);
    const payNext = (await this.#worker('successors')).copyOf(recipe, accounts.url, fault);
    // Loads the library, which is no part of the wait.
    await payNext(id, 0);
    await using pause = await pauseOf(paused, accounts.url, before);

    const holder = paused.copyOf(recipe, pause.url, fault)(id, 1);
    const early = await Promise.race([pause.begun, holder]);
    if (early !== undefined) throw new Error(`the holder was never paused, and ended with ${early}`);
    const pausedAt = performance.now();
    await this.#node.forceRelease(`account/${id}`, { actor: 'test', reason: 'paused' });
    const successor = await payNext(id, 10);
    const waitedMs = performance.now() - pausedAt;
    pause.end();

    return { holder: await holder, successor, balance: await accounts.balanceOf(id), waitedMs };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#workers.values()].map((worker) => worker[Symbol.asyncDispose]()));
    await this.#node.close();
    this.#removeFiles();
  }

  async #openAccount(accounts: Accounts): Promise<number> {
    this.#lastId += 1;
    const id = this.#lastId;
    await accounts.open(id);
    return id;
  }

  async #worker(name: string): Promise<Worker> {
    const worker = this.#workers.get(name) ?? new Worker(this.#address);
    this.#workers.set(name, worker);
    await worker.ready;
    return worker;
  }
}
