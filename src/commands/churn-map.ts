/** How many entries are set between two copies. A larger map is not copied. */
const setsPerCopy = 4_096;

/**
 * A map for entries that come and go at a high rate, such as open requests. It behaves like a `Map`.
 *
 * Once a `Map` has survived two garbage collections, V8 allocates all its later hash tables in the old generation. Each
 * table that it discards then keeps its entries alive until the next full collection, with all that they refer to.
 * A copy is young again, so this map replaces itself by one now and then.
 */
export class ChurnMap<K, V> {
  #map = new Map<K, V>();
  #sets = 0;
  /** An iteration would go on in the former map, so there is no copy while one is under way. */
  #iterations = 0;

  get size(): number {
    return this.#map.size;
  }

  has(key: K): boolean {
    return this.#map.has(key);
  }

  get(key: K): V | undefined {
    return this.#map.get(key);
  }

  set(key: K, value: V): void {
    this.#sets += 1;
    if (this.#sets === setsPerCopy) {
      this.#sets = 0;
      if (this.#iterations === 0 && this.#map.size <= setsPerCopy) this.#map = new Map(this.#map);
    }
    this.#map.set(key, value);
  }

  delete(key: K): boolean {
    return this.#map.delete(key);
  }

  clear(): void {
    this.#map.clear();
  }

  keys(): IterableIterator<K> {
    return this.#iterate((map) => map.keys());
  }

  values(): IterableIterator<V> {
    return this.#iterate((map) => map.values());
  }

  [Symbol.iterator](): IterableIterator<[K, V]> {
    return this.#iterate((map) => map.entries());
  }

  *#iterate<T>(itemsOf: (map: Map<K, V>) => Iterable<T>): IterableIterator<T> {
    this.#iterations += 1;
    try {
      yield* itemsOf(this.#map);
    } finally {
      this.#iterations -= 1;
    }
  }
}

/** Like `ChurnMap`, for a `Set`. */
export class ChurnSet<T> {
  readonly #items = new ChurnMap<T, undefined>();

  get size(): number {
    return this.#items.size;
  }

  /** Returns whether the item is new. */
  add(item: T): boolean {
    if (this.#items.has(item)) return false;
    this.#items.set(item, undefined);
    return true;
  }

  delete(item: T): boolean {
    return this.#items.delete(item);
  }

  clear(): void {
    this.#items.clear();
  }

  [Symbol.iterator](): IterableIterator<T> {
    return this.#items.keys();
  }
}
