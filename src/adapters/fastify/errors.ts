import type { FastifyInstance, FastifyReply, RouteOptions } from 'fastify';
import { chosenStatus, neutralized } from '../refusals/neutral-error.ts';

/**
 * Makes errors of Holdfast neutral before any error handler of this route gets them. Its handler and hooks may call Holdfast
 * themselves, and Fastify would send the message of such an error to the caller.
 */
export function neutralizeErrors(this: FastifyInstance, route: RouteOptions): void {
  // After all other hooks for the route, which may give it an error handler.
  this.after(() => {
    const errorHandler = route.errorHandler ?? passOn;
    route.errorHandler = function (thrown, request, reply): unknown {
      return Reflect.apply(errorHandler, this, [neutralFor(reply, thrown), request, reply]);
    };
  });
}

/** As Fastify decides it. Its own errors are not native ones. */
export const isError = (value: unknown): boolean => value instanceof Error;

/** The status stays the application's choice. */
function neutralFor(reply: FastifyReply, thrown: unknown): unknown {
  const status = chosenStatus(thrown, reply.statusCode);
  const error = neutralized(thrown, status);
  if (error !== thrown && status === undefined) Reflect.deleteProperty(Object(error), 'statusCode');
  return error;
}

/**
 * Gives an error to the next error handler. That must happen at once, or a request would go on after a hook has refused it with
 * `reply.send(error)`. But Fastify would send any other thrown value as a success, so that one is a rejection.
 */
function passOn(error: unknown): Promise<never> {
  if (isError(error)) throw error;
  return Promise.reject(error);
}
