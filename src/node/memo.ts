/** Gets a cached value each time it is used, and the result of computing it again. A difference is a bug. */
export type MemoCheck = (name: string, cached: unknown, fresh: unknown) => void;

/**
 * Caches a value that is read much more often than it changes. It is computed at the first read with another `key`, or after
 * `clear`. Its owner must call that whenever an input other than the key changes. Simulations pass `check` to verify this.
 */
export class Memo<Value, Key = void> {
  readonly #name: string;
  readonly #compute: () => Value;
  readonly #check: MemoCheck | undefined;
  #cached: { readonly key: Key; readonly value: Value } | undefined;

  constructor(name: string, compute: () => Value, check: MemoCheck | undefined) {
    this.#name = name;
    this.#compute = compute;
    this.#check = check;
  }

  /** Keys are compared by identity. */
  get(key: Key): Value {
    if (this.#cached === undefined || this.#cached.key !== key) this.#cached = { key, value: this.#compute() };
    else this.#check?.(this.#name, this.#cached.value, this.#compute());
    return this.#cached.value;
  }

  clear(): void {
    this.#cached = undefined;
  }
}
