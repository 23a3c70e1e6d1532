import { setTimeout as pause } from 'node:timers/promises';
import type { HostProcess } from '../host-process.ts';
import type { Answer, Question } from '../messages.ts';

/** A grant that the cluster has confirmed. */
interface Grant {
  readonly name: string;
  readonly token: number;
  /** The number of the request in the process that has the hold. */
  readonly hold: number;
}

/** This many requests are under way at once, so that a power loss meets some in each state. */
const requestsAtOnce = 4;

const retryMs = 100;

/** Makes the names of all witnesses differ. */
let locksUsed = 0;

/**
 * A client that acquires new locks until the power fails, and keeps them. Its session outlasts the outage, so it must have
 * each of them afterwards. The history of the workers cannot show this, because their sessions may end during the outage.
 */
export class Witness {
  readonly #process: Pick<HostProcess, 'ask' | 'nextId'>;
  readonly #seat: number;
  readonly #grants: Grant[] = [];
  readonly #failures: string[] = [];
  #requests: Promise<unknown> = Promise.resolve();

  constructor(process: Pick<HostProcess, 'ask' | 'nextId'>, seat: number) {
    this.#process = process;
    this.#seat = seat;
  }

  /** The number of grants that were confirmed so far. */
  get grants(): number {
    return this.#grants.length;
  }

  /** Resolves at the moment of the last of `count` grants, while further requests are under way, or at a failure. */
  acquire(count: number): Promise<void> {
    return new Promise((resolve) => {
      const repeat = async (): Promise<void> => {
        while (this.#grants.length < count && this.#failures.length === 0) await this.#acquireOne();
        resolve();
      };
      this.#requests = Promise.all(Array.from({ length: requestsAtOnce }, repeat));
    });
  }

  /** Describes each grant that the cluster has forgotten, and releases the others. Waits until the cluster serves. */
  async losses(): Promise<readonly string[]> {
    await this.#requests;
    const highest = Math.max(...this.#grants.map(({ token }) => token));
    const next = await this.#acquireOne();
    if (next !== undefined && next.token <= highest) {
      this.#failures.push(`token ${next.token} was granted after token ${highest}`);
    }
    await Promise.all(this.#grants.map((grant) => this.#checkAndRelease(grant)));
    return this.#failures;
  }

  async #acquireOne(): Promise<Grant | undefined> {
    locksUsed += 1;
    const name = `witness/${locksUsed}`;
    const hold = this.#process.nextId;
    const answer = await this.#process.ask({ kind: 'acquire', seat: this.#seat, name, timeout: undefined });
    if (answer?.kind !== 'granted') {
      this.#failures.push(`${name} was not granted: ${JSON.stringify(answer)}`);
      return undefined;
    }
    const grant: Grant = { name, token: answer.token, hold };
    const twin = this.#grants.find(({ token }) => token === grant.token);
    if (twin !== undefined) this.#failures.push(`token ${grant.token} was granted for ${twin.name} and for ${name}`);
    this.#grants.push(grant);
    return grant;
  }

  async #checkAndRelease({ name, token, hold }: Grant): Promise<void> {
    const answer = await this.#untilAnswered({ kind: 'inspect', seat: this.#seat, name });
    const tokens = answer?.kind === 'holders' ? answer.holders.map((holder) => holder.token) : [];
    if (tokens.length !== 1 || tokens[0] !== token) {
      const state = tokens.length === 0 ? 'free' : `held with token ${tokens.join(' and ')}`;
      this.#failures.push(`${name} was granted with token ${token}, but is ${state}`);
    }
    await this.#process.ask({ kind: 'release', hold });
  }

  /** A read can fail because of another fault. Returns undefined if the process has ended. */
  async #untilAnswered(question: Question): Promise<Answer | undefined> {
    for (;;) {
      const answer = await this.#process.ask(question);
      if (answer?.kind !== 'error') return answer;
      await pause(retryMs);
    }
  }
}
