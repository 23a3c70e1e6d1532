import { setTimeout as pause } from 'node:timers/promises';
import type { HoldfastClient, HoldfastNode, LockHandle, Partition } from 'holdfast';
import { RandomStream } from '../../../src/testing/random-stream.ts';
import { appendEvent, flightKeys, machineNow, partitions, type WorkEvent } from '../shared-work-log.ts';

/** The time between two writes to the fenced resource, in milliseconds. */
const writeEveryMs = 50;

const callersOfFlights = 2;

/** Of single flights, in milliseconds. Some work takes longer. */
const maxHold = 1_500;

/** One worker of the partitions and some callers of single flights. They log what they do, and judge nothing. */
export class SharedWorkload {
  readonly #provider: HoldfastNode | HoldfastClient;
  readonly #host: string;
  readonly #logPath: string;
  readonly #ending = new AbortController();
  readonly #random: RandomStream;
  #runs = 0;

  constructor(provider: HoldfastNode | HoldfastClient, { host, logPath }: { host: string; logPath: string }) {
    this.#provider = provider;
    this.#host = host;
    this.#random = new RandomStream(1, host);
    this.#logPath = logPath;
  }

  /** Resolves after `end`, when all calls have settled. */
  async run(): Promise<void> {
    const flights = Array.from({ length: callersOfFlights }, () => this.#repeat(() => this.#callFlight()));
    await Promise.all([this.#repeat(() => this.#serve()), ...flights]);
  }

  end(): void {
    this.#ending.abort();
  }

  /** Faults cause errors, and so does work that fails. */
  async #repeat(call: () => Promise<void>): Promise<void> {
    while (!this.#ending.signal.aborted) {
      await call().catch(() => undefined);
      await pause(this.#random.between(20, 300));
    }
  }

  #serve(): Promise<void> {
    const own = async (partition: Partition, stop: AbortSignal): Promise<void> => {
      const run = this.#begin(partition);
      const failsAt = this.#random.chance(0.1)
        ? machineNow() + this.#random.between(0, 2_000)
        : Number.POSITIVE_INFINITY;
      await this.#writeWhile(run, partition, () => !stop.aborted && machineNow() < failsAt);
      // The last batch goes on after `stop`, while the next owner already waits.
      await this.#writeFor(run, partition, this.#random.between(0, 200));
      await this.#finish(run, partition, { fails: !stop.aborted });
    };
    const { signal } = this.#ending;
    return this.#provider.createPartitions(partitions.name, partitions.count).run({ own, signal });
  }

  async #callFlight(): Promise<void> {
    const keys = Object.keys(flightKeys);
    const name = keys[Math.floor(this.#random.between(0, keys.length))] ?? '';
    let ownRun: string | undefined;
    const work = async (handle: LockHandle): Promise<string> => {
      const run = this.#begin(handle);
      ownRun = run;
      await this.#writeFor(run, handle, this.#random.chance(0.03) ? 1.5 * maxHold : this.#random.between(0, 300));
      await this.#finish(run, handle, { fails: this.#random.chance(0.15) });
      return run;
    };
    const timeout = this.#random.chance(0.2) ? Math.ceil(this.#random.between(1, 300)) : undefined;
    const options = {
      keepFor: flightKeys[name],
      timeout,
      maxHold,
      shareErrors: this.#random.chance(0.5),
      signal: this.#ending.signal,
    };
    const calledAt = machineNow();
    const { ran, value } = await this.#provider.singleFlight(name, work, options);
    this.#log({ kind: 'result', at: machineNow(), name, calledAt, ran, value, ownRun });
  }

  #begin({ name, fencingToken: token }: LockHandle | Partition): string {
    this.#runs += 1;
    const run = `${this.#host}.${process.pid}.${this.#runs}`;
    this.#log({ kind: 'began', at: machineNow(), run, name, token, host: this.#host });
    return run;
  }

  #writeFor(run: string, lock: LockHandle | Partition, ms: number): Promise<void> {
    const endAt = machineNow() + ms;
    return this.#writeWhile(run, lock, () => machineNow() < endAt);
  }

  async #writeWhile(run: string, lock: LockHandle | Partition, goesOn: () => boolean): Promise<void> {
    while (goesOn()) {
      // The time is read first, because the process may be paused between any two statements.
      const at = machineNow();
      if (lock.isHeld) this.#log({ kind: 'wrote', at, run });
      await pause(writeEveryMs);
    }
  }

  async #finish(run: string, lock: LockHandle | Partition, { fails }: { readonly fails: boolean }): Promise<void> {
    const at = machineNow();
    // After a pause, the timer that reports the loss may not have fired yet.
    if (!lock.isHeld) await pause(writeEveryMs);
    this.#log({ kind: fails ? 'threw' : 'returned', at, run, knowsLoss: lock.signal.aborted });
    if (fails) throw new Error(`run ${run} fails on purpose`);
  }

  #log(event: WorkEvent): void {
    appendEvent(this.#logPath, event);
  }
}
