import type { BenchLock, Connect } from './client.ts';
import type { Losses } from './messages.ts';
import { inParallel, retried } from './waiting.ts';

/** Clients of one process that connect at the same time. */
const width = 8;

interface Holder {
  readonly name: string;
  readonly lock: BenchLock;
}

/** The clients of one process, each with a lock of its own. */
export class Holders {
  readonly #connect: Connect;
  readonly #prefix: string;
  readonly #holders: Holder[] = [];

  constructor(connect: Connect, prefix: string) {
    this.#connect = () => retried(connect);
    this.#prefix = prefix;
  }

  async add(count: number): Promise<void> {
    const names = Array.from({ length: count }, (_, at) => `${this.#prefix}/held/${this.#holders.length + at}`);
    await inParallel(names, width, async (name) => {
      const client = await this.#connect();
      this.#holders.push({ name, lock: await retried(() => client.acquire(name)) });
    });
  }

  /** A new client reads the cluster first. So a holder that is asked afterwards had the time to notice each loss. */
  async audit(): Promise<Losses> {
    const names = this.#holders.map(({ name }) => name);
    const reader = await this.#connect();
    const tokens = await retried(() => reader.tokens(`${this.#prefix}/held/`, names));
    const verdicts = this.#holders.map((holder) => ({
      isMissing: tokens.get(holder.name) !== holder.lock.token,
      isReported: holder.lock.isLost(),
    }));
    await reader.close().catch(() => undefined);
    const losses = verdicts.filter(({ isMissing, isReported }) => isMissing || isReported);
    return { lost: losses.length };
  }
}
