// What the adapters for HTTP share: the lock of a route, from its options to the status of a refusal.

import { afterEffect, checkAcquireOptions, lockErrorIn, type ReentrantOptions } from '../api/locks/index.ts';
import type { LockError } from '../errors.ts';
import { checkCancelOnDisconnect, isDisconnect } from './disconnect.ts';
import { fieldOf, type NameTemplate } from './name-template.ts';
import { neutralError, statusOf } from './neutral-error.ts';

/** How a request waits for the lock of its route. */
export interface RouteWait {
  readonly options: ReentrantOptions;
  readonly cancelOnDisconnect: boolean;
}

/** Throws a TypeError or RangeError for an invalid option. The name is left to the caller. */
export function checkRouteLock<Name>(
  lock: string | (ReentrantOptions & { readonly name: Name; readonly cancelOnDisconnect?: boolean | undefined }),
): RouteWait & { readonly name: Name | string } {
  const { name, cancelOnDisconnect = false, ...options } = typeof lock === 'string' ? { name: lock } : lock;
  checkCancelOnDisconnect(cancelOnDisconnect);
  checkAcquireOptions(options);
  return { name, options, cancelOnDisconnect };
}

/** The lock name for the parameters of a route. */
export const nameFor = (template: NameTemplate, params: unknown): string =>
  template.fill({ has: (name) => fieldOf(params, name) !== undefined, get: (name) => fieldOf(params, name) });

/** The status for a request whose wait has failed. */
export const refusalStatus = (error: LockError): number => (isDisconnect(error) ? 503 : statusOf(error));

/** What the error handler of a framework gets if a wait has failed. */
export function refusal(thrown: unknown): unknown {
  const error = lockErrorIn(thrown);
  return error === undefined ? thrown : neutralError(error, refusalStatus(error), thrown);
}

/** What a handler has thrown. An error of Holdfast in it gets the outcome `unknown`, because the handler has begun. */
export function afterHandler(thrown: unknown): unknown {
  afterEffect(lockErrorIn(thrown));
  return thrown;
}

/** The status that the application has set for an error: on the error, or else on the response. */
export const chosenStatus = (error: unknown, ofResponse?: number): number | undefined =>
  [fieldOf(error, 'statusCode'), fieldOf(error, 'status'), ofResponse].find(
    (status): status is number => typeof status === 'number' && status >= 400 && status <= 599,
  );
