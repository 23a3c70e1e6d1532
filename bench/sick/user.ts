import { setTimeout as pause } from 'node:timers/promises';
import type { BenchClient, BenchLock, Connect } from '../clients/generator/client.ts';
import { retryMs } from '../clients/generator/waiting.ts';
import { nowMs } from '../clock.ts';

export interface UserEvent {
  readonly user: string;
  /** `began` and `ended` enclose a pair with all its attempts. */
  readonly kind: 'began' | 'ended' | 'failed' | 'lost' | 'overlap' | 'moved';
  readonly atMs: number;
  readonly text?: string | undefined;
}

/** Holds one lock, which it takes again after a loss, and makes pairs with another, until the process ends. */
export class User {
  readonly name: string;
  readonly heldName: string;
  readonly #pauseMs: number;
  readonly #report: (event: UserEvent) => void;
  #client: BenchClient | undefined;
  #held: BenchLock | undefined;

  constructor(name: string, pauseMs: number, report: (event: UserEvent) => void) {
    this.name = name;
    this.heldName = `held/${name}`;
    this.#pauseMs = pauseMs;
    this.#report = report;
  }

  /** The lock, while its client believes that it holds it. */
  get held(): BenchLock | undefined {
    return this.#held?.isLost() === false ? this.#held : undefined;
  }

  tell(kind: UserEvent['kind'], text?: string): void {
    this.#report({ user: this.name, kind, atMs: nowMs(), text });
  }

  async run(connect: Connect): Promise<never> {
    for (;;) {
      try {
        if (this.#client === undefined) {
          this.#client = await connect();
          void this.#makePairs(this.#client);
        }
        this.#held = await this.#client.acquire(this.heldName);
        while (this.held !== undefined) await pause(retryMs);
        this.tell('lost');
      } catch (error) {
        await this.#onFailure(error);
      }
      if (this.#client?.renewsSession === false) {
        this.#client.close().catch(() => undefined);
        this.#client = undefined;
      }
    }
  }

  async #makePairs(client: BenchClient): Promise<void> {
    while (this.#client === client) {
      this.tell('began');
      try {
        const lock = await client.acquire(`pair/${this.name}`);
        await lock.release();
        this.tell('ended');
        await pause((0.5 + Math.random()) * this.#pauseMs);
      } catch (error) {
        await this.#onFailure(error);
      }
    }
  }

  async #onFailure(error: unknown): Promise<void> {
    this.tell('failed', String(error));
    await pause(retryMs);
  }
}
