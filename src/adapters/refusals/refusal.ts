// What an HTTP caller is told of an error of Holdfast. All adapters follow this rule.

import { STATUS_CODES } from 'node:http';
import { lockErrorIn } from '../../api/locks/index.ts';
import { InvalidNameError, ShuttingDownError } from '../../errors.ts';
import { isDisconnect } from '../connection/disconnect.ts';

/** An HTTP answer that tells nothing but its status, because the messages of Holdfast name locks and addresses. */
export interface Refusal {
  /** 503 if the request may be sent again, 400 for an invalid lock name, and otherwise 500. */
  readonly status: number;
  /** The type of the body. */
  readonly headers: Readonly<Record<string, string>>;
  /** The text of the status, such as `Service Unavailable`. */
  readonly body: string;
}

/**
 * The answer of the adapters for a request that did not get its lock, or has lost it, for use in any framework. Returns
 * undefined unless `error` is an error of Holdfast, or a `SuppressedError` with one. It never throws. See docs/handlers.md#other-frameworks.
 *
 * @example
 * ```ts
 * import { refusalOf } from 'holdfast/fetch';
 *
 * export function answerFor(error: unknown): Response {
 *   const refusal = refusalOf(error);
 *   if (refusal === undefined) throw error;
 *   return new Response(refusal.body, refusal);
 * }
 * ```
 */
export function refusalOf(error: unknown): Refusal | undefined {
  const status = refusalStatusOf(error);
  return status === undefined ? undefined : neutralAnswer(status);
}

/** Like {@link refusalOf}, but only the status, for a framework that writes the body of an error itself. */
export function refusalStatusOf(error: unknown): number | undefined {
  const found = lockErrorIn(error);
  if (found === undefined) return undefined;
  if (found instanceof InvalidNameError) return 400;
  return found.retryable || found instanceof ShuttingDownError || isDisconnect(found) ? 503 : 500;
}

export const neutralAnswer = (status: number): Refusal => ({
  status,
  headers: { 'content-type': 'text/plain; charset=utf-8' },
  body: STATUS_CODES[status] ?? '',
});
