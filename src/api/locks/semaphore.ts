// biome-ignore-all lint/complexity/noArguments: surplus arguments are checked, and must not be declared.

import { permitsMax } from '../../commands/index.ts';
import { outOfRange, wrongType } from '../../errors.ts';
import { foreignInputIn, warnOnce } from '../../platform/index.ts';
import { errorForAnswer, type Hold, type SessionPool } from '../../session/index.ts';
import { checkKeys, checkSignal, denyBareValue, denyCallback, type SignalOptions } from '../arguments.ts';
import {
  type AcquireTarget,
  acquireHandle,
  type LockContext,
  runWhileHeld,
  type Scope,
  scopeOf,
  tryAcquireHandle,
} from './acquire.ts';
import { type AcquireOptions, copyOptions } from './acquire-options.ts';
import { LockHandle } from './handle.ts';
import { checkGuard, type HoldReference } from './hold-reference.ts';
import { answerTo } from './immediate-request.ts';

/** Options of `createSemaphore`. */
export interface CreateSemaphoreOptions {
  /**
   * If the semaphore's limit in the cluster differs from `maxCount`, a call uses the cluster's limit instead of
   * failing. That takes another request for each limit that differs, within the call's `timeout`. Default: false.
   */
  readonly followLimit?: boolean | undefined;
}

/** Options for acquiring permits of a semaphore. */
export interface SemaphoreOptions extends AcquireOptions {
  /** How many permits to acquire, all or none: 1 to the semaphore's `maxCount`. Default: 1. */
  readonly permits?: number | undefined;
}

/** Options of a call that changes a setting for all processes. */
export interface GuardOptions extends SignalOptions {
  /**
   * A hold that must be current when the cluster makes the change. It can be a hold of any lock and of any process.
   * Otherwise nothing is changed, and the call rejects with a `FencedError`.
   */
  readonly guard?: HoldReference | undefined;
}

/**
 * Held permits of a semaphore, which are released together.
 *
 * @example
 * ```ts
 * await using handle = await holdfast.acquireSemaphore('renderers', 4, { permits: 2 });
 * console.log(handle.permits); // 2
 * ```
 */
export class SemaphoreHandle extends LockHandle {
  readonly #hold: Hold;

  /** Internal: use `acquire` or `tryAcquire` to get a handle. */
  constructor(hold: Hold, { logger, pool, verify }: LockContext) {
    super(hold, { logger, verify, ttlMs: pool.ttlMs, pool });
    this.#hold = hold;
  }

  /** The kind of the lock. */
  override get kind(): 'semaphore' {
    return 'semaphore';
  }

  /** The number of held permits. */
  get permits(): number {
    return this.#hold.permits;
  }

  /** @internal */
  protected override get shown(): Readonly<Record<string, unknown>> {
    return { ...super.shown, permits: this.permits };
  }
}

/**
 * A lock with a name and `maxCount` permits, of which each holder has one or more. Creating this object sends nothing
 * to the cluster. All requests wait in one queue, in order of arrival, so a request for many permits is not overtaken
 * by later ones for few. Not reentrant.
 *
 * All processes must use the same `maxCount`. While the semaphore is held or has waiters, and always after its limit
 * was changed, a request with a different `maxCount` is refused with a `SemaphoreLimitError`, unless it has
 * `followLimit`.
 *
 * @example
 * ```ts
 * const renderers = holdfast.createSemaphore('renderers', 4);
 * await renderers.use({ permits: 2 }, (handle) => work(handle.signal));
 * ```
 */
export class DistributedSemaphore {
  readonly name: string;
  /** The total number of permits, as given to `createSemaphore`. */
  readonly maxCount: number;
  readonly #followsLimit: boolean;
  readonly #context: LockContext;

  /** Internal: use `createSemaphore`, which checks the name and the count. */
  constructor(name: string, maxCount: number, context: LockContext, options?: CreateSemaphoreOptions) {
    this.#followsLimit = followLimitIn(options);
    this.name = name;
    this.maxCount = maxCount;
    this.#context = context;
  }

  /** @internal */
  get followsLimit(): boolean {
    return this.#followsLimit;
  }

  /**
   * Acquires permits, and waits until enough are free and all earlier requests have been granted.
   *
   * @example
   * ```ts
   * await using handle = await holdfast.createSemaphore('renderers', 4).acquire({ permits: 2, timeout: 5_000 });
   * ```
   * @throws Synchronously: a TypeError or RangeError for invalid options, or if `permits` is not between 1 and
   * `maxCount`.
   * @throws Rejects like {@link DistributedLock.acquire}, and with {@link SemaphoreLimitError} if the semaphore has a
   * different `maxCount`, or with `followLimit`, fewer permits in total than the call needs.
   */
  acquire(options?: SemaphoreOptions): Promise<SemaphoreHandle> {
    denyCallback('acquire', arguments, 1);
    const { permits, rest } = this.#split(options);
    return acquireHandle(this.#context, this.#target(permits), rest);
  }

  /**
   * Like {@link DistributedSemaphore.acquire}, but makes one attempt. Resolves to `null` if too few permits are free or
   * other requests wait.
   */
  tryAcquire(options?: SemaphoreOptions): Promise<SemaphoreHandle | null> {
    denyCallback('tryAcquire', arguments, 1);
    const { permits, rest } = this.#split(options);
    return tryAcquireHandle(this.#context, this.#target(permits), rest);
  }

  /** Like {@link DistributedLock.use}: holds permits while `fn` runs. */
  use<T>(fn: Scope<SemaphoreHandle, T>): Promise<T>;
  /** The same, with options for the acquire. */
  use<T>(options: SemaphoreOptions | undefined, fn: Scope<SemaphoreHandle, T>): Promise<T>;
  use<T>(first: SemaphoreOptions | undefined | Scope<SemaphoreHandle, T>, second?: Scope<SemaphoreHandle, T>) {
    const { options, fn } = scopeOf(first, second, arguments, 2);
    return this.acquire(options).then((handle) => runWhileHeld(handle, fn, this.#context.logger));
  }

  #split(options: SemaphoreOptions | undefined): {
    readonly permits: number;
    readonly rest: AcquireOptions | undefined;
  } {
    // A value that is not an object is rejected with the other options.
    if (typeof options !== 'object' || options === null) return { permits: 1, rest: options };
    denyBareValue('an acquire', options);
    const { permits = 1, ...rest } = copyOptions(options, ['permits']);
    return { permits: checkPermits(permits, this), rest };
  }

  #target(permits: number): AcquireTarget<SemaphoreHandle> {
    const { name, maxCount, followsLimit } = this;
    return {
      name,
      parts: [{ name, mode: 'S', permits, limit: maxCount }],
      followed: followsLimit ? [name] : undefined,
      shown: () => `semaphore ${JSON.stringify(name)} (${permits} of ${followsLimit ? 'its' : maxCount} permits)`,
      handleOf: (hold) => new SemaphoreHandle(hold, this.#context),
    };
  }
}

/** Throws a TypeError for other options. A value that is no object, such as the index that a callback gets, causes a warning. */
function followLimitIn(options: unknown): boolean {
  if (options === undefined || options === null) return false;
  const remedy = 'pass other options to acquire or use';
  if (typeof options !== 'object' || Array.isArray(options)) {
    warnOnce(`createSemaphore ignores its argument 3: it takes { followLimit }; ${remedy}`);
    return false;
  }
  const foreign = foreignInputIn(options, ['followLimit']);
  if (foreign !== undefined) throw wrongType(`createSemaphore takes { followLimit }, not ${foreign}: ${remedy}`);
  const followLimit: unknown = Reflect.get(options, 'followLimit');
  if (followLimit === undefined || typeof followLimit === 'boolean') return followLimit === true;
  throw wrongType(`followLimit must be true or false, not ${typeof followLimit}`);
}

/** Returns the number of permits. Throws a TypeError or RangeError unless it is 1 to the semaphore's `maxCount`. */
export const checkPermits = (
  permits: unknown,
  { name, maxCount }: { readonly name: string; readonly maxCount: number },
): number => {
  if (typeof permits !== 'number') throw wrongType(`permits must be a number, not ${typeof permits}`);
  if (Number.isInteger(permits) && permits >= 1 && permits <= maxCount) return permits;
  const shown = `semaphore ${JSON.stringify(name)}`;
  throw outOfRange(`permits must be a whole number from 1 to ${maxCount}, all that ${shown} has, not ${permits}`);
};

/** Returns the total number of permits. Throws a TypeError or RangeError unless a semaphore can have that many. */
export const checkMaxCount = (maxCount: unknown): number => {
  if (typeof maxCount !== 'number') throw wrongType(`maxCount must be a number, not ${typeof maxCount}`);
  if (Number.isInteger(maxCount) && maxCount >= 1 && maxCount <= permitsMax) return maxCount;
  throw outOfRange(`maxCount must be a whole number from 1 to ${permitsMax}, not ${maxCount}`);
};

/** Sets how many permits a semaphore has. See `LockProvider.changeSemaphoreLimit`. */
export async function changeSemaphoreLimit(
  pool: SessionPool,
  { name, limit }: { readonly name: string; readonly limit: number },
  options: GuardOptions = {},
): Promise<void> {
  checkKeys(options, ['guard', 'signal'], 'a change of a limit');
  const signal = checkSignal(options.signal);
  const guard = options.guard === undefined ? undefined : checkGuard(options.guard);
  const request = { kind: 'limit', name, limit } as const;
  const params = {
    body: guard === undefined ? request : ({ kind: 'guarded', guard, request } as const),
    undone: `the limit of semaphore ${JSON.stringify(name)} was not changed`,
  };
  const answer = await answerTo(pool, params, { signal, what: `the change of the limit of ${JSON.stringify(name)}` });
  const parts = [{ name, mode: 'S', permits: 1, limit }] as const;
  if (answer.kind !== 'limit-changed') throw errorForAnswer({ name, parts, guard }, answer);
}
