// biome-ignore-all lint/complexity/noArguments: surplus arguments are checked, and must not be declared.

import { FencedError, LimitExceededError, outOfRange, wrongType } from '../errors.ts';
import {
  bareKindOf,
  foreignInputIn,
  hasKnownOption,
  hasSurplusObject,
  surplusOptionsText,
  warnOfUnknownOptions,
} from '../platform/ignored-input.ts';
import { checkToken, checkTurn } from './token.ts';

/** Options of a `Fence`. */
export interface FenceOptions {
  /** The highest token of each resource, as `seen()` or `entries()` of an earlier fence returned it. Default: none. */
  readonly seen?:
    | Iterable<readonly [resource: string, token: number]>
    | Iterable<readonly [resource: string, token: number, turn: number]>
    | Iterable<readonly [resource: string, token: number | bigint | string]>
    | undefined;
  /** Maximum number of resources, 1 to 2^24 - 1 (the capacity of a Map). Default 100,000. */
  readonly resourcesMax?: number | undefined;
}

const mapRoom = 2 ** 24 - 1;

/**
 * Checks fencing tokens in the process that owns the protected resources. It stores the highest token of each resource
 * and rejects lower ones. The tokens are kept in memory only. If they must survive the process, store `seen()` with the
 * resource, or let the database check them with `guardedUpdate`.
 *
 * @example
 * ```ts
 * import { Fence } from 'holdfast/fencing';
 *
 * const fence = new Fence();
 * fence.admit('invoices', 8);
 * fence.admit('invoices', 7); // throws a FencedError
 * ```
 */
export class Fence {
  readonly #seen = new Map<string, number>();
  /** The highest turn under the highest token, of resources where it is not 1. */
  readonly #turns = new Map<string, number>();
  readonly #resourcesMax: number;

  /**
   * Starts without resources, or with those of `seen`.
   *
   * @throws Synchronously: a TypeError or RangeError for invalid options.
   */
  constructor(options: FenceOptions = {}) {
    denySurplus(arguments);
    checkOptionNames(options);
    const { seen = [], resourcesMax = 100_000 } = options ?? {};
    if (typeof resourcesMax !== 'number') throw wrongType('resourcesMax must be a number');
    if (!Number.isInteger(resourcesMax) || resourcesMax < 1 || resourcesMax > mapRoom) {
      throw outOfRange(`resourcesMax must be a whole number from 1 to ${mapRoom}, not ${resourcesMax}`);
    }
    if (!(Symbol.iterator in Object(seen))) throw wrongType('seen must be a collection: pass { seen: fence.seen() }');
    this.#resourcesMax = resourcesMax;
    for (const each of seen) this.admit(each[0], each[1], each.length === 3 ? each[2] : 1);
  }

  /**
   * Accepts a token that is at least as high as the highest one of `resource`, and stores it. Perform the protected
   * operation synchronously after this call: during an `await` in between, a higher token could be accepted first.
   *
   * `turn` is that of the handle, for locks that are acquired with `localHandOff`: under the same token, a lower turn
   * is rejected too.
   *
   * @example
   * ```ts
   * fence.admit('invoices', handle.fencingToken, handle.turn);
   * ```
   * @throws Synchronously: {@link FencedError} for a lower token or turn.
   * @throws Synchronously: {@link LimitExceededError} if there are too many resources, and a TypeError or RangeError
   * for invalid arguments.
   */
  admit(resource: string, token: number | bigint | string, turn = 1): void {
    this.#admit(resource, checkToken(token), turn);
  }

  #admit(resource: string, token: number, turn: number): void {
    const highestSeen = this.highest(resource);
    checkTurn(turn);
    if (highestSeen !== undefined && token < highestSeen) {
      const text = `${JSON.stringify(resource)} refuses token ${token}: a higher one was here already`;
      throw new FencedError(text, { token, highestSeen });
    }
    const highestTurn = token === highestSeen ? (this.#turns.get(resource) ?? 1) : 1;
    if (turn < highestTurn) {
      const text = `${JSON.stringify(resource)} refuses turn ${turn} of token ${token}: turn ${highestTurn} was here already`;
      throw new FencedError(text, { token, highestSeen });
    }
    if (highestSeen === undefined && this.#seen.size >= this.#resourcesMax) {
      throw new LimitExceededError(
        `a fence remembers at most ${this.#resourcesMax} resources, and this one is full: call forget for resources that you ` +
          'have deleted, or pass a higher resourcesMax to createFence',
      );
    }
    this.#seen.set(resource, token);
    if (turn > 1) this.#turns.set(resource, turn);
    else this.#turns.delete(resource);
  }

  /** Returns the highest token of `resource`, or undefined if there was none. */
  highest(resource: string): number | undefined {
    if (typeof resource !== 'string') throw wrongType(`a resource must be a string, not ${typeof resource}`);
    return this.#seen.get(resource);
  }

  /** Removes a resource that will not be used again. If it is used again, any token is accepted first. */
  forget(resource: string): void {
    this.#seen.delete(resource);
    this.#turns.delete(resource);
  }

  /** Returns the highest token of each resource with its highest turn, for the option `seen` of a later fence. */
  entries(): readonly (readonly [resource: string, token: number, turn: number])[] {
    return Array.from(this.#seen, ([resource, token]) => [resource, token, this.#turns.get(resource) ?? 1]);
  }

  /** Returns the highest token of each resource, for the option `seen` of a later fence that needs no turns. */
  seen(): ReadonlyMap<string, number> {
    return new Map(this.#seen);
  }
}

/**
 * Creates a fence. One fence is enough for all resources of a process.
 *
 * @example
 * ```ts
 * import { createFence } from 'holdfast/fencing';
 *
 * const fence = createFence({ resourcesMax: 1_000 });
 * ```
 * @throws Synchronously: a TypeError or RangeError for invalid options.
 */
export const createFence = function (options?: FenceOptions): Fence {
  denySurplus(arguments);
  return new Fence(options);
};

const known: readonly string[] = ['seen', 'resourcesMax'];

function denySurplus(given: ArrayLike<unknown>): void {
  if (hasSurplusObject(given, 1) || bareKindOf(given[1]) === 'a collection')
    throw wrongType(surplusOptionsText('a fence', 1, 'pass all options in one object'));
}

/** A fence that has ignored its former tokens would admit stale ones. */
function checkOptionNames(options: unknown): void {
  // As a callback, `createFence` gets a name. A number or JSON could be its tokens.
  const isName = typeof options === 'string' && /^\s*[^\s\d[{]/.test(options);
  const foreign = isName || hasKnownOption(options, known) ? undefined : foreignInputIn(options, known);
  if (foreign !== undefined) {
    throw wrongType(
      `a fence takes { seen, resourcesMax }, not ${foreign}: to restore a fence, pass { seen: fence.seen() }`,
    );
  }
  warnOfUnknownOptions('a fence', options, known);
}
