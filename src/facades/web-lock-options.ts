import { checkSignal } from '../api/arguments.ts';
import { wrongType } from '../errors.ts';
import { reasonOf } from '../platform/index.ts';

/** `exclusive`: one holder at a time. `shared`: several holders at the same time. */
export type WebLockMode = 'exclusive' | 'shared';

/** Options of the Web Locks API. As there, unknown members are ignored. */
export interface WebLockOptions {
  /** Default `exclusive`. */
  readonly mode?: WebLockMode | undefined;
  /**
   * Makes one attempt: the callback gets `null` if the lock is held or waited for. Cannot be combined with `signal`.
   * Default false.
   */
  readonly ifAvailable?: boolean | undefined;
  /**
   * Takes the lock from its holders immediately and ahead of all waiters. The requests of the former holders reject
   * with an `AbortError`. Default false.
   */
  readonly steal?: boolean | undefined;
  /** Aborting it before the grant withdraws the request. It has no effect after the grant. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of one request, with defaults. */
export interface ResolvedWebLockOptions {
  readonly mode: WebLockMode;
  readonly ifAvailable: boolean;
  readonly steal: boolean;
  readonly signal: AbortSignal | undefined;
}

/** Converts options as browsers do. Throws a TypeError for invalid values. */
export const convertOptions = (options: unknown): ResolvedWebLockOptions => {
  if (options !== undefined && options !== null && typeof options !== 'object' && typeof options !== 'function') {
    throw wrongType(`options must be an object, not ${typeof options}`);
  }
  // The members are read one by one, as browsers do, so that inherited members and getters count. A copy of the object
  // would lose them.
  const given: Readonly<Record<string, unknown>> = Object(options ?? {});
  const { ifAvailable, mode = 'exclusive', signal, steal } = given;
  if (mode !== 'exclusive' && mode !== 'shared') {
    throw wrongType(`mode must be "exclusive" or "shared", not ${String(mode)}`);
  }
  return { mode, ifAvailable: Boolean(ifAvailable), steal: Boolean(steal), signal: checkSignal(signal) };
};

/**
 * Returns the error for the first rule of the specification that the request breaks, or undefined if it breaks none.
 */
export const optionsError = (name: string, { mode, ifAvailable, steal, signal }: ResolvedWebLockOptions): unknown => {
  if (name.startsWith('-')) return notSupported('names that begin with "-" are reserved');
  if (steal && ifAvailable) return notSupported('steal and ifAvailable exclude each other');
  if (steal && mode !== 'exclusive') return notSupported('steal is for exclusive locks only');
  if (signal !== undefined && (steal || ifAvailable)) {
    return notSupported('signal cannot be used with steal or ifAvailable');
  }
  return signal?.aborted === true ? reasonOf(signal) : undefined;
};

/** The error for requests that the specification or this implementation does not support. */
export const notSupported = (message: string): DOMException => new DOMException(message, 'NotSupportedError');
