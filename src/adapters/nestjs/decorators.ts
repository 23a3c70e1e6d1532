import { Inject, SetMetadata } from '@nestjs/common';
import { CancelledError, wrongType } from '../../errors.ts';
import type { ReentrantOptions, TickOptions } from '../../locks/index.ts';
import { fieldOf, NameTemplate } from '../name-template.ts';
import { runUnder } from './current-lock.ts';
import { parameterNames } from './parameter-names.ts';
import { HoldfastRuntime, type LeaderMetadata, leaderKey } from './runtime.ts';
import { type AnyMethod, methodDecorator } from './wrap-method.ts';

/** The token of the node or client, for `app.get(HOLDFAST)` and `overrideProvider(HOLDFAST)`. */
export const HOLDFAST: unique symbol = Symbol('HOLDFAST');

/** Injects the node or client: `constructor(@InjectHoldfast() private readonly holdfast: HoldfastNode)`. */
export const InjectHoldfast = (): ParameterDecorator & PropertyDecorator => Inject(HOLDFAST);

/**
 * Runs a method while it holds an exclusive lock. `:id` in the name is the parameter `id` of the method, or the field `id`
 * of one of its arguments; a function makes the name from all arguments. The call rejects as `lock.use` does.
 */
export function WithLock(name: string | ((...args: never[]) => string), options?: ReentrantOptions): MethodDecorator {
  return methodDecorator('WithLock', (method, target, key) => {
    const runtimeOf = injectRuntime(target, key);
    const nameFor = typeof name === 'string' ? nameFrom(new NameTemplate(name), method) : callWith(name);
    return async function (...args) {
      const runtime = runtimeOf(this);
      const lock = runtime.provider.createLock(nameFor(args));
      const work = (): unknown => method.apply(this, args);
      return runtime.run((signal) => lock.use({ signal, ...options }, (handle) => runUnder(handle, work)));
    };
  });
}

/**
 * For a method with `@Cron`: runs it once for each scheduled time, however many processes have the schedule. See
 * `oncePerTick` of nodes and clients, also for the required option `at`.
 */
export function OncePerTick(name: string, options: TickOptions): MethodDecorator {
  return methodDecorator('OncePerTick', (method, target, key) => {
    const runtimeOf = injectRuntime(target, key);
    return async function replaced(...args) {
      const runtime = runtimeOf(this);
      const slot = await runtime.scheduledTimeOf(Reflect.get(this, key));
      const work = (): unknown => method.apply(this, args);
      return runtime.run(async (signal) => {
        try {
          const all = { signal, ...options };
          const result = await runtime.provider.oncePerTick(name, slot, (handle) => runUnder(handle, work), all);
          return result.ran ? result.value : undefined;
        } catch (error) {
          // Another process has the tick, or will have it.
          if (signal.aborted && error instanceof CancelledError) return undefined;
          throw error;
        }
      });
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

/** Lets Nest inject the runtime into instances of the class, under a name that no other code uses. */
function injectRuntime(target: object, method: string): (instance: object) => HoldfastRuntime {
  const property = 'holdfastRuntime';
  Inject(HoldfastRuntime)(target, property);
  return (instance) => {
    const runtime = fieldOf(instance, property);
    if (runtime instanceof HoldfastRuntime) return runtime;
    throw wrongType(`${method}() needs an instance that Nest has made, with HoldfastModule in its application`);
  };
}

const callWith =
  (name: (...args: never[]) => string) =>
  (args: readonly unknown[]): string =>
    Reflect.apply(name, undefined, args);

function nameFrom(template: NameTemplate, method: AnyMethod): (args: readonly unknown[]) => string {
  const parameters = parameterNames(method);
  return (args) =>
    template.fill((name) => {
      const place = parameters.indexOf(name);
      if (place >= 0) return args[place];
      return args.map((arg) => fieldOf(arg, name)).find((value) => value !== undefined);
    });
}
