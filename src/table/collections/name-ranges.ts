import type { NameRange } from '../../commands/index.ts';
import type { PagedMap } from './paged-map.ts';

export const allNames: readonly NameRange[] = [{ name: '', isPrefix: true }];

/** The names that begin with `prefix`, come after `after`, and are in any range of `within`. */
interface Selection {
  readonly prefix: string;
  readonly after: string | undefined;
  /** In any order. They may overlap. */
  readonly within: readonly NameRange[];
}

/** The first `count` selected values in the order of their names. It takes time only for them, and for each range. */
export function pageWithin<V extends { readonly name: string }>(
  map: PagedMap<V>,
  { prefix, after, within }: Selection,
  count: number,
): readonly V[] {
  const ranges = within.flatMap((range) => narrowed(range, prefix)).sort(byName);
  const page: V[] = [];
  for (const { name, isPrefix } of ranges) {
    if (page.length === count) break;
    // Each range continues after the last value, so one that lies within an earlier one adds nothing.
    const values = map.page(name, page.at(-1)?.name ?? after, isPrefix ? count - page.length : 1);
    for (const value of values) if (isPrefix || value.name === name) page.push(value);
  }
  return page;
}

/** The part of the range whose names begin with `prefix`, if it has one. */
function narrowed(range: NameRange, prefix: string): readonly NameRange[] {
  if (range.name.startsWith(prefix)) return [range];
  return range.isPrefix && prefix.startsWith(range.name) ? [{ name: prefix, isPrefix: true }] : [];
}

const byName = (one: NameRange, other: NameRange): number =>
  Number(one.name > other.name) - Number(one.name < other.name);
