import { readFileSync } from 'node:fs';
import {
  findNodeAtLocation,
  getNodeValue,
  type Node,
  type ParseError,
  parseTree,
  printParseErrorCode,
} from 'jsonc-parser';
import { FileError, placeIn, placeText, textIn } from './text-file.ts';

/** A JSON object from a file, with the positions of its values. */
export interface JsonFile {
  readonly value: Readonly<Record<string, unknown>>;
  /** Says where a name is first repeated in an object, if any does. `value` has the last one. */
  readonly repetition: string | undefined;
  /** Returns `FILE: line 3, column 5`, the start of the value at this path. */
  whereIs(path: readonly (string | number)[]): string;
}

/**
 * Reads a JSON object. Comments and a trailing comma are allowed. `what` names the kind of file in errors. Throws a
 * `FileError`, or the error of the system if the file cannot be read.
 */
export function jsonFileAt(path: string, what: string): JsonFile {
  return jsonIn(readFileSync(path), path, what);
}

/** The same for bytes that were read already. `isStrict`: refuses names that are repeated in an object. */
export function jsonIn(
  bytes: Buffer,
  path: string,
  what: string,
  { isStrict = false }: { readonly isStrict?: boolean } = {},
): JsonFile {
  const text = textIn(bytes, path);
  const errors: ParseError[] = [];
  const tree = parseTree(text, errors, { allowTrailingComma: true });
  const [error] = errors;
  if (error !== undefined)
    throw new FileError(`${path}: cannot be read as a JSON ${what}: ${describeProblem(text, error)}`);
  const value: unknown = tree === undefined ? undefined : getNodeValue(tree);
  if (tree?.type !== 'object' || !isRecord(value)) throw new FileError(`${path}: expected a JSON object of settings`);
  const repeated = repeatedName(tree);
  const repetition =
    repeated &&
    `${path}: ${placeText(placeIn(text, repeated.offset))}: ${JSON.stringify(repeated.value)} is there twice`;
  if (isStrict && repetition !== undefined) throw new FileError(repetition);
  return {
    value,
    repetition,
    whereIs: (at) => `${path}: ${placeText(placeIn(text, findNodeAtLocation(tree, [...at])?.offset ?? 0))}`,
  };
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

/** The first name that appears twice in one object. A parser would take the last one silently. */
function repeatedName({ type, children = [] }: Node): Node | undefined {
  const names = type === 'object' ? children.flatMap(({ children: [name] = [] }) => name ?? []) : [];
  const repeated = names.find((name, at) => names.findIndex((other) => other.value === name.value) < at);
  if (repeated !== undefined) return repeated;
  for (const child of children) {
    const found = repeatedName(child);
    if (found !== undefined) return found;
  }
  return undefined;
}

function describeProblem(text: string, { error, offset, length }: ParseError): string {
  const name = printParseErrorCode(error);
  const found = text.slice(offset, offset + Math.min(length, 20));
  const got = found === '' ? 'the end of the file' : JSON.stringify(found);
  return `${placeText(placeIn(text, offset))}: expected ${expectations.get(name) ?? 'JSON'}, got ${got}`;
}

/** What the parser expected, by the name of its error. */
const expectations: ReadonlyMap<string, string> = new Map([
  ['InvalidSymbol', 'a name or a value, text in straight double quotes ("a")'],
  ['InvalidNumberFormat', 'a number'],
  ['PropertyNameExpected', 'the name of a setting in double quotes'],
  ['ValueExpected', 'a value'],
  ['ColonExpected', 'a colon between name and value'],
  ['CommaExpected', 'a comma before the next setting'],
  ['CloseBraceExpected', 'a closing brace'],
  ['CloseBracketExpected', 'a closing bracket'],
  ['EndOfFileExpected', 'nothing after the closing brace'],
  ['UnexpectedEndOfComment', 'the end of the comment, */'],
  ['UnexpectedEndOfString', 'a closing double quote in the same line'],
  ['InvalidUnicode', 'four hexadecimal digits after \\u'],
  ['InvalidEscapeCharacter', 'a backslash written twice (\\\\)'],
  ['InvalidCharacter', 'no control characters in text'],
]);
