import type { BenchClient, BenchLock, Connect } from './client.ts';
import type { Losses } from './messages.ts';
import type { PairMaker } from './pair-maker.ts';
import { inParallel, retried, undecidedOf } from './waiting.ts';

/** Clients of one process that connect at the same time. */
const width = 8;

interface Holder {
  readonly name: string;
  client: BenchClient;
  lock: BenchLock;
}

/** The clients of one process, each with a lock of its own. */
export class Holders {
  readonly #connect: Connect;
  readonly #prefix: string;
  readonly #holders: Holder[] = [];
  /** Clients without a lock. */
  readonly #bystanders: BenchClient[] = [];
  #losers: readonly Holder[] = [];

  constructor(connect: Connect, prefix: string) {
    this.#connect = () => retried(connect);
    this.#prefix = prefix;
  }

  async add(count: number, holds: boolean): Promise<void> {
    const names = Array.from({ length: count }, (_, at) => `${this.#prefix}/held/${this.#holders.length + at}`);
    await inParallel(names, width, async (name) => {
      const client = await this.#connect();
      if (holds) this.#holders.push({ name, client, lock: await retried(() => client.acquire(name)) });
      else this.#bystanders.push(client);
    });
  }

  activate(pairs: PairMaker): void {
    for (const [at, holder] of this.#holders.entries()) void pairs.run(holder, `${this.#prefix}/pair/${at}`);
  }

  /** See `Commands['confirm']`. Returns the number of undecided holders. */
  confirm(sinceMs: number): Promise<number> {
    return undecidedOf(this.#holders, ({ lock }) => lock.isLost() || lock.isConfirmedSince(sinceMs));
  }

  /** A new client reads the cluster first. So a holder that is asked afterwards had the time to notice each loss. */
  async audit(): Promise<Losses> {
    const names = this.#holders.map(({ name }) => name);
    const reader = await this.#connect();
    const tokens = await retried(() => reader.tokens(`${this.#prefix}/held/`, names));
    const verdicts = this.#holders.map((holder) => ({
      holder,
      isMissing: tokens.get(holder.name) !== holder.lock.token,
      isReported: holder.lock.isLost(),
    }));
    await reader.close().catch(() => undefined);
    const losses = verdicts.filter(({ isMissing, isReported }) => isMissing || isReported);
    this.#losers = losses.map(({ holder }) => holder);
    return { lost: losses.length, unnoticed: losses.filter(({ isReported }) => !isReported).length };
  }

  async retake(): Promise<void> {
    await inParallel(this.#losers, width, async (holder) => {
      if (holder.client.renewsSession) {
        holder.lock.release().catch(() => undefined);
      } else {
        holder.client.close().catch(() => undefined);
        holder.client = await this.#connect();
      }
      holder.lock = await retried(() => holder.client.acquire(holder.name));
    });
    this.#losers = [];
  }

  async close(): Promise<void> {
    await Promise.all([...this.#bystanders, ...this.#holders.map(({ client }) => client)].map((each) => each.close()));
  }
}
