import { LockError, type LockHandle } from '../../../src/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import { Attempt, type CallerKind, callerKinds } from './callers.ts';
import type { CallingProcess, OverloadWorld } from './overload-world.ts';

const retriesMax = 2;

const kinds = Object.keys(callerKinds).filter((kind): kind is CallerKind => kind in callerKinds);

/** Each kind once for each percent of its share. */
const lots = kinds.flatMap((kind) => Array.from({ length: Math.round(100 * callerKinds[kind].share) }, () => kind));

const workPerCaller = lots.reduce((sum, kind) => sum + callerKinds[kind].work, 0) / lots.length;

/**
 * Callers arrive at a fixed rate, whether or not earlier ones have ended, and each goes to a random process. Besides, each
 * process keeps one lock for the whole run.
 */
export class Workload {
  /** The part of the capacity that arrives. */
  load: number;
  readonly #world: OverloadWorld;
  readonly #stream: RandomStream;
  /** The mean time between two arrivals at which the busiest node is never idle. */
  readonly #gapMsAtCapacity: number;
  readonly #popularMs: number;
  readonly #kept = new Map<CallingProcess, LockHandle>();
  readonly #mayBeLost = new Set<LockHandle>();
  #attempts = 0;
  #isStopped = false;
  #second = { arrived: 0, succeeded: 0, failed: 0 };

  constructor(world: OverloadWorld) {
    const { load, workMs, popularity } = world.conditions;
    this.load = load;
    this.#world = world;
    this.#stream = world.stream('workload');
    this.#gapMsAtCapacity = workMs * workPerCaller;
    this.#popularMs = (popularity * this.#gapMsAtCapacity) / load / callerKinds['popular lock'].share;
  }

  start(): void {
    this.#arriveSoon();
    this.#noteSoon();
  }

  /** Lets each process that keeps no lock take one. */
  async keepLocks(): Promise<void> {
    const without = this.#world.callers.filter((application) => !this.#kept.has(application));
    await Promise.all(without.map((application) => this.#keepLock(application)));
  }

  /** The clients are about to be cut off for longer than their sessions last. */
  expectLossesOfClients(): void {
    for (const [{ host }, handle] of this.#kept)
      if (this.#world.clientNames.includes(host)) this.#mayBeLost.add(handle);
  }

  /** Ends the arrivals, and releases the kept locks. */
  stop(): void {
    this.#isStopped = true;
    for (const [application, handle] of this.#kept) {
      if (this.#world.callers.includes(application))
        handle.release().catch((error: unknown) => this.#onLost(application, handle, error));
    }
  }

  async #keepLock(application: CallingProcess): Promise<void> {
    const { host, provider } = application;
    try {
      const handle = await provider.acquireLock(`kept/${host}`);
      this.#kept.set(application, handle);
      handle.signal.addEventListener('abort', () => this.#isStopped || this.#onLost(application, handle));
    } catch (error) {
      if (!(error instanceof LockError)) throw error;
      this.#world.journal.note(host, `keeps no lock: ${error.message}`);
    }
  }

  #onLost(application: CallingProcess, handle: LockHandle, error: unknown = handle.signal.reason): void {
    const { callers, journal } = this.#world;
    this.#kept.delete(application);
    if (this.#mayBeLost.has(handle)) this.#world.count('locks lost in a long outage');
    else if (callers.includes(application)) journal.violate('R3', `${application.host}: ${error}`);
  }

  #arriveSoon(): void {
    const [world, stream] = [this.#world, this.#stream];
    world.time.at(stream.exponential(this.#gapMsAtCapacity / this.load), () => {
      if (this.#isStopped || world.callers.length === 0) return;
      const kind = stream.pick(lots);
      const retries = kind !== 'popular lock' && stream.chance(world.conditions.retryShare) ? retriesMax : 0;
      const application = stream.pick(world.callers);
      this.#second.arrived += 1;
      application.clock.deliver(() => world.spawn(() => this.#attempt(application, kind, retries)));
      this.#arriveSoon();
    });
  }

  async #attempt(application: CallingProcess, kind: CallerKind, retries: number): Promise<void> {
    const world = this.#world;
    this.#attempts += 1;
    // The popular lock cannot serve all its callers, so it has a rule of its own.
    const succeeded = kind === 'popular lock' ? undefined : world.oracle.attempted();
    const attempt = new Attempt(world, application, this.#stream, `${kind} ${this.#attempts}`);
    if (await attempt.run(kind, this.#popularMs)) {
      this.#second.succeeded += 1;
      world.count(`successes: ${kind}`);
      return succeeded?.();
    }
    this.#second.failed += 1;
    if (retries === 0) return;
    application.clock.after(this.#stream.between(0, 200), () => {
      if (this.#isStopped) return;
      world.count('retries');
      world.spawn(() => this.#attempt(application, kind, retries - 1));
    });
  }

  #noteSoon(): void {
    this.#world.time.at(1_000, () => {
      this.#world.journal.note('all', 'callers in the last second', this.#second);
      this.#second = { arrived: 0, succeeded: 0, failed: 0 };
      if (!this.#isStopped) this.#noteSoon();
    });
  }
}
