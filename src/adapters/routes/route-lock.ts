// What the adapters for HTTP share: the lock of a route, from its options to the error of a refusal.

import { checkAcquireOptions, lockErrorIn, type ReentrantOptions } from '../../api/locks/index.ts';
import { fieldOf } from '../../platform/index.ts';
import type { NameTemplate } from '../application/name-template.ts';
import { checkCancelOnDisconnect } from '../connection/disconnect.ts';
import { neutralError } from '../refusals/neutral-error.ts';
import { refusalStatusOf } from '../refusals/refusal.ts';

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

/** What the error handler of a framework gets if a wait has failed. */
export function refusal(thrown: unknown): unknown {
  const error = lockErrorIn(thrown);
  return error === undefined ? thrown : neutralError(error, refusalStatusOf(error), thrown);
}

/** The status that the application has set for an error: on the error, or else on the response. */
export const chosenStatus = (error: unknown, ofResponse?: number): number | undefined =>
  [fieldOf(error, 'statusCode'), fieldOf(error, 'status'), ofResponse].find(
    (status): status is number => typeof status === 'number' && status >= 400 && status <= 599,
  );
