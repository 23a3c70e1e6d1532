/**
 * A map of at most `sizeMax` keys. One more pushes out the key that was set longest ago. Setting a key again makes it the
 * newest, also in the order of iteration; reading it does not.
 */
export class BoundedMap<K, V> extends Map<K, V> {
  readonly #sizeMax: number;
  readonly #evicted: ((value: V, key: K) => void) | undefined;
  /**
   * Stands before the oldest key, since all keys that it has passed were pushed out. A new iterator would have to skip
   * the places of these. But an iterator keeps former hash tables and their values alive, so it is dropped after
   * `sizeMax` calls of `set`, and when the map is at most half full.
   */
  #oldestFirst: Iterator<[K, V], undefined> | undefined;
  #sets = 0;

  /** `evicted` is called after a key was pushed out, but not for `delete`, `clear` or a replaced value. */
  constructor(sizeMax: number, evicted?: (value: V, key: K) => void) {
    super();
    this.#sizeMax = sizeMax;
    this.#evicted = evicted;
  }

  override set(key: K, value: V): this {
    super.delete(key);
    super.set(key, value);
    this.#sets += 1;
    if (this.#sets >= this.#sizeMax) {
      this.#sets = 0;
      this.#oldestFirst = undefined;
    }
    if (this.size > this.#sizeMax) this.#evictOldest();
    return this;
  }

  override delete(key: K): boolean {
    const existed = super.delete(key);
    if (this.size <= this.#sizeMax / 2) this.#oldestFirst = undefined;
    return existed;
  }

  override clear(): void {
    super.clear();
    this.#oldestFirst = undefined;
  }

  #evictOldest(): void {
    this.#oldestFirst ??= this[Symbol.iterator]();
    const oldest = this.#oldestFirst.next().value;
    if (oldest === undefined) return;
    const [key, value] = oldest;
    this.delete(key);
    this.#evicted?.(value, key);
  }
}
