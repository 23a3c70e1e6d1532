import { join } from 'node:path';
import type { RandomStream } from '../../src/testing/index.ts';

export interface LoopBlock {
  readonly ms: number;
  readonly outlastsTtl: boolean;
  /** The process is blocked until this file exists. */
  readonly untilFile: string;
}

/** Long enough that a node loses its locks in spite of its `maxEventLoopBlock`. */
const blockMsMax = 5_500;

/** Decides when a holder blocks the event loop of its process. Blocks are rare, because most workers soon wait for that lock. */
export class LoopBlocks {
  readonly #folder: string;
  readonly #random: RandomStream;
  #count = 0;
  #nextAt = 0;
  #endAt = 0;

  constructor(folder: string, random: RandomStream) {
    this.#folder = folder;
    this.#random = random;
  }

  /** Blocks that begin from now on end within this time. */
  allowFor(ms: number): void {
    this.#endAt = performance.now() + ms;
  }

  /** A block for a holder with this session TTL, if one is due. */
  take(ttlMs: number): LoopBlock | undefined {
    const now = performance.now();
    if (now < this.#nextAt || now >= this.#endAt) return undefined;
    const random = this.#random;
    const wantedMs = this.#count % 2 === 0 ? random.between(1.1 * ttlMs, blockMsMax) : random.logUniform(50, ttlMs);
    const ms = Math.min(wantedMs, this.#endAt - now);
    this.#count += 1;
    this.#nextAt = now + ms + random.between(4_000, 10_000);
    return { ms, outlastsTtl: ms > ttlMs, untilFile: join(this.#folder, `block-${this.#count}`) };
  }
}
