import { setTimeout as pause } from 'node:timers/promises';
import type { KeptLock, LockClient } from './lock-client.ts';
import type { Answers, Commands } from './messages.ts';

const answerMsMax = 10_000;

/** The locks that a process holds for a whole run, to show whether load costs holders their locks. */
export class KeptLocks {
  readonly #client: LockClient;
  readonly #locks: KeptLock[] = [];

  constructor(client: LockClient) {
    this.#client = client;
  }

  async add({ name, count }: Commands['keep']): Promise<void> {
    const names = Array.from({ length: count }, (_, at) => `${name}/${at}`);
    this.#locks.push(...(await Promise.all(names.map((each) => this.#client.keep(each)))));
  }

  async audit(): Promise<Answers['audit']> {
    const silence = pause(answerMsMax, undefined, { ref: false });
    const answers = await Promise.all(
      this.#locks.map((lock) => Promise.race([lock.isLost().catch(() => undefined), silence])),
    );
    const countOf = (answer: boolean | undefined): number => answers.filter((each) => each === answer).length;
    return { kept: countOf(false), lost: countOf(true), unknown: countOf(undefined) };
  }
}
