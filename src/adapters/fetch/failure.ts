import { fieldOf } from '../../platform/index.ts';
import { neutralAnswer } from '../refusals/refusal.ts';

/**
 * Returns a function that makes the 500 which replaces a handler's answer. Call this before the handler, with the first
 * argument of the framework.
 *
 * Hono collects headers in its context, and copies them into whatever is returned. So its context gets back the headers
 * that the middleware had set, and loses those of the handler.
 */
export function prepareFailure(context: unknown): () => Response {
  const { status, headers, body } = neutralAnswer(500);
  if (!isHonoContext(context)) return () => new Response(body, { status, headers });
  // Reading `res` would make Hono copy headers into a successful response too.
  const before = new Headers(context.newResponse(null, status).headers);
  return () => {
    for (const [name, value] of Object.entries(headers)) before.set(name, value);
    const response = new Response(body, { status, headers: before });
    // Each assignment takes over the headers of the response before it.
    context.res = undefined;
    context.res = response;
    return response;
  };
}

interface HonoContext {
  res: Response | undefined;
  newResponse(body: null, status: number): Response;
}

const isHonoContext = (value: unknown): value is HonoContext => typeof fieldOf(value, 'newResponse') === 'function';
