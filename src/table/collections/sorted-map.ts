/** Adjacent entries. The values are beside the names, so that reading a range looks nothing up. */
interface Block<V> {
  readonly names: string[];
  readonly values: V[];
}

/**
 * Values in the order of the code units of their names, which is independent of machine and language. They are kept in sorted
 * blocks, so a change takes two binary searches and moves the entries of only one block.
 */
export class SortedMap<V> {
  readonly #blockMax: number;
  /** Each block is at least a quarter full, unless it is the only one. */
  readonly #blocks: Block<V>[] = [{ names: [], values: [] }];
  /** One bound between each two blocks: the names before it are smaller, and those after it are not. */
  readonly #bounds: string[] = [];

  /** With larger blocks a change moves more entries, and with smaller ones a split moves more blocks. */
  constructor(blockMax = 256) {
    this.#blockMax = blockMax;
  }

  set(name: string, value: V): void {
    const { block, blockAt, at } = this.#placeOf(name);
    const replaced = block.names[at] === name ? 1 : 0;
    block.names.splice(at, replaced, name);
    block.values.splice(at, replaced, value);
    if (block.names.length > this.#blockMax) this.#regroup(blockAt, 1);
  }

  delete(name: string): void {
    const { block, blockAt, at } = this.#placeOf(name);
    if (block.names[at] !== name) return;
    block.names.splice(at, 1);
    block.values.splice(at, 1);
    if (block.names.length < this.#blockMax / 4 && this.#blocks.length > 1) this.#regroup(Math.max(0, blockAt - 1), 2);
  }

  /** The first `count` values from the name `first` on, for as long as their names begin with `prefix`. */
  range(first: string, prefix: string, count: number): readonly V[] {
    const range: V[] = [];
    let { blockAt, at } = this.#placeOf(first > prefix ? first : prefix);
    for (; range.length < count && blockAt < this.#blocks.length; blockAt += 1, at = 0) {
      const { names, values } = this.#blockAt(blockAt);
      const end = countWhile(names, (name) => name < prefix || name.startsWith(prefix));
      range.push(...values.slice(at, Math.min(end, at + count - range.length)));
      if (end < names.length) break;
    }
    return range;
  }

  #blockAt(blockAt: number): Block<V> {
    return this.#blocks[blockAt] ?? { names: [], values: [] };
  }

  /** Where the name is, or would be inserted. */
  #placeOf(name: string): { readonly block: Block<V>; readonly blockAt: number; readonly at: number } {
    const blockAt = countWhile(this.#bounds, (bound) => bound <= name);
    const block = this.#blockAt(blockAt);
    return { block, blockAt, at: countWhile(block.names, (other) => other < name) };
  }

  /** Replaces adjacent blocks by one, or by two halves if one would be too large. */
  #regroup(blockAt: number, count: number): void {
    const blocks = this.#blocks.slice(blockAt, blockAt + count);
    const lower = { names: blocks.flatMap(({ names }) => names), values: blocks.flatMap(({ values }) => values) };
    const { length } = lower.names;
    const cut = length > this.#blockMax ? length >> 1 : length;
    const upper = { names: lower.names.splice(cut), values: lower.values.splice(cut) };
    this.#blocks.splice(blockAt, count, ...(cut < length ? [lower, upper] : [lower]));
    this.#bounds.splice(blockAt, count - 1, ...upper.names.slice(0, 1));
  }
}

/** A binary search: how many of the sorted names pass a test that is true up to some name, and false from there on. */
function countWhile(sorted: readonly string[], passes: (name: string) => boolean): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if (passes(sorted[middle] ?? '')) low = middle + 1;
    else high = middle;
  }
  return low;
}
