/** A plugin for Fastify that runs routes under locks: `holdfast/fastify`. */

import type { FastifyInstance, FastifyPluginCallback, FastifyRequest, RouteOptions } from 'fastify';
import { InvalidNameError, LockError, wrongType } from '../errors.ts';
import { Holdfast, type HoldfastNode } from '../holdfast.ts';
import type { LockHandle, ReentrantOptions } from '../locks/index.ts';
import type { ConnectOptions, HoldfastOptions } from '../options.ts';
import type { HoldfastClient } from '../provider/index.ts';
import { runHandler } from './fastify-handler.ts';
import { fieldOf, NameTemplate } from './name-template.ts';

declare module 'fastify' {
  interface FastifyInstance {
    /** The node or client of `holdfast/fastify`. */
    readonly holdfast: HoldfastNode | HoldfastClient;
  }
  interface FastifyRequest {
    /** The handle of the route's `config.lock`; null without one. */
    lock: LockHandle | null;
  }
  interface FastifyContextConfig {
    /** Runs the handler of the route while it holds this lock. `:id` is the parameter `id` of the route. */
    lock?: string | RouteLock;
  }
}

/** The lock of a route, with options of `lock.use`. */
export interface RouteLock extends ReentrantOptions {
  readonly name: string;
}

/** Options of `Holdfast.connect` if they have `endpoints`, otherwise those of `Holdfast.open`; or a node or client. */
export type HoldfastPluginOptions =
  | HoldfastOptions
  | ConnectOptions
  | { readonly provider: HoldfastNode | HoldfastClient };

/** Status 503: the client can try again later. */
const unavailable = { statusCode: 503 };

/** Marks the `config` of routes whose handler takes the lock. */
const locking = Symbol('holdfast.locking');

/** How long handlers may go on when the application closes. Fastify waits only for those whose client is connected. */
const graceMs = 10_000;

const setUp = async (app: FastifyInstance, options: HoldfastPluginOptions): Promise<void> => {
  const isGiven = 'provider' in options;
  const provider = isGiven ? options.provider : await start(options);
  app.decorate('holdfast', { getter: () => provider });
  app.decorateRequest('lock', null);
  const held = new Set<LockHandle>();
  app.addHook('onRoute', (route) => lockRoute(provider, route, held));
  app.addHook('onRequest', (request, _reply, done) => done(missedRouteError(request)));
  if (!isGiven) app.addHook('onClose', () => provider.close({ gracePeriod: held.size > 0 ? graceMs : 0 }));
};

/**
 * A plugin for Fastify: `await app.register(holdfastPlugin, { dataDir: './data' })`. It sets `app.holdfast` and closes it after
 * the last request, unless you passed a `provider` of your own. Await it before the routes that have a `config.lock`. If
 * such a lock is not granted, the answer has the status 503.
 */
export const holdfastPlugin: FastifyPluginCallback<HoldfastPluginOptions> = Object.assign(
  (app: FastifyInstance, options: HoldfastPluginOptions, done: (error?: Error) => void): void => {
    setUp(app, options).then(() => done(), done);
  },
  // As the package fastify-plugin sets them: the decorators and hooks are for the whole application.
  { [Symbol.for('skip-override')]: true, [Symbol.for('fastify.display-name')]: 'holdfast' },
);

const start = (options: HoldfastOptions | ConnectOptions): Promise<HoldfastNode | HoldfastClient> =>
  'endpoints' in options ? Holdfast.connect(options) : Holdfast.open(options);

/** Fastify shows a plugin only the routes that are declared after it was loaded. Others would run without their lock. */
function missedRouteError({ routeOptions: { config, url } }: FastifyRequest): Error | undefined {
  if (config?.lock === undefined || locking in config) return undefined;
  return wrongType(`the route ${url} cannot take its lock: declare it after "await app.register(holdfastPlugin, ...)"`);
}

function lockRoute(provider: HoldfastNode | HoldfastClient, route: RouteOptions, held: Set<LockHandle>): void {
  const config = route.config?.lock;
  if (config === undefined) return;
  const { name, ...options } = typeof config === 'string' ? { name: config } : config;
  const template = new NameTemplate(name);
  const acquire = async ({ params }: FastifyRequest): Promise<LockHandle> => {
    const filled = template.fill((parameter) => fieldOf(params, parameter));
    return await provider.acquireLock(filled, options);
  };
  const { handler } = route;
  // A copy, because routes can share their `config`.
  Object.assign(route, { config: { ...route.config, [locking]: true } });
  route.handler = async function (request, reply) {
    const handle = await acquire(request).catch(throwWithStatus);
    request.lock = handle;
    held.add(handle);
    try {
      // A time limit of the application may have answered during the wait.
      if (reply.sent) return undefined;
      return await runHandler(() => Reflect.apply(handler, this, [request, reply]), reply);
    } finally {
      held.delete(handle);
      await handle[Symbol.asyncDispose]();
    }
  };
}

function throwWithStatus(error: unknown): never {
  if (error instanceof InvalidNameError) throw Object.assign(error, { statusCode: 400 });
  throw error instanceof LockError && error.retryable ? Object.assign(error, unavailable) : error;
}
