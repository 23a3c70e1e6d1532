import { type FileHandle, open } from 'node:fs/promises';
import { syncContent } from '../descriptor-sync.ts';

export interface FileShape {
  readonly size: number;
  /** The zeros are left to the file system instead of being written. */
  readonly isSparse: boolean;
  /** Whether the file is needed soon, as by default. If so, pieces are large: each takes a turn of the event loop. */
  readonly isUrgent?: () => boolean;
}

/** Zeros are synced after this much, so that a write of the log never waits for many of them. */
const syncBytes = 1024 * 1024;

/**
 * Linux can cache a file in units as large as the writes that created it. Each later write then visits all blocks of
 * its unit, so small pieces make small writes faster.
 */
const smallPieceBytes = 32 * 1024;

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
    await syncContent(file);
  } finally {
    await file.close();
  }
}

async function writeZeros(file: FileHandle, header: Buffer, { size, isUrgent }: FileShape): Promise<void> {
  const part = Buffer.alloc(Math.min(size, syncBytes));
  part.set(header);
  for (let offset = 0; offset < size; ) {
    const at = offset % syncBytes;
    if (offset > 0 && at === 0) {
      await syncContent(file);
      part.fill(0, 0, header.length);
    }
    const length = Math.min(isUrgent?.() === false ? smallPieceBytes : syncBytes, syncBytes - at, size - offset);
    const { bytesWritten } = await file.write(part, at, length, offset);
    if (bytesWritten === 0) throw new Error('the file system accepts no more bytes');
    offset += bytesWritten;
  }
}
