import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { textAt } from './markdown.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));

/** The sources of the package in one text: a declaration is found whichever file contains it. */
const sources = readdirSync(`${root}src`, { withFileTypes: true, recursive: true })
  .filter((entry) => entry.isFile() && entry.name.endsWith('.ts'))
  .map((entry) => textAt(`${entry.parentPath}/${entry.name}`.slice(root.length)))
  .join('\n');

/** Names of the members that an exported interface declares itself. */
export function membersOf(name: string): readonly string[] {
  const body = new RegExp(`^export interface ${name}(?: extends [^{]+)? \\{\\n([\\s\\S]*?)^\\}`, 'm').exec(
    sources,
  )?.[1];
  if (body === undefined) throw new Error(`there is no interface ${name}`);
  return [...body.matchAll(/^ {2}readonly (\w+)\??:/gm)].map((match) => match[1] ?? '');
}

/** The texts of an exported union of them, such as `'a' | 'b'`. */
export function textsOf(name: string): readonly string[] {
  const union = new RegExp(`^export type ${name} =([^;]*);`, 'm').exec(sources)?.[1];
  if (union === undefined) throw new Error(`there is no type ${name}`);
  return [...union.matchAll(/'([^']+)'/g)].map((match) => match[1] ?? '');
}
