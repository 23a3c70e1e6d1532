import type { LockClient } from '../../load-generator/lock-client.ts';
import { retried } from './waiting.ts';

export type Caller = Pick<LockClient, 'acquire'>;

/** Clients that make pairs without a pause until the process ends, each with a name of its own. */
export class Callers {
  readonly #connect: () => Promise<Caller>;
  readonly #prefix: string;
  #pairs = 0;
  #failure: Error | undefined;

  constructor(connect: () => Promise<Caller>, prefix: string) {
    this.#connect = connect;
    this.#prefix = prefix;
  }

  /** All connect first, which would take long under their load. */
  async start(count: number): Promise<void> {
    const callers: Caller[] = [];
    while (callers.length < count) callers.push(await retried(this.#connect));
    for (const [at, caller] of callers.entries()) void this.#run(caller, `${this.#prefix}/caller/${at}`);
  }

  /** Throws if a call has failed, because the load is then no longer that of all callers. */
  countPairs(): number {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#pairs;
  }

  async #run(caller: Caller, name: string): Promise<void> {
    try {
      for (;;) {
        const lock = await caller.acquire(name);
        await lock.release();
        this.#pairs += 1;
      }
    } catch (error) {
      this.#failure ??= new Error(`a pair of ${name} failed: ${String(error)}`);
    }
  }
}
