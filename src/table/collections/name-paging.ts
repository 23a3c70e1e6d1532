import type { Steps } from './steps.ts';

/** A range of names in the order of code units. Undefined bounds do not apply. */
export interface NameRange {
  readonly from: string;
  readonly after: string | undefined;
  readonly below: string | undefined;
}

/** All names that begin with `prefix` and come after `after`. */
export function rangeOf(prefix: string, after: string | undefined): NameRange {
  // The upper bound is the prefix with its last code unit incremented. Units that cannot be incremented are removed
  // first.
  let end = prefix.length;
  while (end > 0 && prefix.charCodeAt(end - 1) === 0xffff) end -= 1;
  if (end === 0) return { from: prefix, after, below: undefined };
  return { from: prefix, after, below: prefix.slice(0, end - 1) + String.fromCharCode(prefix.charCodeAt(end - 1) + 1) };
}

/** Like a `Map`, whose iterations also find the keys that are added meanwhile. */
interface Names {
  readonly size: number;
  has(name: string): boolean;
  keys(): Iterator<string>;
}

/**
 * The `count` smallest names of the range, in the order of code units, as of the last step. Names may come and go between the
 * steps. So a scan keeps some spare ones, and is repeated with more if too few are left.
 */
export function* firstNames(
  names: Names,
  range: NameRange,
  count: number,
  namesPerStep = 4_096,
): Steps<readonly string[]> {
  for (let spare = Math.ceil(namesPerStep / 16); ; spare = 4 * spare + count) {
    const smallest = new SmallestNames(names, range, count + spare);
    const keys = names.keys();
    // Beyond the names that were there at first, the steps grow, so that they overtake any rate of new ones.
    for (let left = names.size, step = namesPerStep; smallest.read(keys, step); left -= step) {
      if (left < 0) step *= 2;
      yield;
    }
    const found = smallest.trim();
    if (found.length >= count || smallest.hasWholeRange) return found.slice(0, count);
  }
}

/** Has every name below a falling bound. It keeps at most `2 * count`, so a page out of a million names does not sort them all. */
class SmallestNames {
  readonly #names: Names;
  readonly #range: NameRange;
  readonly #count: number;
  #chosen: string[] = [];
  #bound: string | undefined;

  constructor(names: Names, range: NameRange, count: number) {
    this.#names = names;
    this.#range = range;
    this.#count = count;
    this.#bound = range.below;
  }

  get hasWholeRange(): boolean {
    return this.#bound === this.#range.below;
  }

  /** Returns false at the end of the keys. */
  read(keys: Iterator<string>, count: number): boolean {
    const { from, after } = this.#range;
    for (let left = count; left > 0; left -= 1) {
      const { done, value: name } = keys.next();
      if (done === true) return false;
      if ((this.#bound !== undefined && name >= this.#bound) || name < from || (after !== undefined && name <= after))
        continue;
      if (this.#chosen.push(name) >= 2 * this.#count) this.trim();
    }
    return true;
  }

  /** Drops the names that are gone, were found twice, or are too many. Returns the others in order. */
  trim(): readonly string[] {
    // By default `sort` compares code units, independently of machine and language.
    const sorted = this.#chosen.sort().filter((name, at, all) => name !== all[at + 1] && this.#names.has(name));
    this.#bound = sorted[this.#count] ?? this.#bound;
    this.#chosen = sorted.slice(0, this.#count);
    return this.#chosen;
  }
}
