import { Inject, Optional, SetMetadata } from '@nestjs/common';
import { DiscoveryService, MetadataScanner, ModulesContainer } from '@nestjs/core';
import {
  checkAcquireOptions,
  type LockHandle,
  type ReentrantOptions,
  type TickOptions,
} from '../../api/locks/index.ts';
import type { HoldfastProvider } from '../../api/provider/index.ts';
import { ShuttingDownError, wrongType } from '../../errors.ts';
import { NameTemplate } from '../name-template.ts';
import { checkJob, ManualCalls, manualCallText } from '../scheduled-job.ts';
import { callValues } from './call-values.ts';
import { runUnder } from './current-lock.ts';
import { callUnderLock } from './locked-call.ts';
import { consume } from './nest-results.ts';
import { parameterNames } from './parameter-names.ts';
import { HoldfastRuntime, type LeaderMetadata, leaderKey, RuntimeWithoutModule } from './runtime.ts';
import { type AnyMethod, methodDecorator } from './wrap-method.ts';

/** The token of the node or client, for `app.get(HOLDFAST)` and `overrideProvider(HOLDFAST)`. */
export const HOLDFAST: unique symbol = Symbol('HOLDFAST');

/** Injects the node or client: `constructor(@InjectHoldfast() private readonly holdfast: HoldfastNode)`. */
export const InjectHoldfast = (): ParameterDecorator & PropertyDecorator => Inject(HOLDFAST);

/**
 * Runs a method while it holds an exclusive lock. `:id` in the name is the parameter `id` of the method, or the field `id`
 * of an argument if no other argument can be meant; a function makes the name from all arguments. The call rejects as
 * `lock.use` does. If the method returns an Observable or a stream, that keeps the lock until it has ended.
 */
export function WithLock(name: string | ((...args: never[]) => string), options?: ReentrantOptions): MethodDecorator {
  checkAcquireOptions(options);
  return methodDecorator('WithLock', (method, target, key) => {
    const runtimeOf = injectRuntime(target, key);
    const nameFor = typeof name === 'function' ? callWith(name) : nameFrom(new NameTemplate(name), method, key);
    return async function (...args) {
      const call = { runtime: runtimeOf(this), nameOf: () => nameFor(args), options };
      return await callUnderLock(call, () => method.apply(this, args));
    };
  });
}

/**
 * For a method with `@Cron`: runs it once for each scheduled time, however many processes have the schedule. See
 * `oncePerTick` of nodes and clients, also for the required option `at`.
 */
export function OncePerTick(name: string, options: TickOptions): MethodDecorator {
  return methodDecorator('OncePerTick', (method, target, key) => {
    checkJob(name, method, options);
    const runtimeOf = injectRuntime(target, key);
    const callsOf = new WeakMap<object, ManualCalls>();
    return async function replaced(...args) {
      const runtime = runtimeOf(this);
      const { isTicking } = runtime;
      const slot = await runtime.scheduledTimeOf(Reflect.get(this, key));
      const calls = callsOf.get(this) ?? new ManualCalls(runtime.startedAt);
      callsOf.set(this, calls);
      const isManual = calls.isManual(slot) && !isTicking;
      let hasBegun = false;
      const work = (handle: LockHandle): Promise<unknown> => {
        hasBegun = true;
        return runUnder(handle, async () => consume(await method.apply(this, args)));
      };
      const tick = (signal: AbortSignal) => runtime.provider.oncePerTick(name, slot, work, { ...options, signal });
      try {
        const result = await runtime.job(runtime.tickWaits.run(options.signal, tick));
        if (result.ran) return result.value;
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
 * Runs a method in one process of the fleet at a time, from the start of the application on. It gets the `Leadership` and a
 * signal, and keeps the office until it returns. See `lead` of `Election.run`.
 */
export function OnLeader(election: string, { value }: OnLeaderOptions = {}): MethodDecorator {
  const metadata: LeaderMetadata = { election, value };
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
    instance.holdfastRuntime ??= new RuntimeWithoutModule(provider, {
      discovery: new DiscoveryService(modules),
      scanner: new MetadataScanner(),
    });
    return instance.holdfastRuntime;
  };
}

const callWith =
  (name: (...args: never[]) => string) =>
  (args: readonly unknown[]): string =>
    Reflect.apply(name, undefined, args);

function nameFrom(template: NameTemplate, method: AnyMethod, key: string): (args: readonly unknown[]) => string {
  const parameters = parameterNames(method);
  return (args) => template.fill(callValues(key, parameters, args));
}
