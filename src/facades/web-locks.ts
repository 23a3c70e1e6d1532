/** Distributed locks with the interface of the Web Locks API: `holdfast/web-locks`. */

import { cancellable, checkSignal, denySurplusOptions, type SignalOptions, signalIn } from '../api/arguments.ts';
import {
  type AcquireOptions,
  afterEffect,
  beginWork,
  checkWork,
  checkWorkResult,
  type LockHandle,
} from '../api/locks/index.ts';
import type { LockProvider } from '../api/provider/index.ts';
import { isOfOtherCluster, providerGateways } from '../api/queries/index.ts';
import type { HolderView, WaiterView } from '../commands/index.ts';
import { CancelledError, LockLostError, TimeoutError, wrongType } from '../errors.ts';
import { defaultPageLimits } from '../gateway/index.ts';
import {
  foreignInputIn,
  hasKnownOption,
  isAbortOf,
  raceClock,
  report,
  silentLogger,
  systemClock,
  warnOfUnknownOptions,
} from '../platform/index.ts';

/** `exclusive`: one holder at a time. `shared`: several holders at the same time. */
export type WebLockMode = 'exclusive' | 'shared';

/** Options of the Web Locks API. As there, unknown members are ignored. */
export interface WebLockOptions {
  /** Default `exclusive`. */
  readonly mode?: WebLockMode | undefined;
  /**
   * Makes one attempt: the callback gets `null` if the lock is held or waited for. Cannot be combined with `signal`.
   * Default false.
   */
  readonly ifAvailable?: boolean | undefined;
  /**
   * Takes the lock from its holders immediately and ahead of all waiters. The requests of the previous holders reject
   * with an `AbortError`. Default false.
   */
  readonly steal?: boolean | undefined;
  /** Aborting it before the grant withdraws the request. It has no effect after the grant. */
  readonly signal?: AbortSignal | undefined;
}

/** The argument of a callback: a `Lock` of the Web Locks API, with a fencing token and a signal in addition. */
export interface WebLock {
  readonly name: string;
  readonly mode: WebLockMode;
  /** Higher than the token of every earlier grant. Pass it to the protected resource. */
  readonly fencingToken: number;
  /** Aborts with a `LockLostError` when the lock is lost, and with an `AbortError` when the callback throws. */
  readonly signal: AbortSignal;
}

/** A held lock or a waiting request. */
export interface WebLockInfo {
  readonly name: string;
  readonly mode: WebLockMode;
  /** All locks and requests of one node or client have the same value. It identifies the first of its sessions. */
  readonly clientId: string;
}

/** All held locks and all waiting requests. */
export interface WebLocksSnapshot {
  /** One item for each holder. */
  readonly held: readonly WebLockInfo[];
  /** The requests for each lock are in the order of its queue. */
  readonly pending: readonly WebLockInfo[];
}

/** Settings of a `WebLocks` object. */
export interface WebLocksSettings {
  /**
   * A namespace, as an origin is in browsers: the prefix is added to each name, and removed from names in results.
   * Default: none.
   */
  readonly prefix?: string | undefined;
}

/** Runs while the lock is held. Gets `null` if `ifAvailable` is set and the lock was not available. */
export type WebLockCallback<T> = (lock: WebLock | null) => T;

/** The provider calls for one mode. */
interface ModeOperations {
  wait(provider: LockProvider, name: string, options: AcquireOptions): Promise<LockHandle>;
  attempt(provider: LockProvider, name: string): Promise<LockHandle | null>;
}

/** Both modes use a reader-writer lock, because a name can only have one kind. */
const operationsByMode: Readonly<Record<WebLockMode, ModeOperations>> = {
  exclusive: {
    wait: (provider, name, options) => provider.acquireWriteLock(name, options),
    attempt: (provider, name) => provider.tryAcquireWriteLock(name),
  },
  shared: {
    wait: (provider, name, options) => provider.acquireReadLock(name, options),
    attempt: (provider, name) => provider.tryAcquireReadLock(name),
  },
};

/** Actor and reason that the cluster's events show for a stolen lock. The events also have the session. */
const stealing = { actor: 'web-locks', reason: 'steal' };

/**
 * How long `query` waits for earlier requests to reach their queues, in milliseconds. There must be a limit, because
 * `onQueued` is not called if the position cannot be read.
 */
const arrivalMsMax = 5_000;

/** Modes in the lock table that are shared. */
const sharedModes: ReadonlySet<string> = new Set(['R']);

/**
 * Implements `navigator.locks` of the Web Locks API on top of a provider, for all processes of a cluster.
 *
 * @example
 * ```ts
 * import { WebLocks } from 'holdfast/web-locks';
 *
 * const locks = new WebLocks(holdfast, { prefix: 'shop/' });
 * await locks.request('invoices', () => work());
 * ```
 */
export class WebLocks {
  readonly #provider: LockProvider;
  readonly #prefix: string;
  /** One promise for each request that is on its way. It resolves when the request is in its queue or has an outcome. */
  readonly #arrivals = new Set<Promise<void>>();

  /**
   * The object does not close the provider.
   *
   * @throws Synchronously: a TypeError for misplaced options, or if `prefix` is not a string.
   */
  constructor(provider: LockProvider, settings: WebLocksSettings = {}) {
    // biome-ignore lint/complexity/noArguments: surplus arguments are checked, and must not be declared.
    denySurplusOptions('new WebLocks', arguments, 2, prefixAdvice);
    const foreign = hasKnownOption(settings, ['prefix']) ? undefined : foreignInputIn(settings, ['prefix']);
    if (foreign !== undefined) throw wrongType(`new WebLocks takes { prefix }, not ${foreign}: ${prefixAdvice}`);
    warnOfUnknownOptions('new WebLocks', settings, ['prefix']);
    const { prefix = '' } = settings ?? {};
    if (typeof prefix !== 'string') throw wrongType('prefix must be a string');
    this.#provider = provider;
    this.#prefix = prefix;
  }

  /**
   * Runs `callback` when the lock is granted, holds the lock until the result has settled, and then settles in the same
   * way.
   *
   * @example
   * ```ts
   * await locks.request('cleanup', { ifAvailable: true }, async (lock) => {
   *   if (lock !== null) await work(lock.signal);
   * });
   * ```
   * @throws Rejects with a TypeError for invalid arguments, and with a `NotSupportedError` for names and combinations
   * of options that the specification forbids.
   * @throws Rejects with the reason of `signal` if it aborts before the grant.
   * @throws Rejects with an `AbortError` as soon as the lock is lost. Its `cause` says why, and the callback keeps
   * running.
   * @throws Rejects with another {@link LockError} like {@link DistributedLock.acquire}.
   */
  request<T>(name: string, callback: WebLockCallback<T>): Promise<Awaited<T>>;
  /** The same, with options. */
  request<T>(name: string, options: WebLockOptions, callback: WebLockCallback<T>): Promise<Awaited<T>>;
  async request<T>(
    name: string,
    first: WebLockOptions | WebLockCallback<T>,
    second?: WebLockCallback<T>,
  ): Promise<Awaited<T>> {
    const callback = second ?? first;
    if (typeof name !== 'string') throw wrongType(`a name must be a string, not ${typeof name}`);
    if (typeof callback !== 'function')
      throw wrongType('request(name, options?, callback): callback must be a function');
    checkWork(callback, 'the callback of request');
    const resolved = convertOptions(second === undefined ? undefined : first);
    const refusal = optionsError(name, resolved);
    if (refusal !== undefined) throw refusal;
    const handle = await this.#tracked((onQueued) => this.#ask(this.#prefix + name, resolved, onQueued));
    if (handle === null) return await callback(null);
    return await holding(handle, async () => {
      const { fencingToken, signal, loss } = handle;
      // A grant and its loss can arrive together.
      if (loss !== undefined) throw loss;
      return await callback({ name, mode: resolved.mode, fencingToken, signal });
    });
  }

  /**
   * Resolves to the held locks and waiting requests, including the earlier requests of this object. Each lock is
   * consistent with its queue, but different locks may be read at different times.
   *
   * @example
   * ```ts
   * const { held, pending } = await locks.query();
   * ```
   * @throws Rejects like {@link LockProvider.list}.
   */
  async query(options?: SignalOptions): Promise<WebLocksSnapshot> {
    const signal = signalIn(options, 'query');
    await cancellable({ signal, what: 'the query', outcome: 'not-applied' }, () => this.#whenArrived());
    return this.#snapshot(signal);
  }

  /** Starts again if another cluster answers than at first. */
  async #snapshot(signal: AbortSignal | undefined): Promise<WebLocksSnapshot> {
    const held: WebLockInfo[] = [];
    const pending: WebLockInfo[] = [];
    const pageRows = (providerGateways.get(this.#provider)?.pages ?? defaultPageLimits).listRows;
    let first: object | undefined;
    let after: string | undefined;
    do {
      const page = await this.#provider.list({ prefix: this.#prefix, limit: pageRows, after, signal });
      first ??= page;
      if (isOfOtherCluster(first, page)) return this.#snapshot(signal);
      const { locks } = page;
      for (const { name, holders, waiting } of locks) {
        const whole = waiting === 0 ? { holders, queue: [] } : await this.#provider.inspect(name, { signal });
        if (isOfOtherCluster(first, whole)) return this.#snapshot(signal);
        for (const each of whole.holders) held.push(this.#infoOf(name, each));
        for (const each of whole.queue) pending.push(this.#infoOf(name, each));
      }
      after = locks.length < pageRows ? undefined : locks.at(-1)?.name;
    } while (after !== undefined);
    return { held, pending };
  }

  async #whenArrived(): Promise<void> {
    if (this.#arrivals.size === 0) return;
    await raceClock(systemClock, arrivalMsMax, Promise.all(this.#arrivals));
  }

  /** Makes a request, and keeps it among `#arrivals` until it has arrived. */
  async #tracked<T>(ask: (onQueued: () => void) => Promise<T>): Promise<T> {
    const { promise: arrival, resolve: arrived } = Promise.withResolvers<void>();
    this.#arrivals.add(arrival);
    void arrival.then(() => this.#arrivals.delete(arrival));
    try {
      return await ask(arrived);
    } finally {
      arrived();
    }
  }

  async #ask(
    name: string,
    { mode, ifAvailable, steal, signal }: ResolvedWebLockOptions,
    onQueued: () => void,
  ): Promise<LockHandle | null> {
    if (steal) return this.#provider.stealWriteLock(name, stealing);
    const operations = operationsByMode[mode];
    if (ifAvailable) return operations.attempt(this.#provider, name);
    try {
      return await operations.wait(this.#provider, name, { signal, onQueued });
    } catch (error) {
      if (error instanceof CancelledError && signal?.aborted === true) throw signal.reason;
      throw error;
    }
  }

  #infoOf(name: string, who: HolderView | WaiterView): WebLockInfo {
    return {
      name: name.slice(this.#prefix.length),
      mode: sharedModes.has(who.mode) ? 'shared' : 'exclusive',
      clientId: `${who.label}#${who.firstSession ?? who.session}`,
    };
  }
}

/** Settles as `work` does once the lock is released. Rejects immediately if the lock is lost. */
const holding = <T>(handle: LockHandle, work: () => Promise<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    const about = { lock: handle.name };
    let isLost = false;
    handle.on('lost', (error) => {
      isLost = true;
      reject(stolen(afterEffect(error)));
    });
    released(handle, work).then(resolve, (err: unknown) => {
      // The promise has already been rejected because of the loss, so the error of the callback has no other receiver.
      if (isLost && !isAbortOf(handle.signal, err)) {
        report(silentLogger, { logLevel: 'error', text: 'a callback threw after its lock was lost', err, about });
      }
      reject(err);
    });
  });

const released = async <T>(handle: LockHandle, work: () => Promise<T>): Promise<T> => {
  let result: T;
  const endWork = beginWork(handle);
  try {
    result = checkWorkResult(await work(), 'the callback of request');
  } catch (error) {
    endWork({ error });
    await handle.releaseQuietly();
    throw afterEffect(error);
  }
  endWork();
  try {
    await handle.release();
  } catch (error) {
    if (error instanceof LockLostError) throw stolen(error);
    // The release is not confirmed yet and is repeated in the background.
    if (!(error instanceof TimeoutError)) throw error;
  }
  return result;
};

/** Processes with different prefixes do not exclude each other. */
const prefixAdvice =
  'remove it, or pass { prefix } as argument 2, which renames the locks, so all processes must change at once';

/** The error that the specification defines for a stolen lock. */
const stolen = (cause: LockLostError): DOMException => new DOMException(cause.message, { name: 'AbortError', cause });

/** The options of one request, with defaults. */
interface ResolvedWebLockOptions {
  readonly mode: WebLockMode;
  readonly ifAvailable: boolean;
  readonly steal: boolean;
  readonly signal: AbortSignal | undefined;
}

/** Converts options as browsers do. Throws a TypeError for invalid values. */
const convertOptions = (options: unknown): ResolvedWebLockOptions => {
  if (options !== undefined && options !== null && typeof options !== 'object' && typeof options !== 'function') {
    throw wrongType(`options must be an object, not ${typeof options}`);
  }
  warnOfUnknownOptions('request', options, ['mode', 'ifAvailable', 'steal', 'signal']);
  // The members are read one by one, as browsers do, so that inherited members and getters count. A copy of the object
  // would lose them.
  const given: Readonly<Record<string, unknown>> = Object(options ?? {});
  const { ifAvailable, mode = 'exclusive', signal, steal } = given;
  if (mode !== 'exclusive' && mode !== 'shared') {
    throw wrongType(`mode must be "exclusive" or "shared", not ${String(mode)}`);
  }
  return { mode, ifAvailable: Boolean(ifAvailable), steal: Boolean(steal), signal: checkSignal(signal) };
};

/**
 * Returns the error for the first rule of the specification that the request breaks, or undefined if it breaks none.
 */
const optionsError = (name: string, { mode, ifAvailable, steal, signal }: ResolvedWebLockOptions): unknown => {
  if (name.startsWith('-')) return notSupported('names that begin with "-" are reserved');
  if (steal && ifAvailable) return notSupported('steal and ifAvailable exclude each other');
  if (steal && mode !== 'exclusive') return notSupported('steal is for exclusive locks only');
  if (signal !== undefined && (steal || ifAvailable)) {
    return notSupported('signal cannot be used with steal or ifAvailable');
  }
  return signal?.aborted === true ? signal.reason : undefined;
};

/** The error for requests that the specification or this implementation does not support. */
const notSupported = (message: string): DOMException => new DOMException(message, 'NotSupportedError');
