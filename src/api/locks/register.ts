import { type Answer, type RegisterView, utf8Length, valueBytesMax } from '../../commands/index.ts';
import { LimitExceededError, wrongType } from '../../errors.ts';
import type { Query } from '../../gateway/index.ts';
import { errorForAnswer, type SessionPool } from '../../session/index.ts';
import { checkKeys, checkSignal, checkWhole, type SignalOptions } from '../arguments.ts';
import { type AsOf, checkQueryOptions, decodeRegister, type QueryOptions } from '../queries/index.ts';
import { checkGuard, type HoldReference } from './hold-reference.ts';
import { answerTo } from './immediate-request.ts';

/** The content of a register: the value, its version, and the token of the hold under which it was written. */
export interface RegisterEntry extends RegisterView, AsOf {}

/** Options of every write to a register. */
export interface RegisterWriteOptions extends SignalOptions {
  /**
   * A hold that must be current when the cluster executes the write. It can be a hold of any lock and of any process.
   * Its token must also be at least the highest that ever wrote the register. Otherwise nothing is written, and the
   * call rejects with a `FencedError`.
   */
  readonly guard: HoldReference;
}

/** The result of a `compareAndSet`. */
export interface RegisterWrite {
  /** False: the register does not have the expected version, and is unchanged. */
  readonly written: boolean;
  /** The current version of the register; 0 if it does not exist. */
  readonly version: number;
}

export interface RegisterDeps {
  readonly pool: SessionPool;
  readonly ask: (query: Query, signal?: AbortSignal) => Promise<{ readonly value: unknown } & AsOf>;
}

/**
 * A small replicated value. Anyone can read it, but a write needs a current hold as `guard`, so the cluster rejects
 * writes from previous holders. Each write is executed at most once. Names of registers are independent of names of
 * locks. Creating this object sends nothing to the cluster.
 *
 * @example
 * ```ts
 * const cursor = holdfast.createRegister('import/cursor');
 * await holdfast.createLock('import').use(async (handle) => {
 *   const from = Number((await cursor.get())?.value ?? 0);
 *   await cursor.set(String(from + 100), { guard: handle });
 * });
 * ```
 */
export class DistributedRegister {
  readonly name: string;
  readonly #deps: RegisterDeps;

  /** Internal: use `createRegister`, which checks the name. */
  constructor(name: string, deps: RegisterDeps) {
    this.name = name;
    this.#deps = deps;
  }

  /**
   * Reads the register. Resolves to `null` if it does not exist. Linearizable by default, so it includes every write
   * that was confirmed before the call.
   *
   * @example
   * ```ts
   * const cursor = await holdfast.createRegister('import/cursor').get();
   * console.log(cursor?.value, cursor?.version);
   * ```
   * @throws Rejects with a TypeError for invalid options.
   * @throws Rejects with {@link ConnectionError} if no quorum confirms the answer, or no node is reachable.
   */
  async get(options: QueryOptions = {}): Promise<RegisterEntry | null> {
    const { consistency, signal } = checkQueryOptions(options);
    const { value, appliedIndex } = await this.#deps.ask({ kind: 'register', name: this.name, consistency }, signal);
    const view = decodeRegister(value);
    return view === null ? null : { ...view, appliedIndex };
  }

  /**
   * Writes a value of at most 4 KiB of UTF-8, whatever the register contains. Resolves to the new version, which rises
   * with every write.
   *
   * @example
   * ```ts
   * const { version } = await holdfast.createRegister('import/cursor').set('100', { guard: handle });
   * ```
   * @throws Rejects with a TypeError or RangeError for invalid arguments.
   * @throws Rejects with {@link FencedError} if the guard is not current, or a higher token has written the register.
   * @throws Rejects with {@link LimitExceededError} if the value is too large, or there are too many registers or
   * bytes.
   * @throws Rejects with {@link TimeoutError} if the cluster does not confirm the change within one session TTL.
   */
  async set(value: string, options: RegisterWriteOptions): Promise<{ readonly version: number }> {
    const answer = await this.#write(checkValue(value), undefined, options);
    return { version: answer.version };
  }

  /**
   * Like {@link DistributedRegister.set}, but writes only if the register has the expected version; 0 expects that it
   * does not exist. A different version is not an error: then `written` is false.
   */
  async compareAndSet(expectedVersion: number, value: string, options: RegisterWriteOptions): Promise<RegisterWrite> {
    const answer = await this.#write(checkValue(value), checkWhole(expectedVersion, 'expectedVersion'), options);
    return { written: answer.kind === 'written', version: answer.version };
  }

  /**
   * Like {@link DistributedRegister.set}, but deletes the register and the highest token that wrote it. Its versions
   * are not used again. Resolves to false if it did not exist.
   */
  async delete(options: RegisterWriteOptions): Promise<boolean> {
    const { kind } = await this.#write(null, undefined, options);
    return kind === 'written';
  }

  async #write(value: string | null, expected: number | undefined, options: RegisterWriteOptions): Promise<Written> {
    checkKeys(options, ['guard', 'signal'], 'a write of a register');
    const signal = checkSignal(options.signal);
    const guard = checkGuard(options.guard);
    const { name } = this;
    const shown = `register ${JSON.stringify(name)}`;
    const request = { kind: 'write', register: name, value, expected } as const;
    const params = { body: { kind: 'guarded', guard, request }, undone: `${shown} was not written` } as const;
    const answer = await answerTo(this.#deps.pool, params, { signal, what: `the write of ${shown}` });
    if (answer.kind === 'written' || answer.kind === 'version-mismatch') return answer;
    throw errorForAnswer({ name, guard, shown }, answer);
  }
}

type Written = Answer & { readonly kind: 'written' | 'version-mismatch' };

const checkValue = (value: string): string => {
  if (typeof value !== 'string') throw wrongType(`the value of a register must be a string, not ${typeof value}`);
  const bytes = utf8Length(value);
  if (bytes === undefined)
    throw wrongType('the value of a register must be well-formed Unicode: it has a lone surrogate');
  if (bytes <= valueBytesMax) return value;
  throw new LimitExceededError(
    `the value of a register can have at most ${valueBytesMax} bytes of UTF-8, not ${bytes}: store it elsewhere, and write a reference to it`,
  );
};
