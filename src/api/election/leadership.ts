import { isMetadataTooLong, metadataBytesMax, validateMetadata } from '../../commands/index.ts';
import { outOfRange, TimeoutError, wrongType } from '../../errors.ts';
import { type OutageSource, timeoutError, unsentText } from '../../gateway/index.ts';
import { withCallerStack } from '../../platform/index.ts';
import type { Hold } from '../../session/index.ts';
import { cancellable, type SignalOptions, signalIn } from '../arguments.ts';
import { type HandleContext, LockHandle, throwFrom } from '../locks/index.ts';

/**
 * One term of leadership: a handle of the election's exclusive lock, with a value that observers see. It ends with
 * `resign`, disposal or loss. On a loss, `signal` aborts before another process can be elected.
 *
 * @example
 * ```ts
 * const leadership = await holdfast.createElection('scheduler').campaign('starting');
 * await leadership.proclaim('ready');
 * await leadership.resign();
 * ```
 */
export class Leadership extends LockHandle {
  readonly #hold: Hold;
  readonly #ttlMs: number;
  readonly #pool: OutageSource | undefined;
  #value: string;

  /** Internal: use `Election.campaign` or `Election.run`. */
  constructor(hold: Hold, context: HandleContext, value: string) {
    super(hold, context);
    this.#hold = hold;
    this.#ttlMs = context.ttlMs;
    this.#pool = context.pool;
    this.#value = value;
  }

  /** The value that the cluster confirmed last: that of the campaign, or of the latest successful `proclaim`. */
  get value(): string {
    return this.#value;
  }

  /** @internal */
  protected override get shown(): Readonly<Record<string, unknown>> {
    return { ...super.shown, value: this.value };
  }

  /**
   * Changes the value that observers see. Resolves when the cluster has applied this value, or a later one of the same
   * leadership. Only one change is in flight at a time. Of several values that are proclaimed meanwhile, only the last
   * is sent, so observers see values in order.
   *
   * @example
   * ```ts
   * await using leadership = await holdfast.createElection('scheduler').campaign('starting');
   * await leadership.proclaim('10.0.0.7:8080');
   * ```
   * @throws Synchronously: a TypeError or RangeError unless `value` is well-formed text of at most 1,024 bytes of
   * UTF-8.
   * @throws Rejects with {@link LockLostError} if the leadership is lost, and with {@link NotHeldError} if it was
   * resigned.
   * @throws Rejects with {@link TimeoutError} if the cluster does not confirm the change within one session TTL. After
   * the outcome `unknown` it may still be applied.
   */
  proclaim(value: string, options?: SignalOptions): Promise<void> {
    const checked = checkValue(value);
    const unsent: Unsent = {};
    const withdraw = (): string | undefined => unsentText(unsent.withdraw?.());
    const call = { signal: signalIn(options, 'proclaim'), what: 'proclaim', outcome: 'unknown', withdraw } as const;
    return cancellable(call, () => this.#proclaim(checked, unsent)).catch((error: unknown) =>
      throwFrom(this, withCallerStack(error)),
    );
  }

  /** Like {@link LockHandle.release}: ends the leadership, so that the next candidate is elected. */
  resign(options?: SignalOptions): Promise<void> {
    return this.release(options);
  }

  #proclaim(value: string, unsent: Unsent): Promise<void> {
    return new Promise<void>((resolve, reject) => {
      unsent.withdraw = this.#hold.proclaim({ value, limitMs: this.#ttlMs }, (error) => {
        if (error instanceof TimeoutError && error.cause === undefined) {
          return reject(timeoutError(error.message, error.outcome, this.#pool?.outage));
        }
        if (error === undefined) resolve();
        else reject(error);
      });
    }).then(() => {
      this.#value = value;
    });
  }
}

/**
 * Returns a valid value of a leadership. Throws a TypeError or RangeError that says what is wrong with it otherwise.
 */
export const checkValue = (value: unknown): string => {
  const bad = validateMetadata(value);
  if (bad === undefined && typeof value === 'string') return value;
  const text = `the value of a leadership must be at most ${metadataBytesMax} bytes of well-formed text; this is ${bad}`;
  throw isMetadataTooLong(value) ? outOfRange(text) : wrongType(text);
};

interface Unsent {
  withdraw?: ReturnType<Hold['proclaim']>;
}
