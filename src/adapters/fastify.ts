/** A plugin for Fastify that runs routes under locks: `holdfast/fastify`. */

import type { FastifyInstance, FastifyPluginCallback, FastifyReply, FastifyRequest, RouteOptions } from 'fastify';
import { checkWork, type LockHandle, type ReentrantOptions } from '../api/locks/index.ts';
import type { FleetProvider, HoldfastClient, HoldfastProvider } from '../api/provider/index.ts';
import { wrongType } from '../errors.ts';
import type { HoldfastNode } from '../holdfast.ts';
import type { ConnectOptions, HoldfastOptions, JoiningOptions, SharedNodeOptions } from '../options.ts';
import { warnOfUnknownOptions } from '../platform/index.ts';
import { closingWaitMs, finishWork, keptIn, LockWaits } from './application/lock-waits.ts';
import { NameTemplate } from './application/name-template.ts';
import { type HttpCaller, httpCaller, isDisconnect, whileConnected } from './connection/disconnect.ts';
import { neutralizeErrors } from './fastify/errors.ts';
import { runHandler } from './fastify/handler.ts';
import { startProvider } from './fastify/start.ts';
import { refusal } from './refusals/neutral-error.ts';
import { lockForRequest, type RequestLock } from './routes/request-lock.ts';
import { checkRouteLock, type RouteWait } from './routes/route-lock.ts';

declare module 'fastify' {
  interface FastifyInstance {
    /**
     * The node or client of `holdfast/fastify`. With `join: 'auto'` or `shared: true` it is a `FleetProvider`, which has all
     * the calls that this type allows. Narrow it with `instanceof FleetProvider` for the others.
     */
    readonly holdfast: HoldfastNode | HoldfastClient;
  }
  interface FastifyRequest {
    /** The handle of the route's `config.lock`; null without one. */
    lock: LockHandle | null;
  }
  interface FastifyContextConfig {
    /** Runs the handler of the route while it holds this lock. `:id` is the parameter `id` of the route. */
    lock?: string | RouteLock | ComputedRouteLock;
  }
}

/** The lock of a route, with options of `lock.use`. */
export interface RouteLock extends ReentrantOptions {
  /** The name of the lock. `:id` is the parameter `id` of the route. */
  readonly name: string;
  /**
   * Ends the wait for the lock if the response closes first, as when the client leaves. The handler then does not run.
   * A handler that has begun keeps its lock. Default: false.
   */
  readonly cancelOnDisconnect?: boolean | undefined;
}

/** The lock of a route whose name is computed by a function, for names that a template cannot express. */
export interface ComputedRouteLock extends ReentrantOptions {
  /**
   * Returns the name of the lock for a request. It is a method, so that it can declare the types of its route's
   * parameters.
   */
  name(request: FastifyRequest): string;
  /** See {@link RouteLock.cancelOnDisconnect}. */
  readonly cancelOnDisconnect?: boolean | undefined;
}

/** Options of `Holdfast.connect` if they have `endpoints`, otherwise those of `Holdfast.open`; or a node or client. */
export type HoldfastPluginOptions =
  | HoldfastOptions
  | SharedNodeOptions
  | JoiningOptions
  | ConnectOptions
  | { readonly provider: HoldfastNode | HoldfastClient | FleetProvider };

/** Marks the `config` of routes whose handler takes the lock, also for another copy of this package. */
const locking = Symbol.for('holdfast.locking');

/** What the routes of an application share. */
interface RouteLocks {
  readonly provider: HoldfastProvider;
  readonly waits: LockWaits;
  /** The handlers that have their lock. */
  readonly running: Set<Promise<unknown>>;
}

/** The last three are Fastify's own. */
const optionsWithProvider = ['provider', 'prefix', 'logLevel', 'logSerializers'];

const setUp = async (app: FastifyInstance, options: HoldfastPluginOptions): Promise<void> => {
  if ('provider' in options) warnOfUnknownOptions('holdfastPlugin with a provider', options, optionsWithProvider);
  const running = new Set<Promise<unknown>>();
  // Fastify waits only for handlers whose client is connected.
  const beforeClose = (): Promise<void> => finishWork(running);
  const provider = 'provider' in options ? options.provider : await startProvider(app, options, beforeClose);
  const waits = new LockWaits(closingWaitMs);
  // The declared type lacks `FleetProvider`, because adding it would break programs that rely on the two others.
  app.decorate<HoldfastProvider, string>('holdfast', { getter: () => provider });
  app.decorateRequest('lock', null);
  app.addHook('onRoute', neutralizeErrors);
  app.addHook('onRoute', (route) => lockRoute({ provider, waits, running }, route));
  rootOf(app).addHook('onRequest', (request, _reply, done) => done(missedRouteError(request)));
  app.addHook('preClose', async () => waits.close());
};

/**
 * A plugin for Fastify. It sets `app.holdfast` and closes it after the last request, unless you passed a `provider` of
 * your own. Await it before the routes that have a `config.lock`. Their handlers find the handle in `request.lock`. If
 * such a lock is not granted, the answer has the status 503.
 *
 * @example
 * ```ts
 * import Fastify from 'fastify';
 * import { holdfastPlugin } from 'holdfast/fastify';
 *
 * const app = Fastify();
 * await app.register(holdfastPlugin, { endpoints: ['127.0.0.1:7400'] });
 * const lock = { name: 'orders/:id', timeout: 2_000, cancelOnDisconnect: true };
 * app.post('/orders/:id/ship', { config: { lock } }, (request) => work(request.lock?.signal));
 * ```
 * @throws Rejects the registration like `Holdfast.open` or `Holdfast.connect`, and with {@link NotReadyError} if the
 * cluster is not ready within Fastify's `pluginTimeout`.
 */
export const holdfastPlugin: FastifyPluginCallback<HoldfastPluginOptions> = Object.assign(
  (app: FastifyInstance, options: HoldfastPluginOptions, done: (error?: Error) => void): void => {
    setUp(app, options).then(() => done(), done);
  },
  // As the package fastify-plugin sets them: the decorators and hooks are for the whole application.
  { [Symbol.for('skip-override')]: true, [Symbol.for('fastify.display-name')]: 'holdfast' },
);

/** Fastify gives each plugin an object that inherits from that of its parent. Hooks of the root are for all routes. */
function rootOf(app: FastifyInstance): FastifyInstance {
  const parent: FastifyInstance | null = Object.getPrototypeOf(app);
  return typeof parent?.addHook === 'function' ? rootOf(parent) : app;
}

/** Fastify shows a plugin only the routes that are declared after it, in its scope. Others would run without their lock. */
function missedRouteError({ routeOptions: { config, url } }: FastifyRequest): Error | undefined {
  if (config?.lock === undefined || locking in config) return undefined;
  return wrongType(
    `the route ${url} cannot take its lock: declare it after "await app.register(holdfastPlugin, ...)", ` +
      'and register that plugin on the application itself',
  );
}

function lockRoute(locks: RouteLocks, route: RouteOptions): void {
  const config = route.config?.lock;
  if (config === undefined) return;
  if (typeof config === 'function')
    throw wrongType('config.lock takes a function as its name: { name: (request) => ... }');
  const { name, ...wait } = checkRouteLock<string | ComputedRouteLock['name']>(config);
  const source = typeof name === 'function' ? name : new NameTemplate(name);
  const { handler } = route;
  checkWork(handler, `the handler of ${route.url}`);
  // A copy, because routes can share their `config`.
  Object.assign(route, { config: { ...route.config, [locking]: true } });
  route.handler = async function (request, reply) {
    const caller = httpCaller(request.raw, reply.raw);
    const nameOf = (): string => (source instanceof NameTemplate ? source.fillFrom(request.params) : source(request));
    const lock = await acquire(locks, nameOf, wait, { reply, caller });
    if (lock === undefined) return;
    const handled = lock.guard(async () => {
      request.lock = lock.handle;
      // A time limit of the application may have answered during the wait.
      if (reply.sent) return void (await lock.end());
      return await runHandler(() => Reflect.apply(handler, this, [request, reply]), { reply, caller, lock });
    });
    return await keptIn(locks.running, handled);
  };
}

/** Resolves to undefined if the wait was cancelled, and the request has its answer already. */
async function acquire(
  { provider, waits }: RouteLocks,
  nameOf: () => string,
  { options, cancelOnDisconnect }: RouteWait,
  { reply, caller }: { readonly reply: FastifyReply; readonly caller: HttpCaller },
): Promise<RequestLock | undefined> {
  const wait = (given: AbortSignal | undefined): Promise<RequestLock> =>
    waits.run(given, (signal) => lockForRequest(provider.acquireLock(nameOf(), { ...options, signal }), reply.log));
  try {
    return await (cancelOnDisconnect ? whileConnected(caller, options.signal, wait) : wait(options.signal));
  } catch (error) {
    if (isDisconnect(error) && reply.sent) return undefined;
    // The server has closed its idle connections already, and would wait for this one until its keep-alive ends.
    if (waits.isClosing && reply.request.raw.httpVersionMajor === 1) void reply.header('connection', 'close');
    throw refusal(error);
  }
}
