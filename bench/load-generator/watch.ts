import { setTimeout as pause } from 'node:timers/promises';
import { nowMs } from '../clock.ts';
import { FailureCounter } from './failure-counter.ts';
import type { Held, LockClient } from './lock-client.ts';
import type { Answers, Commands } from './messages.ts';

/** Given up and asked again soon: a request that was under way at a kill must not hide the next one. */
const timeoutMs = 250;

const failurePauseMs = 2;
const rememberedMax = 10_000;

/** Workers that acquire and release for as long as it takes, each its own lock, so that a dead holder hides nothing. */
export class Watch {
  readonly #client: LockClient;
  readonly #work: readonly Promise<void>[];
  readonly #failures: FailureCounter = new FailureCounter();
  readonly #recent: { readonly askedAt: number; readonly grantedAt: number }[] = [];
  #grants = 0;
  #isStopping = false;

  constructor(client: LockClient, { workers, name }: Commands['watch']) {
    this.#client = client;
    this.#work = Array.from({ length: workers }, (_, worker) => this.#loop(`${name}/${worker}`));
  }

  since(atMs: number): number | undefined {
    return this.#recent.find(({ askedAt }) => askedAt >= atMs)?.grantedAt;
  }

  async stop(): Promise<Answers['unwatch']> {
    this.#isStopping = true;
    await Promise.all(this.#work);
    return { grants: this.#grants, failures: this.#failures.count };
  }

  async #loop(name: string): Promise<void> {
    for (let turn = 0; !this.#isStopping;) {
      const askedAt = nowMs();
      try {
        const held = await this.#acquired(`${name}/${turn}`);
        this.#remember(askedAt);
        await withinTimeout(held.release());
      } catch (error) {
        this.#failures.add(error);
        // Nobody knows what became of a request that a kill interrupted; its lock may be held by nobody alive.
        turn += 1;
        await pause(failurePauseMs);
      }
    }
  }

  /** What comes too late is released again. */
  async #acquired(name: string): Promise<Held> {
    const acquiring = this.#client.acquire(name, timeoutMs);
    try {
      return await withinTimeout(acquiring);
    } catch (error) {
      acquiring.then((held) => held.release()).catch(() => undefined);
      throw error;
    }
  }

  #remember(askedAt: number): void {
    this.#grants += 1;
    this.#recent.push({ askedAt, grantedAt: nowMs() });
    if (this.#recent.length > rememberedMax) this.#recent.splice(0, rememberedMax / 2);
  }
}

/** Not every service has a limit of its own for a call. */
async function withinTimeout<T>(work: Promise<T>): Promise<T> {
  const over = new AbortController();
  const late = pause(2 * timeoutMs, undefined, { signal: over.signal }).then(() => {
    throw new Error(`no answer within ${2 * timeoutMs} ms`);
  });
  // Once the work is done, nobody listens to the timer any more.
  late.catch(() => undefined);
  try {
    return await Promise.race([work, late]);
  } finally {
    over.abort();
  }
}
