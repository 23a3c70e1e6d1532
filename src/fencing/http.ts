import { FencedError, wrongType } from '../errors.ts';
import type { Fence } from './fence.ts';
import { checkToken, checkTurn } from './token.ts';

/** Name of the header, in lower case as in Node. Its value is the token in decimal. */
export const fencingHeader = 'fencing-token';

/**
 * Name of the header with the turn of the holder, in lower case as in Node. Without it the turn is 1. Only locks that are
 * acquired with `localHandOff` have higher turns.
 */
export const fencingTurnHeader = 'fencing-turn';

/** Headers of `fetch`, or of an `IncomingMessage` of Node. */
export type HeadersLike =
  { get(name: string): string | null } | Readonly<Record<string, string | readonly string[] | undefined>>;

/**
 * `missing`: there is no header. `repeated`: there are several. `malformed`: the value is not a whole number from 1 to
 * 2^53 - 1 in decimal.
 */
export type FencingHeaderFault = 'missing' | 'repeated' | 'malformed';

/**
 * A request has no usable fencing token. The sender must correct it.
 *
 * @example
 * ```ts
 * import { FencingHeaderError } from 'holdfast/fencing';
 *
 * if (error instanceof FencingHeaderError) response.writeHead(400).end(`the token is ${error.fault}`);
 * ```
 */
export class FencingHeaderError extends Error {
  readonly code = 'FENCING_HEADER' as const;
  readonly fault: FencingHeaderFault;

  constructor(message: string, fault: FencingHeaderFault) {
    super(message);
    this.fault = fault;
  }

  override get name(): string {
    return 'FencingHeaderError';
  }

  override set name(value: string) {
    Object.defineProperty(this, 'name', { value, writable: true, enumerable: true, configurable: true });
  }
}

/**
 * For the sender: returns the header for a token or a handle, and a second header with the turn if that is not 1.
 *
 * @example
 * ```ts
 * import { fencingHeaders } from 'holdfast/fencing';
 *
 * await fetch('http://127.0.0.1:8080/invoices', { method: 'PUT', headers: fencingHeaders(handle) });
 * ```
 * @throws Synchronously: a TypeError or RangeError for an invalid token or turn.
 */
export const fencingHeaders = (
  from:
    | number
    | bigint
    | string
    | { readonly fencingToken: number }
    | { readonly fencingToken: number; readonly turn: number },
): Readonly<Record<typeof fencingHeader, string>> => {
  const isObject = typeof from === 'object' && from !== null;
  const turn = checkTurn(isObject && 'turn' in from ? from.turn : 1);
  const header = { [fencingHeader]: String(checkToken(isObject ? from.fencingToken : from)) };
  const both = { ...header, [fencingTurnHeader]: String(turn) };
  return turn === 1 ? header : both;
};

/**
 * For the receiver: returns the token of a request.
 *
 * @example
 * ```ts
 * import { readFencingToken } from 'holdfast/fencing';
 *
 * await save(invoice, readFencingToken(request.headers));
 * ```
 * @throws Synchronously: {@link FencingHeaderError} unless there is exactly one valid header.
 */
export const readFencingToken = (headers: HeadersLike): number => {
  const token = readNumber(headers, fencingHeader);
  if (token === undefined) throw new FencingHeaderError(`a header ${fencingHeader} is needed`, 'missing');
  return token;
};

/** Returns undefined if there is no such header. */
const readNumber = (headers: HeadersLike, header: string): number | undefined => {
  const [text, ...more] = valuesOf(headers, header);
  if (text === undefined) return undefined;
  // Both kinds of headers join repeated values with a comma.
  if (more.length > 0 || text.includes(',')) {
    throw new FencingHeaderError(`one header ${header} is needed, and there are several`, 'repeated');
  }
  const number = /^[1-9][0-9]{0,15}$/.test(text.trim()) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(number)) return number;
  const shown = JSON.stringify(text.slice(0, 32));
  throw new FencingHeaderError(`${header} must be a whole number from 1 to 2^53 - 1, not ${shown}`, 'malformed');
};

/**
 * Combines {@link readFencingToken} and {@link Fence.admit}, with the turn if there is a header for it. Returns the
 * token.
 *
 * @example
 * ```ts
 * import { admitRequest } from 'holdfast/fencing';
 *
 * const token = admitRequest(fence, 'invoices', request.headers);
 * ```
 * @throws Synchronously: the errors of both calls.
 */
export const admitRequest = (fence: Fence, resource: string, headers: HeadersLike): number => {
  const token = readFencingToken(headers);
  fence.admit(resource, token, readNumber(headers, fencingTurnHeader));
  return token;
};

/**
 * Returns the HTTP status for an error: 428 for a missing token, 400 for a repeated or malformed one, 412 for one that
 * is too low, and undefined for any other error. It never throws.
 *
 * @example
 * ```ts
 * import { fencingStatusOf } from 'holdfast/fencing';
 *
 * response.writeHead(fencingStatusOf(error) ?? 500).end();
 * ```
 */
export const fencingStatusOf = (error: unknown): 400 | 412 | 428 | undefined => {
  if (error instanceof FencedError) return 412;
  if (isHeaderError(error)) return error.fault === 'missing' ? 428 : 400;
  return undefined;
};

/** It may come from another copy of this package. */
const isHeaderError = (error: unknown): error is FencingHeaderError =>
  typeof error === 'object' && error !== null && 'fault' in error && 'code' in error && error.code === 'FENCING_HEADER';

const valuesOf = (headers: HeadersLike, header: string): readonly string[] => {
  if (typeof headers !== 'object' || headers === null) throw wrongType('headers must be an object');
  const value = hasGet(headers) ? headers.get(header) : headers[header];
  if (value === undefined || value === null) return [];
  return typeof value === 'string' ? [value] : value;
};

const hasGet = (headers: HeadersLike): headers is { get(name: string): string | null } =>
  typeof headers.get === 'function';
