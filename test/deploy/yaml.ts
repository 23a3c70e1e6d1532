import { parseAllDocuments } from 'yaml';

export type Yaml = string | readonly Yaml[] | { readonly [key: string]: Yaml };

/** The documents of a manifest. All scalars are texts. Throws if it is not valid YAML. */
export const documentsIn = (text: string): readonly Yaml[] =>
  parseAllDocuments(text, { schema: 'failsafe' }).map((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw error;
    return document.toJS();
  });

/** The value at a path such as `spec.containers.0.image`. */
export function at(value: Yaml | undefined, path: string): Yaml | undefined {
  const [key = '', ...rest] = path.split('.');
  if (path === '' || value === undefined) return value;
  if (typeof value === 'string') return undefined;
  const next = Object.entries(value).find(([name]) => name === key)?.[1];
  return at(next, rest.join('.'));
}

export const listAt = (value: Yaml | undefined, path: string): readonly Yaml[] => {
  const found = at(value, path);
  return Array.isArray(found) ? found : [];
};

export function textAt(value: Yaml | undefined, path: string): string {
  const found = at(value, path);
  if (typeof found === 'string') return found;
  throw new Error(`expected a text at ${path}, got ${JSON.stringify(found)}`);
}
