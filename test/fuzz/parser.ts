import { StorageError } from '../../storage/errors.ts';
import { wireSamples } from '../formats/golden.ts';
import { lastRelease } from '../formats/last-release.ts';
import { temporaryDirectory } from '../support/directory.ts';

export interface Parser {
  /** Valid inputs. */
  readonly seeds: () => readonly Uint8Array[];
  /** True for a value, and false for the parser's own way to refuse. Whatever it throws is a find. */
  readonly accepts: (bytes: Buffer) => boolean | Promise<boolean>;
}

/** Parsers that are fuzzed together. The first byte of an input selects one. */
export interface Target {
  readonly parsers: Readonly<Record<string, Parser>>;
  /** Whether any parser returns a promise, which slows the fuzzer down. */
  readonly isAsync: boolean;
  /** The files whose coverage is reported. */
  readonly files: RegExp;
}

/** Turns the expected error into false. */
export function unless(isRefusal: (error: unknown) => boolean, parse: () => unknown): boolean | Promise<boolean> {
  const refused = (error: unknown): false => {
    if (isRefusal(error)) return false;
    throw error;
  };
  try {
    const result = parse();
    return result instanceof Promise ? result.then(() => true, refused) : true;
  } catch (error) {
    return refused(error);
  }
}

export const isCorrupt = (error: unknown): boolean => error instanceof StorageError && error.code === 'CORRUPT_STORAGE';

/** What the encoders of the last release wrote for these kinds of messages. */
export const wireSeeds = (...kinds: readonly string[]): readonly Buffer[] =>
  wireSamples(lastRelease).flatMap(({ kind, bytes }) => (kinds.includes(kind) ? [bytes] : []));

/** Unlike a length, a separator survives when the fuzzer inserts or removes bytes. */
const separator = Buffer.from('\n<>\n');

/** One input that consists of several pieces. */
export const joined = (pieces: readonly Uint8Array[]): Buffer =>
  Buffer.concat(pieces.flatMap((piece, at) => (at === 0 ? [piece] : [separator, piece])));

export function piecesOf(bytes: Buffer): Buffer[] {
  const pieces: Buffer[] = [];
  let from = 0;
  for (let end = bytes.indexOf(separator); end >= 0; end = bytes.indexOf(separator, from)) {
    pieces.push(bytes.subarray(from, end));
    from = end + separator.length;
  }
  return [...pieces, bytes.subarray(from)];
}

/** Gives `use` an empty folder, and removes it afterwards. */
export async function inFolder<T>(use: (folder: string) => T | Promise<T>): Promise<T> {
  using directory = temporaryDirectory();
  return await use(directory.path);
}
