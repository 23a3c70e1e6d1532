import { Inject, Optional, SetMetadata } from '@nestjs/common';
import { DiscoveryService, ModulesContainer } from '@nestjs/core';
import { checkName } from '../../api/arguments.ts';
import { checkTickOptions, type LockHandle, type ReentrantOptions, type TickOptions } from '../../api/locks/index.ts';
import type { HoldfastProvider } from '../../api/provider/index.ts';
import { ShuttingDownError, wrongType } from '../../errors.ts';
import { warnOfUnknownOptions } from '../../platform/index.ts';
import { NameTemplate } from '../application/name-template.ts';
import { ManualCalls, manualCallText } from '../application/scheduled-job.ts';
import { checkWait } from '../routes/route-lock.ts';
import { callValues } from './call-values.ts';
import { runUnder } from './current-lock.ts';
import { trackCallers } from './http-callers.ts';
import { callUnderLock } from './locked-call.ts';
import { checkMethod, consume } from './nest-results.ts';
import { parameterNames } from './parameter-names.ts';
import { HoldfastRuntime, type LeaderMetadata, leaderKey, RuntimeWithoutModule } from './runtime.ts';
import { type AnyMethod, methodDecorator } from './wrap-method.ts';

/** The token of the node or client, for `app.get(HOLDFAST)` and `overrideProvider(HOLDFAST)`. */
export const HOLDFAST: unique symbol = Symbol('HOLDFAST');

/**
 * Injects the node or client. It never throws.
 *
 * @example
 * ```ts
 * import { InjectHoldfast } from 'holdfast/nestjs';
 *
 * class Orders {
 *   constructor(@InjectHoldfast() private readonly holdfast: HoldfastProvider) {}
 * }
 * ```
 */
export const InjectHoldfast = (): ParameterDecorator & PropertyDecorator => Inject(HOLDFAST);

/** Options of `WithLock`: those of `lock.use`, and one for HTTP. */
export interface WithLockOptions extends ReentrantOptions {
  /**
   * Ends the wait for the lock if the method is called for an HTTP request whose client leaves before it has its answer. The
   * method then does not run. One that has begun keeps its lock, and a call under another lock goes on. Default: false.
   */
  readonly cancelOnDisconnect?: boolean | undefined;
}

/**
 * Runs a method while it holds an exclusive lock. `:id` in the name is the parameter `id` of the method, or the field
 * `id` of an argument if no other argument can be meant; a function computes the name from all arguments. If the method
 * returns an Observable or a stream, that keeps the lock until it has ended.
 *
 * @example
 * ```ts
 * import { currentLock, WithLock } from 'holdfast/nestjs';
 *
 * class Orders {
 *   @WithLock('orders/:id', { timeout: 5_000 })
 *   async ship(id: string) {
 *     await work(currentLock()?.signal);
 *   }
 * }
 * ```
 * @throws Synchronously: a TypeError or RangeError for invalid options.
 * @throws Rejects a call of the method if the lock is not granted or is lost, as {@link DistributedLock.use} does.
 */
export function WithLock(
  name: string | ((...args: never[]) => string),
  options?: ReentrantOptions | WithLockOptions,
): MethodDecorator {
  const wait = checkWait(options);
  trackCallers();
  return methodDecorator('WithLock', (method, target, key) => {
    checkMethod(method, key);
    const runtimeOf = injectRuntime(target, key);
    const nameFor = nameFrom(name, method, key);
    return async function (...args) {
      const call = { runtime: runtimeOf(this), nameOf: () => nameFor(args), ...wait };
      return await callUnderLock(call, () => method.apply(this, args));
    };
  });
}

/**
 * For a method with `@Cron`: runs it once for each scheduled time, however many processes have the schedule.
 *
 * @example
 * ```ts
 * import { Cron } from '@nestjs/schedule';
 * import { OncePerTick } from 'holdfast/nestjs';
 *
 * class Reports {
 *   @Cron('0 3 * * *')
 *   @OncePerTick('report', { at: 'end' })
 *   async write() {
 *     await work();
 *   }
 * }
 * ```
 * @throws Synchronously, when the class is defined: a TypeError, RangeError or {@link InvalidNameError} for invalid
 * arguments.
 * @throws Rejects a call of the method like {@link HoldfastProvider.oncePerTick}.
 */
export function OncePerTick(name: string, options: TickOptions): MethodDecorator {
  return methodDecorator('OncePerTick', (method, target, key) => {
    checkName(name);
    checkMethod(method, key);
    checkTickOptions(options);
    const runtimeOf = injectRuntime(target, key);
    const callsOf = new WeakMap<object, ManualCalls>();
    return async function replaced(...args) {
      const runtime = runtimeOf(this);
      const { isTicking } = runtime;
      const slot = await runtime.scheduledTimeOf(Reflect.get(this, key));
      const calls = callsOf.getOrInsertComputed(this, () => new ManualCalls(runtime.startedAt));
      const isManual = calls.isManual(slot) && !isTicking;
      let hasBegun = false;
      // In an object, because `oncePerTick` refuses a generator, even one that has been run to its end.
      const work = (handle: LockHandle): Promise<{ readonly returned: unknown }> => {
        hasBegun = true;
        return runUnder(handle, async () => ({ returned: await consume(await method.apply(this, args)) }));
      };
      const tick = (signal: AbortSignal) => runtime.provider.oncePerTick(name, slot, work, { ...options, signal });
      try {
        const result = await runtime.keep('jobs', runtime.tickWaits.run(options.signal, tick));
        if (result.ran) return result.value.returned;
        if (isManual) runtime.logger.warn(`${key}(): ${manualCallText}`);
      } catch (error) {
        // Another process has the tick, or will have it.
        const isLeft = !hasBegun && runtime.tickWaits.isClosing && error instanceof ShuttingDownError;
        if (!isLeft) throw error;
      }
      return undefined;
    };
  });
}

/** Options of `OnLeader`. */
export interface OnLeaderOptions {
  /** Shown to observers of the election. */
  readonly value?: string | undefined;
}

/**
 * Runs a method in one process at a time, beginning when the application starts. It gets the
 * {@link Leadership} and a signal, and leads until it returns. See `lead` of {@link RunOptions}.
 *
 * @example
 * ```ts
 * import { OnLeader } from 'holdfast/nestjs';
 *
 * class Scheduler {
 *   @OnLeader('scheduler')
 *   async lead(leadership: Leadership, stop: AbortSignal) {
 *     await work(stop);
 *   }
 * }
 * ```
 * @throws Rejects the start of the application with a TypeError if the method also has a schedule. Errors of the method
 * are logged.
 */
export function OnLeader(election: string, options: OnLeaderOptions = {}): MethodDecorator {
  warnOfUnknownOptions('OnLeader', options, ['value']);
  const metadata: LeaderMetadata = { election, value: options?.value };
  return SetMetadata(leaderKey, metadata);
}

/** What Nest injects into an instance whose methods take locks. */
interface Injected {
  readonly holdfastProvider?: HoldfastProvider;
  readonly holdfastModules?: ModulesContainer;
  /** Absent if the application provides `HOLDFAST` itself. */
  holdfastRuntime?: HoldfastRuntime;
}

/** Lets Nest inject the runtime into instances of the class, under names that no other code uses. */
function injectRuntime(target: object, method: string): (instance: Injected) => HoldfastRuntime {
  Inject(HOLDFAST)(target, 'holdfastProvider');
  Inject(ModulesContainer)(target, 'holdfastModules');
  Inject(HoldfastRuntime)(target, 'holdfastRuntime');
  Optional()(target, 'holdfastRuntime');
  return (instance) => {
    const { holdfastProvider: provider, holdfastModules: modules } = instance ?? {};
    if (provider === undefined || modules === undefined) {
      throw wrongType(`${method}() needs an instance that Nest has made, with HoldfastModule in its application`);
    }
    instance.holdfastRuntime ??= new RuntimeWithoutModule(provider, new DiscoveryService(modules));
    return instance.holdfastRuntime;
  };
}

type NameOfCall = (args: readonly unknown[]) => string;

function nameFrom(name: string | ((...args: never[]) => string), method: AnyMethod, key: string): NameOfCall {
  if (typeof name === 'function') return (args) => Reflect.apply(name, undefined, args);
  const [template, parameters] = [new NameTemplate(name), parameterNames(method)];
  return (args) => template.fill(callValues(key, parameters, args));
}
