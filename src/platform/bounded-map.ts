/**
 * A map of at most `sizeMax` keys. One more pushes out the key that was set longest ago. Setting a key again makes it the
 * newest, also in the order of iteration; reading it does not.
 */
export class BoundedMap<K, V> extends Map<K, V> {
  readonly #sizeMax: number;
  readonly #evicted: ((value: V, key: K) => void) | undefined;

  /** `evicted` is called after a key was pushed out, but not for `delete`, `clear` or a replaced value. */
  constructor(sizeMax: number, evicted?: (value: V, key: K) => void) {
    super();
    this.#sizeMax = sizeMax;
    this.#evicted = evicted;
  }

  override set(key: K, value: V): this {
    this.delete(key);
    super.set(key, value);
    if (this.size > this.#sizeMax) this.#evictOldest();
    return this;
  }

  #evictOldest(): void {
    const [oldest] = this;
    if (oldest === undefined) return;
    const [key, value] = oldest;
    this.delete(key);
    this.#evicted?.(value, key);
  }
}
