import { type HoldfastProvider, LockError, type LockHandle } from '../../../src/index.ts';
import type { RandomStream } from '../../../src/testing/index.ts';
import type { Call, Claim } from './oracle.ts';
import type { CallingProcess, OverloadWorld } from './overload-world.ts';
import { popularLock } from './table-watch.ts';

/** For each kind of caller: its part of the arrivals, and how many commands and queries it needs if all goes well. */
export const callerKinds = {
  'own lock': { share: 0.18, work: 2 },
  'busy semaphore': { share: 0.08, work: 2 },
  'read lock': { share: 0.08, work: 2 },
  job: { share: 0.06, work: 3 },
  'popular lock': { share: 0.08, work: 2 },
  semaphore: { share: 0.05, work: 2 },
  'reader or writer': { share: 0.05, work: 2 },
  acquireAll: { share: 0.05, work: 2 },
  read: { share: 0.15, work: 1 },
  'guarded write': { share: 0.1, work: 3 },
  lease: { share: 0.06, work: 4 },
  'single flight': { share: 0.06, work: 5 },
} as const;

export type CallerKind = keyof typeof callerKinds;

interface Limit {
  readonly timeout?: number;
  readonly signal?: AbortSignal;
}

type Held = Pick<LockHandle, 'isHeld' | 'release'>;

const permits = 4;

/** Callers spread over this many locks of each shared kind, so that they meet but rarely wait long. */
const sharedNames = 4;

/** One attempt of a caller: a few calls, of which each has a time limit. Its `id` is unique in the run. */
export class Attempt {
  readonly #world: OverloadWorld;
  readonly #application: CallingProcess;
  readonly #provider: HoldfastProvider;
  readonly #stream: RandomStream;
  readonly #id: string;

  constructor(world: OverloadWorld, application: CallingProcess, stream: RandomStream, id: string) {
    this.#world = world;
    this.#application = application;
    this.#provider = application.provider;
    this.#stream = stream;
    this.#id = id;
  }

  /** Resolves to whether all calls have succeeded. `popularMs`: how long the popular lock is held. */
  async run(kind: CallerKind, popularMs: number): Promise<boolean> {
    try {
      await this.#run(kind, popularMs);
      return true;
    } catch (error) {
      if (error instanceof LockError) return false;
      throw error;
    }
  }

  #run(kind: CallerKind, popularMs: number): Promise<unknown> {
    const [provider, id, owner] = [this.#provider, this.#id, this.#id];
    const name = `${kind}/${this.#stream.int(1, sharedNames)}`;
    switch (kind) {
      case 'own lock':
        return this.#hold([{ name: id, share: 1 }], 0, (limit) => provider.acquireLock(id, limit));
      case 'busy semaphore':
        return this.#hold([{ name: kind, share: 1e-3 }], 50, (limit) =>
          provider.acquireSemaphore(kind, 1_000, { ...this.#withTimeout(limit), owner }),
        );
      case 'read lock':
        return this.#hold([{ name: kind, share: 1e-6 }], 5, (limit) =>
          provider.acquireReadLock(kind, { ...this.#withTimeout(limit), owner }),
        );
      case 'job':
        return this.#job();
      case 'popular lock':
        return this.#usePopular(popularMs);
      case 'semaphore':
        return this.#hold([{ name, share: 1 / permits }], 50, (limit) =>
          provider.acquireSemaphore(name, permits, { ...limit, owner }),
        );
      case 'reader or writer':
        return this.#stream.chance(0.2)
          ? this.#hold([{ name, share: 1 }], 5, (limit) => provider.acquireWriteLock(name, { ...limit, owner }))
          : this.#hold([{ name, share: 1e-6 }], 5, (limit) => provider.acquireReadLock(name, { ...limit, owner }));
      case 'acquireAll':
        return this.#useAll([id, name]);
      case 'read':
        return this.#read();
      case 'guarded write':
        return this.#write();
      case 'lease':
        return this.#lease();
      case 'single flight':
        return this.#fly(this.#stream.chance(0.5) ? undefined : name);
      default:
        return kind satisfies never;
    }
  }

  /** Only a `timeout` lets a request be withdrawn in time, so these callers always pass one, as the manual says. */
  async #usePopular(holdMs: number): Promise<void> {
    const owner = this.#stream.chance(0.5) ? { owner: this.#id } : {};
    const { signalShare, timeoutMs } = this.#world.conditions;
    const options = { timeout: timeoutMs, ...(this.#stream.chance(signalShare) ? { signal: this.#signal(2) } : {}) };
    const handle = await this.#call(this.#id, options, () =>
      this.#provider.acquireLock(popularLock, { ...options, ...owner }),
    );
    await this.#keep(handle, handle.fencingToken, [{ name: popularLock, share: 1 }], holdMs);
  }

  async #useAll(names: readonly string[]): Promise<void> {
    const requests = names.map((lock) => ({ lock }));
    const handle = await this.#call(this.#id, this.#limit(), (limit) =>
      this.#provider.acquireAll(requests, { ...limit, owner: this.#id }),
    );
    const claims = names.map((name) => ({ name, share: 1 }));
    await this.#keep(handle, handle.parts[0]?.fencingToken ?? 0, claims, 2);
  }

  #read(): Promise<unknown> {
    const [provider, id, options] = [this.#provider, this.#id, { signal: this.#signal() }];
    const read = this.#stream.pick<() => Promise<unknown>>([
      () => provider.inspect(id, options),
      () => provider.createRegister(id).get(options),
      () => provider.verify({ name: id, fencingToken: 1 }, options),
    ]);
    return this.#call(id, {}, read);
  }

  /** The release does not wait for the write. */
  async #write(): Promise<void> {
    const [provider, id] = [this.#provider, this.#id];
    const guard = await this.#call(id, this.#limit(), (limit) => provider.acquireLock(id, limit));
    const call = { id: `write of ${id}`, host: this.#application.host, guard: guard.fencingToken };
    const write = this.#follow(call, provider.createRegister(id).set('1', { guard, signal: this.#signal() }));
    await Promise.all([write, this.#keep(guard, guard.fencingToken, [{ name: id, share: 1 }], 0)]);
  }

  /** It works for long, so its write and release can meet an overload that its acquire has not. */
  async #job(): Promise<void> {
    const [provider, id] = [this.#provider, this.#id];
    const guard = await this.#call(id, this.#limit(), (limit) => provider.acquireLock(id, limit));
    const register = provider.createRegister(id);
    try {
      await this.#pause(this.#world.conditions.timeoutMs / 2);
      await this.#call(`write of ${id}`, {}, () => register.set('done', { guard }));
    } finally {
      await this.#call(`release of ${id}`, {}, () => guard.release());
    }
  }

  async #lease(): Promise<void> {
    const [id, ttl] = [this.#id, 5_000];
    const lease = this.#provider.createLease(id, 'caller');
    await this.#call(id, this.#limit(), (limit) => lease.tryAcquire({ ...limit, ttl }));
    await this.#call(`extension of ${id}`, this.#limit(), (limit) => lease.extend({ ...limit, ttl }));
    await this.#call(`release of ${id}`, this.#limit(), (limit) => lease.release(limit));
  }

  /** The effect of a flight is its work, and not its lock. That of a shared flight belongs to no single caller. */
  #fly(shared: string | undefined): Promise<unknown> {
    const work = (): Promise<number> => {
      if (shared === undefined) this.#world.oracle.tookEffect(this.#id);
      return this.#pause(5).then(() => 1);
    };
    const name = shared ?? `lock of ${this.#id}`;
    return this.#call(this.#id, this.#limit(), (limit) => this.#provider.singleFlight(name, work, limit));
  }

  async #hold(claims: readonly Claim[], ms: number, acquire: (limit: Limit) => Promise<LockHandle>): Promise<void> {
    const handle = await this.#call(this.#id, this.#limit(), acquire);
    await this.#keep(handle, handle.fencingToken, claims, ms);
  }

  async #keep(handle: Held, token: number, claims: readonly Claim[], ms: number): Promise<void> {
    const { host } = this.#application;
    const letGo = this.#world.oracle.received({ host, token, claims, isHeld: () => handle.isHeld });
    if (ms > 0) await this.#pause(ms);
    letGo();
    await this.#call(`release of ${this.#id}`, {}, () => handle.release());
  }

  #call<T>(id: string, limit: Limit, start: (limit: Limit) => Promise<T>): Promise<T> {
    return this.#follow({ id, host: this.#application.host, timeoutMs: limit.timeout }, start(limit));
  }

  async #follow<T>(call: Call, promise: Promise<T>): Promise<T> {
    const { oracle, callers } = this.#world;
    if (callers.includes(this.#application)) oracle.began(call);
    const succeeded = this.#world.spikes.called(call.id);
    try {
      const result = await promise;
      succeeded();
      return result;
    } catch (error) {
      if (error instanceof LockError) oracle.rejected(call, error);
      throw error;
    } finally {
      oracle.ended(call);
    }
  }

  #limit(): Limit {
    const { signalShare, timeoutMs } = this.#world.conditions;
    return this.#stream.chance(signalShare) ? { signal: this.#signal() } : { timeout: timeoutMs };
  }

  /** Calls for one lock leave their process in order. Only a `timeout` lets it skip those that are about to give up. */
  #withTimeout(limit: Limit): Limit {
    return { ...limit, timeout: this.#world.conditions.timeoutMs };
  }

  /** Like `AbortSignal.timeout`, in virtual time. */
  #signal(timeouts = 1): AbortSignal {
    const controller = new AbortController();
    this.#application.clock.after(timeouts * this.#world.conditions.timeoutMs, () => controller.abort('too late'));
    return controller.signal;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => this.#application.clock.after(ms, resolve));
  }
}
