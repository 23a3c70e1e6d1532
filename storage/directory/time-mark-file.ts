import { readFile } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import type { Files, OpenFile } from '../files/files.ts';
import type { TimeMark } from '../store.ts';
import type { Layout } from './layout.ts';

/** Each write replaces all of the former one. The first bytes are the checksum of the rest, in hex. */
const bytes = { file: 512, checksum: 8 };

const format = 1;

interface Content {
  readonly format: number;
  readonly incarnation: string;
  readonly mark: TimeMark;
}

const checksumOf = (body: string): string => crc32(body).toString(16).padStart(bytes.checksum, '0');

/** Undefined if the file is missing, unreadable or damaged, or belongs to other data, as after a reset. */
export async function readTimeMark(layout: Layout, incarnation: string): Promise<TimeMark | undefined> {
  const text = await readFile(layout.timeMark, 'latin1').catch(() => '');
  const body = text.slice(bytes.checksum);
  if (text.length !== bytes.file || !text.startsWith(checksumOf(body))) return undefined;
  const content = await Promise.try(() => JSON.parse(body) as Content).catch(() => undefined);
  return content?.format === format && content.incarnation === incarnation ? content.mark : undefined;
}

/**
 * Writes time marks, without a sync: a mark is of no use after a reboot. A failure is ignored, because an older mark stays true,
 * and a torn one fails its checksum.
 *
 * The file stays open, so that a mark takes one system call, which a process that exits right afterwards has begun already.
 */
export class TimeMarkFile {
  readonly #path: string;
  readonly #files: Files;
  #file: OpenFile | undefined;
  /** The newest content that is not being written yet. */
  #next: Content | undefined;
  #writing: Promise<void> | undefined;

  constructor(layout: Layout, files: Files) {
    this.#path = layout.timeMark;
    this.#files = files;
  }

  write(incarnation: string, mark: TimeMark): void {
    this.#next = { format, incarnation, mark };
    this.#writing ??= this.#writeAll();
  }

  /** Waits for the newest mark. Never rejects. */
  async close(): Promise<void> {
    await this.#writing;
    await this.#file?.close().catch(() => undefined);
  }

  async #writeAll(): Promise<void> {
    while (this.#next !== undefined) {
      const body = JSON.stringify(this.#next).padEnd(bytes.file - bytes.checksum);
      this.#next = undefined;
      await this.#put(Buffer.from(checksumOf(body) + body, 'latin1')).catch(() => undefined);
    }
    this.#writing = undefined;
  }

  async #put(content: Buffer): Promise<void> {
    this.#file ??= await this.#files.open(this.#path, 'w+');
    await this.#file.write(content, 0);
  }
}
