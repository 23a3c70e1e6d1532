/** The values of a union, each as text; a single one if it is no union. `absent` stands for what may be left out. */
export type Values = readonly string[];

/** One way to call something. */
export interface Signature {
  readonly takes: readonly Values[];
  readonly gives: Values;
}

/** A property has values, a method has signatures. A property that may be left out has `absent` among its values. */
export type Member = Values | { readonly calls: readonly Signature[] };

/** Who makes values of a type: callers pass them in (`taken`), the library hands them out (`given`), or both. */
export type Direction = 'taken' | 'given' | 'both';

/** Callers pass these to a call of another package, whose types are not read. */
export const isTakenByFramework = (name: string): boolean => name.startsWith('HoldfastPluginOptions');

export interface TypeSurface {
  readonly direction: Direction;
  /** Of a union or of another type without members. */
  readonly values?: Values;
  readonly members?: Readonly<Record<string, Member>>;
}

/** All that users of the package can name and call, and the types that these mention. */
export interface Surface {
  /** The exported names of each entry of the package. */
  readonly entries: Readonly<Record<string, readonly string[]>>;
  readonly types: Readonly<Record<string, TypeSurface>>;
}

/** As JSON with one line for each member, so that a change of it is a change of one line. */
export function surfaceText(surface: Surface): string {
  const entries = Object.entries(surface.entries).map(
    ([entry, names]) =>
      `    ${JSON.stringify(entry)}: [\n${names.map((name) => `      ${JSON.stringify(name)}`).join(',\n')}\n    ]`,
  );
  const types = Object.entries(surface.types).map(([name, type]) => `    ${JSON.stringify(name)}: ${typeText(type)}`);
  return `{\n  "entries": {\n${entries.join(',\n')}\n  },\n  "types": {\n${types.join(',\n')}\n  }\n}\n`;
}

function typeText({ direction, values, members }: TypeSurface): string {
  const head = `"direction": ${JSON.stringify(direction)}`;
  if (members !== undefined && Object.keys(members).length === 0) return `{ ${head}, "members": {} }`;
  if (members === undefined) return `{ ${head}, "values": ${JSON.stringify(values)} }`;
  const lines = Object.entries(members).map(
    ([name, member]) => `        ${JSON.stringify(name)}: ${JSON.stringify(member)}`,
  );
  return `{ ${head}, "members": {\n${lines.join(',\n')}\n    } }`;
}
