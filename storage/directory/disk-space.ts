import { statfs } from 'node:fs/promises';
import { type BlockUnit, type FileSystemBlocks, unitByDf, unitOf } from './block-unit.ts';

const freshMs = 1_000;

/** How long to wait after the unit could not be determined. */
const unitRetryMs = 60_000;

/** Where the numbers come from. On a hanging file system, these calls may never complete. */
export interface SpaceSource {
  blocks(path: string): Promise<FileSystemBlocks>;
  unit(path: string, blocks: number): Promise<BlockUnit>;
}

const system: SpaceSource = { blocks: (path) => statfs(path), unit: unitByDf };

/**
 * The free space of a file system. It is queried at most once per second and never concurrently, so that a hanging file
 * system blocks only one thread of Node's pool. Until there is a new result, the last one is returned.
 */
export class DiskSpace {
  readonly #path: string;
  readonly #source: SpaceSource;
  #bytes: number | undefined;
  #unit: number | undefined;
  #askedAt = Number.NEGATIVE_INFINITY;
  #unitAskedAt = Number.NEGATIVE_INFINITY;
  #isAsking = false;

  constructor(path: string, source: SpaceSource = system) {
    this.#path = path;
    this.#source = source;
  }

  /**
   * Free bytes that this process may use, as of the last query. Undefined before the first result or if the number is
   * unknown.
   */
  free(): number | undefined {
    const now = performance.now();
    if (!this.#isAsking && now - this.#askedAt >= freshMs) {
      this.#askedAt = now;
      this.#isAsking = true;
      void this.measure().then((bytes) => {
        this.#bytes = bytes;
        this.#isAsking = false;
      });
    }
    return this.#bytes;
  }

  /** Queries the free bytes at once; undefined if the number is unknown. */
  async measure(): Promise<number | undefined> {
    try {
      const found = await this.#source.blocks(this.#path);
      this.#unit ??= unitOf(found) ?? (await this.#unitFrom(found.blocks));
      return this.#unit === undefined ? undefined : found.bavail * this.#unit;
    } catch {
      // A missing directory is reported by other operations. Here the number is just unknown.
      return undefined;
    }
  }
  /** It may fail for once, so it is tried again, but not each time: it starts a program. */
  async #unitFrom(blocks: number): Promise<number | undefined> {
    const now = performance.now();
    if (now - this.#unitAskedAt < unitRetryMs) return undefined;
    this.#unitAskedAt = now;
    const unit = await this.#source.unit(this.#path, blocks);
    return unit === 'unknown' ? undefined : unit;
  }
}
