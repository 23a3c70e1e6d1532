import { isUtf8 } from 'node:buffer';
import { TextDecoder } from 'node:util';
import { bytesAt, FileError, mebibyte } from './file-bytes.ts';

/** A position in a text. Line and column start at 1. */
export interface Place {
  readonly line: number;
  readonly column: number;
}

export const placeText = ({ line, column }: Place): string => `line ${line}, column ${column}`;

export function placeIn(text: string, offset: number): Place {
  let line = 1;
  let lineStart = 0;
  // An array of all lines would take many times the memory of the text.
  for (let at = 0; at < offset; at += 1) {
    if (text[at] !== '\n' && text[at] !== '\r') continue;
    if (text[at] === '\r' || text[at - 1] !== '\r') line += 1;
    lineStart = at + 1;
  }
  return { line, column: Math.min(offset, text.length) - lineStart + 1 };
}

/**
 * Reads a text file in UTF-8 or UTF-16, with or without a byte-order mark; some editors and PowerShell write UTF-16.
 * Other encodings are refused, because they cannot be distinguished, and a wrong guess could change a name.
 */
export function textFileAt(path: string, bytesMax: number = mebibyte): string {
  return textIn(bytesAt(path, bytesMax), path);
}

/** The same for bytes that were read already. */
export function textIn(bytes: Buffer, path: string): string {
  const { encoding, markBytes } = encodingOf(bytes);
  const content = bytes.subarray(markBytes);
  if (encoding === 'UTF-8') {
    if (isUtf8(content)) return content.toString('utf8');
    throw new FileError(`${path}: ${legacyByte(content)}`);
  }
  if (encoding === 'UTF-32' || content.length % 2 === 1) {
    throw new FileError(`${path}: expected text in UTF-8, got ${encoding}; save the file as UTF-8`);
  }
  return (encoding === 'UTF-16LE' ? content : Buffer.from(content).swap16()).toString('utf16le');
}

/** Decodes a file in UTF-8 or UTF-16 piece by piece. Invalid bytes become U+FFFD, so the content needs a checksum. */
export async function* decodedChunks(chunks: AsyncIterable<Buffer>): AsyncGenerator<string, undefined> {
  let decoder: TextDecoder | undefined;
  for await (const chunk of chunks) {
    if (decoder === undefined) {
      const { encoding } = encodingOf(chunk);
      decoder = new TextDecoder(encoding === 'UTF-32' ? 'UTF-8' : encoding);
    }
    yield decoder.decode(chunk, { stream: true });
  }
  if (decoder !== undefined) yield decoder.decode();
}

interface Encoding {
  readonly encoding: 'UTF-8' | 'UTF-16LE' | 'UTF-16BE' | 'UTF-32';
  /** Length of the byte-order mark. */
  readonly markBytes: number;
}

/**
 * Detects the encoding by the byte-order mark, or else by the first character, which is always ASCII in these files.
 */
function encodingOf(bytes: Buffer): Encoding {
  const begins = (...mark: readonly number[]): boolean => mark.every((byte, at) => bytes[at] === byte);
  if (begins(0xef, 0xbb, 0xbf)) return { encoding: 'UTF-8', markBytes: 3 };
  if (begins(0xff, 0xfe, 0, 0) || begins(0, 0)) return { encoding: 'UTF-32', markBytes: 4 };
  if (begins(0xff, 0xfe)) return { encoding: 'UTF-16LE', markBytes: 2 };
  if (begins(0xfe, 0xff)) return { encoding: 'UTF-16BE', markBytes: 2 };
  if (bytes[1] === 0) return { encoding: bytes[2] === 0 ? 'UTF-32' : 'UTF-16LE', markBytes: 0 };
  return { encoding: bytes[0] === 0 ? 'UTF-16BE' : 'UTF-8', markBytes: 0 };
}

/** Describes the first byte that is not valid UTF-8. */
function legacyByte(bytes: Buffer): string {
  const at = validLength(bytes);
  const before = bytes.toString('utf8', 0, at);
  const byte = (bytes[at] ?? 0).toString(16).toUpperCase().padStart(2, '0');
  const where = placeText(placeIn(before, before.length));
  return `${where}: expected text in UTF-8, got the byte 0x${byte}, as in Windows-1252 or Latin-1; save the file as UTF-8`;
}

/** Returns the number of bytes from the start that are complete UTF-8 characters. */
function validLength(bytes: Buffer): number {
  let valid = 0;
  let invalid = bytes.length;
  while (invalid - valid > 1) {
    const middle = (valid + invalid) >> 1;
    if (isPrefix(bytes.subarray(0, middle))) valid = middle;
    else invalid = middle;
  }
  while (!isUtf8(bytes.subarray(0, valid))) valid -= 1;
  return valid;
}

/** Whether the bytes are valid UTF-8, except that the last character may be incomplete. */
const isPrefix = (bytes: Buffer): boolean =>
  [0, 1, 2, 3].some((cut) => cut <= bytes.length && isUtf8(bytes.subarray(0, bytes.length - cut)));
