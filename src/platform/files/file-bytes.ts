import { closeSync, createReadStream, openSync, readSync } from 'node:fs';

/** A file that people write cannot be read. The message names the file, the position and what was expected. */
export class FileError extends Error {
  override readonly name = 'FileError';
}

const kibibyte = 1024;
export const mebibyte: number = 1024 * kibibyte;

const chunkBytes = 64 * kibibyte;

/**
 * Reads a file of at most `bytesMax` bytes. Throws a `FileError` as soon as it has read more, so a pipe or device
 * without an end is refused too. Throws the error of the system if the file cannot be read.
 */
export function bytesAt(path: string, bytesMax: number): Buffer {
  const descriptor = openSync(path, 'r');
  try {
    const chunks: Buffer[] = [];
    for (let total = 0; total <= bytesMax;) {
      const chunk = Buffer.alloc(chunkBytes);
      const count = readSync(descriptor, chunk);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(chunk.subarray(0, count));
      total += count;
    }
    throw tooLarge(path, bytesMax);
  } finally {
    closeSync(descriptor);
  }
}

/** The same without blocking the event loop. */
export async function readBytes(path: string, bytesMax: number): Promise<Buffer> {
  // `end` is inclusive, so this reads one byte more than is allowed.
  const bytes = Buffer.concat(await createReadStream(path, { end: bytesMax }).toArray());
  if (bytes.length > bytesMax) throw tooLarge(path, bytesMax);
  return bytes;
}

function tooLarge(path: string, bytesMax: number): FileError {
  const limit = bytesMax < mebibyte ? `${bytesMax / kibibyte} KiB` : `${bytesMax / mebibyte} MiB`;
  return new FileError(
    `${path}: expected a file of at most ${limit}, got a larger one; check that it is the right file`,
  );
}
