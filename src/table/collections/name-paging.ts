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

/**
 * The `count` smallest names of the range, in the order of code units. It compares each name two or three times and
 * keeps at most `2 * count` names, so a page out of a million names does not require sorting them all.
 */
export function firstNames(
  names: Iterable<string>,
  { from, after, below }: NameRange,
  count: number,
): readonly string[] {
  let chosen: string[] = [];
  let bound = below;
  for (const name of names) {
    if (name < from || (bound !== undefined && name >= bound) || (after !== undefined && name <= after)) continue;
    chosen.push(name);
    if (chosen.length < 2 * count) continue;
    chosen = page(chosen, count);
    // Names above the last one of a full page cannot be in the result.
    bound = chosen.at(-1);
  }
  return page(chosen, count);
}

// By default `sort` compares code units, independently of machine and language.
const page = (names: string[], count: number): string[] => names.sort().slice(0, count);
