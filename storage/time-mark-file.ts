import { readFile, stat } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import type { Layout } from './directory/layout.ts';
import type { Files, OpenFile } from './files/files.ts';
import type { TimeMark } from './store.ts';

/** Each write replaces all of the former one. The first bytes are the checksum of the rest, in hex. */
const bytes = { file: 512, checksum: 8 };

const format = 1;

interface Content {
  readonly format: number;
  readonly incarnation: string;
  /** See `originOf`. */
  readonly origin: string;
  readonly mark: TimeMark;
}

const checksumOf = (body: string): string => crc32(body).toString(16).padStart(bytes.checksum, '0');

/** Tells the file from a copy. The holders of a copied directory may have extended their leases since, in the original. */
async function originOf(path: string): Promise<string> {
  const { ino, birthtimeNs } = await stat(path, { bigint: true });
  return `${ino}:${birthtimeNs}`;
}

/** Undefined if the file is missing, unreadable, damaged or a copy, or belongs to other data, as after a reset. */
export async function readTimeMark(layout: Layout, incarnation: string): Promise<TimeMark | undefined> {
  const text = await readFile(layout.timeMark, 'latin1').catch(() => '');
  const body = text.slice(bytes.checksum);
  if (text.length !== bytes.file || !text.startsWith(checksumOf(body))) return undefined;
  const content = await Promise.try(() => JSON.parse(body) as Content).catch(() => undefined);
  if (content?.format !== format || content.incarnation !== incarnation) return undefined;
  return content.origin === (await originOf(layout.timeMark).catch(() => undefined)) ? content.mark : undefined;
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
  #origin: string | undefined;
  /** The newest content that is not being written yet. */
  #next: Omit<Content, 'origin'> | undefined;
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
      const content = this.#next;
      this.#next = undefined;
      await this.#put(content).catch(() => undefined);
    }
    this.#writing = undefined;
  }

  async #put(content: Omit<Content, 'origin'>): Promise<void> {
    this.#file ??= await this.#files.open(this.#path, 'w+');
    this.#origin ??= await originOf(this.#path);
    const body = JSON.stringify({ ...content, origin: this.#origin }).padEnd(bytes.file - bytes.checksum);
    await this.#file.write(Buffer.from(checksumOf(body) + body, 'latin1'), 0);
  }
}
