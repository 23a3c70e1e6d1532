import type { Part, PlainBody, RequestBody } from '../../commands/index.ts';

/** Asks for one lock, for several at once, for a lock that others hold, or for a hold that is transferred. */
export type AcquireRequest = Extract<PlainBody, { readonly kind: 'acquire' | 'acquire-all' | 'steal' | 'take-over' }>;

const none: readonly Part[] = [];

export const partsOf = (request: AcquireRequest): readonly Part[] => {
  if (request.kind === 'acquire-all') return request.parts;
  if (request.kind === 'steal' && request.mode === 'W') return [writeOf(request.name)];
  return none;
};

/**
 * Whether the request may be sent again in another session, although the first may have been granted. A sticky hold would
 * outlive the first session, and a request that does not wait could be refused because of its own grant.
 */
export function isRepeatable(request: AcquireRequest): boolean {
  if (request.kind === 'acquire') return request.waits;
  return request.kind === 'acquire-all' && request.waits && request.options?.sticky !== true;
}

const writeOf = (name: string): Part => ({ name, mode: 'W', permits: 1, limit: 0 });

/** The name of the lock; with several, that of the first. */
export const nameOf = (request: AcquireRequest): string =>
  request.kind === 'acquire-all' ? (request.parts[0]?.name ?? '') : request.name;

export const namesOf = (request: AcquireRequest): readonly string[] =>
  request.kind === 'acquire-all' ? request.parts.map(({ name }) => name) : [request.name];

/** The lock that a reentrant acquire can enter again, with its owner. Undefined for any other request. */
export function reentryOf(body: RequestBody): { readonly owner: string; readonly name: string } | undefined {
  const request = body.kind === 'guarded' ? body.request : body;
  if (request.kind !== 'acquire-all' || !request.reenters || request.owner === undefined) return undefined;
  return { owner: request.owner, name: nameOf(request) };
}
