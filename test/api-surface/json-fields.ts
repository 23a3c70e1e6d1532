import type { Member, TypeSurface } from './surface.ts';

/**
 * The fields of printed JSON, by their path: a field of a list item is `list[].field`. Several lines are one surface.
 */
export function fieldsOf(lines: readonly unknown[]): TypeSurface {
  const found = new Map<string, Set<string>>();
  const add = (path: string, value: unknown): void => {
    if (Array.isArray(value)) {
      for (const item of value) add(`${path}[]`, item);
    } else if (typeof value === 'object' && value !== null) {
      for (const [name, field] of Object.entries(value)) add(path === '' ? name : `${path}.${name}`, field);
    } else {
      found.set(path, (found.get(path) ?? new Set()).add(value === null ? 'null' : typeof value));
    }
  };
  for (const line of lines) add('', line);
  const members = [...found]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, types]): [string, Member] => [path, [...types].sort()]);
  return { direction: 'given', members: Object.fromEntries(members) };
}

/** One surface for each kind of line: `discriminant` names the field that tells. */
export function fieldsByKind(
  what: string,
  discriminant: string,
  lines: readonly object[],
): Readonly<Record<string, TypeSurface>> {
  const kindOf = (line: object): unknown => Object.entries(line).find(([name]) => name === discriminant)?.[1];
  const kinds = [...new Set(lines.map(kindOf))].sort();
  return Object.fromEntries(
    kinds.map((kind) => [
      `${what}, ${discriminant} ${String(kind)}`,
      fieldsOf(lines.filter((line) => kindOf(line) === kind)),
    ]),
  );
}
