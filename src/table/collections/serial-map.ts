/** An object with a number that rises with each new one. */
export interface Serial {
  readonly serial: number;
}

const serialsPerPart = 4_096;

const partOf = ({ serial }: Serial): number => Math.floor(serial / serialsPerPart);

/**
 * A map that consists of small ones. A `Map` rehashes all its keys at once when it grows or shrinks, and several maps with the same
 * keys do so in the same turn. If keys are added in the order of their serials, it iterates like a `Map`.
 */
export class SerialMap<K extends Serial, V> {
  readonly #parts = new Map<number, Map<K, V>>();

  has(key: K): boolean {
    return this.#parts.get(partOf(key))?.has(key) === true;
  }

  get(key: K): V | undefined {
    return this.#parts.get(partOf(key))?.get(key);
  }

  set(key: K, value: V): void {
    const part = this.#parts.get(partOf(key));
    if (part === undefined) this.#parts.set(partOf(key), new Map<K, V>().set(key, value));
    else part.set(key, value);
  }

  delete(key: K): boolean {
    const part = this.#parts.get(partOf(key));
    if (part?.delete(key) !== true) return false;
    if (part.size === 0) this.#parts.delete(partOf(key));
    return true;
  }

  *keys(): IterableIterator<K> {
    for (const part of this.#parts.values()) yield* part.keys();
  }
}
