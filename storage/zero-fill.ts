import { type FileHandle, open } from 'node:fs/promises';

export interface FileShape {
  readonly size: number;
  /** The zeros are left to the file system instead of being written. */
  readonly isSparse: boolean;
  /** The expected size of later writes to the file. Default: small. */
  readonly writeBytes?: number;
}

/** Zeros are synced after this much, so that a write of the log never waits for many of them. */
const syncBytes = 1024 * 1024;

/**
 * Linux can cache a file in units as large as the writes that created it. Each later write then visits all blocks of
 * its unit, so small pieces make small writes faster.
 */
const pieceBytesMin = 32 * 1024;

/** A piece has room for this many later writes, so that filling is faster than the log, even on a busy event loop. */
const writesPerPiece = 16;

/** Creates or replaces a file that has zeros after its header. The content is durable when the promise resolves. */
export async function createZeroFilled(path: string, header: Buffer, shape: FileShape): Promise<void> {
  const file = await open(path, 'w', 0o600);
  try {
    if (shape.isSparse) {
      await file.writeFile(header);
      await file.truncate(shape.size);
    } else {
      await writeZeros(file, header, shape);
    }
    await file.datasync();
  } finally {
    await file.close();
  }
}

async function writeZeros(file: FileHandle, header: Buffer, { size, writeBytes = 0 }: FileShape): Promise<void> {
  let pieceBytes = pieceBytesMin;
  while (pieceBytes < writesPerPiece * writeBytes && pieceBytes < syncBytes) pieceBytes *= 2;
  const piece = Buffer.alloc(pieceBytes);
  piece.set(header);
  for (let offset = 0; offset < size; offset += pieceBytes) {
    if (offset > 0 && offset % syncBytes === 0) await file.datasync();
    // Continues at the position of the file, and completes partial writes.
    await file.writeFile(piece.subarray(0, size - offset));
    piece.fill(0, 0, header.length);
  }
}
