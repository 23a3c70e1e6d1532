import { AsyncLocalStorage } from 'node:async_hooks';
import { Inject, Module, type NestModule } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { type HttpCaller, httpCaller } from '../connection/disconnect.ts';
import { type AwaitedReply, limitAwaitedReply } from './awaited-reply.ts';

const storage = new AsyncLocalStorage<HttpCaller>();

/** Requests get an async context of their own only if a method has `@WithLock`. */
let isTracking = false;

/** From now on, `currentCaller` knows the requests that arrive. */
export function trackCallers(): void {
  isTracking = true;
}

/** The HTTP request for which the current code runs, if any. */
export const currentCaller = (): HttpCaller | undefined => storage.getStore();

/**
 * Runs each HTTP request in an async context that knows it, because a method with `@WithLock` can be in any provider. An
 * interceptor would not do: it changes how Nest treats the results and errors of all routes.
 */
export class HttpCallersModule implements NestModule {
  readonly #host: HttpAdapterHost;

  constructor(host: HttpAdapterHost) {
    this.#host = host;
  }

  /**
   * Nest calls it after it has added the body parsers, and before it adds the routes. It cannot depend on `isTracking`, because
   * a module can be loaded later. A test may have replaced the adapter by a stub that lacks any of these methods.
   */
  configure(): void {
    const adapter: Partial<HttpAdapterHost['httpAdapter']> | undefined = this.#host.httpAdapter;
    const platform = adapter?.getType?.();
    if (platform === 'express') adapter?.use?.(runFor);
    if (platform !== 'fastify') return;
    // Fastify's middleware runs before the body is read, which can lose the context.
    adapter
      ?.getInstance?.()
      ?.addHook?.('preHandler', (request: Raw<'request'>, reply: Raw<'response'> & AwaitedReply, next: () => void) => {
        if (isTracking) limitAwaitedReply(reply, { ...httpCaller(request.raw, reply.raw), outlastsAnswer: true });
        runFor(request.raw, reply.raw, next);
      });
  }
}

// The sources are compiled without decorators.
Inject(HttpAdapterHost)(HttpCallersModule, undefined, 0);
Module({})(HttpCallersModule);

type Raw<Part extends keyof HttpCaller> = { readonly raw: HttpCaller[Part] };

/** Work that a request leaves running after its answer inherits the context, and must not be cancelled. */
function runFor(request: HttpCaller['request'], response: HttpCaller['response'], next: () => void): void {
  if (isTracking) storage.run({ ...httpCaller(request, response), outlastsAnswer: true }, next);
  else next();
}
