import {
  findNodeAtLocation,
  getNodeValue,
  type Node,
  type ParseError,
  parseTree,
  printParseErrorCode,
  visit,
} from 'jsonc-parser';
import { FileError, mebibyte } from './file-bytes.ts';
import { placeIn, placeText, textIn } from './text-file.ts';

/** The size of a JSON file. Tokens and rules for 20,000 clients fit in. */
export const jsonBytesMax: number = 8 * mebibyte;

/** The parser calls itself for each bracket and brace. No valid file has more than four within each other. */
const depthMax = 32;

/** A value of two bytes takes hundreds in memory while it is checked, so the size alone does not protect the heap. */
const valuesMax = 250_000;

/**
 * The parser joins a run of blanks, and a text with escapes, piece by piece. Each piece takes 32 bytes of the heap, so
 * this limits the blanks in a row, and the backslashes in a file.
 */
const piecesMax = 250_000;

/** A JSON object from a file, with the positions of its values. */
export interface JsonFile {
  readonly value: Readonly<Record<string, unknown>>;
  /** Says where a name is first repeated in an object, if any does. `value` has the last one. */
  readonly repetition: string | undefined;
  /** The same for one name of the outermost object, and the names within its value. */
  repetitionIn(name: string): string | undefined;
  /** Returns `FILE: line 3, column 5`, the start of the value at this path. */
  whereIs(path: readonly (string | number)[]): string;
}

/**
 * Reads a JSON object from the bytes of a file, or throws a `FileError`. Comments and a trailing comma are allowed. `what`
 * names the kind of file in errors. `isStrict`: refuses names that are repeated in an object.
 */
export function jsonIn(
  bytes: Buffer,
  path: string,
  what: string,
  { isStrict = false }: { readonly isStrict?: boolean } = {},
): JsonFile {
  const text = textIn(bytes, path);
  checkSyntax(text, `${path}: cannot be read as a JSON ${what}`);
  const tree = parseTree(text, [], syntax);
  const value: unknown = tree === undefined ? undefined : getNodeValue(tree);
  if (tree?.type !== 'object' || !isRecord(value)) throw new FileError(`${path}: expected a JSON object of settings`);
  const { children: properties = [] } = tree;
  const repetitionAmong = (children: Node[]): string | undefined => {
    const name = repeatedName({ ...tree, children });
    return name && `${path}: ${placeText(placeIn(text, name.offset))}: ${JSON.stringify(name.value)} is there twice`;
  };
  const repetition = repetitionAmong(properties);
  if (isStrict && repetition !== undefined) throw new FileError(repetition);
  return {
    value,
    repetition,
    repetitionIn: (name) => repetitionAmong(properties.filter(({ children }) => children?.[0]?.value === name)),
    whereIs: (at) => `${path}: ${placeText(placeIn(text, findNodeAtLocation(tree, [...at])?.offset ?? 0))}`,
  };
}

const syntax = { allowTrailingComma: true };

/** Throws at the first mistake or exceeded limit, before anything is built in memory. `lead` begins the message. */
function checkSyntax(text: string, lead: string): void {
  let depth = 0;
  let values = 0;
  const refuse = (offset: number, problem: string): never => {
    throw new FileError(`${lead}: ${placeText(placeIn(text, offset))}: ${problem}`);
  };
  const blanksAt = text.search(new RegExp(`(?<![ \\t])[ \\t]{${piecesMax + 1}}`));
  if (blanksAt >= 0) refuse(blanksAt, `expected at most ${piecesMax} blanks in a row, got more`);
  for (let at = text.indexOf('\\'), seen = 1; at >= 0; at = text.indexOf('\\', at + 1), seen += 1) {
    if (seen > piecesMax) refuse(at, `expected at most ${piecesMax} backslashes, got more`);
  }
  const count = (offset: number): void => {
    values += 1;
    if (values > valuesMax) refuse(offset, `expected at most ${valuesMax} values, got more`);
  };
  const enter = (offset: number): void => {
    count(offset);
    depth += 1;
    if (depth > depthMax) refuse(offset, `expected at most ${depthMax} levels of brackets and braces, got more`);
  };
  const leave = (): void => {
    depth -= 1;
  };
  visit(
    text,
    {
      onObjectBegin: enter,
      onArrayBegin: enter,
      onObjectEnd: leave,
      onArrayEnd: leave,
      onLiteralValue: (_value, offset) => count(offset),
      onError: (error, offset, length) => refuse(offset, describeProblem(text, { error, offset, length })),
    },
    syntax,
  );
}

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

/** The first name that appears twice in one object. A parser would take the last one silently. */
function repeatedName({ type, children = [] }: Node): Node | undefined {
  const names = type === 'object' ? children.flatMap(({ children: [name] = [] }) => name ?? []) : [];
  const seen = new Set<unknown>();
  for (const name of names) {
    if (seen.has(name.value)) return name;
    seen.add(name.value);
  }
  for (const child of children) {
    const found = repeatedName(child);
    if (found !== undefined) return found;
  }
  return undefined;
}

function describeProblem(text: string, { error, offset, length }: ParseError): string {
  const name = printParseErrorCode(error);
  const got = shown(text.slice(offset, offset + length));
  return `expected ${expectations.get(name) ?? 'JSON'}, got ${got}`;
}

/** Shows one character at most, because the rest may be a token, or a key in a file that was given by mistake. */
function shown(found: string): string {
  if (found === '') return 'the end of the file';
  if (found.startsWith('"')) return 'text in quotes';
  return found.length === 1 ? JSON.stringify(found) : `a word that begins with ${JSON.stringify(found[0])}`;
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
