/**
 * A set of names in the order of code units, which is independent of machine and language. The names are kept in sorted
 * blocks, so a change takes two binary searches and moves the names of only one block.
 */
export class SortedNames {
  readonly #blockMax: number;
  /** Each block is at least a quarter full, unless it is the only one. */
  readonly #blocks: string[][] = [[]];
  /** One bound between each two blocks: the names before it are smaller, and those after it are not. */
  readonly #bounds: string[] = [];

  /** With larger blocks a change moves more names, and with smaller ones a split moves more blocks. */
  constructor(blockMax = 256) {
    this.#blockMax = blockMax;
  }

  add(name: string): void {
    const { block, blockAt, at } = this.#placeOf(name);
    if (block[at] === name) return;
    block.splice(at, 0, name);
    if (block.length > this.#blockMax) this.#regroup(blockAt, 1);
  }

  delete(name: string): void {
    const { block, blockAt, at } = this.#placeOf(name);
    if (block[at] !== name) return;
    block.splice(at, 1);
    if (block.length < this.#blockMax / 4 && this.#blocks.length > 1) this.#regroup(Math.max(0, blockAt - 1), 2);
  }

  /** The names from `first` on, in order. Must be read before the next change. */
  *from(first: string): Generator<string, void> {
    const { block, blockAt, at } = this.#placeOf(first);
    yield* block.slice(at);
    for (let next = blockAt + 1; next < this.#blocks.length; next += 1) yield* this.#blocks[next] ?? [];
  }

  /** Where the name is, or would be inserted. */
  #placeOf(name: string): { readonly block: string[]; readonly blockAt: number; readonly at: number } {
    const below = countBelow(this.#bounds, name);
    const blockAt = this.#bounds[below] === name ? below + 1 : below;
    const block = this.#blocks[blockAt] ?? [];
    return { block, blockAt, at: countBelow(block, name) };
  }

  /** Replaces adjacent blocks by one, or by two halves if one would be too large. */
  #regroup(blockAt: number, count: number): void {
    const names = this.#blocks.slice(blockAt, blockAt + count).flat();
    const upper = names.length > this.#blockMax ? names.splice(names.length >> 1) : [];
    this.#blocks.splice(blockAt, count, ...(upper.length > 0 ? [names, upper] : [names]));
    this.#bounds.splice(blockAt, count - 1, ...upper.slice(0, 1));
  }
}

/** How many of the sorted names come before `name`. */
function countBelow(sorted: readonly string[], name: string): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1;
    if ((sorted[middle] ?? name) < name) low = middle + 1;
    else high = middle;
  }
  return low;
}
