import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** For each parser, how many inputs it got and how many of them gave a value. */
export type Counts = Record<string, { inputs: number; accepted: number }>;

/** The files of one target, which the fuzzing process writes and the main program reads. */
export class Results {
  readonly corpus: string;
  readonly finds: string;
  readonly #counts: string;

  constructor(folder: string) {
    this.corpus = join(folder, 'corpus');
    this.finds = join(folder, 'finds');
    this.#counts = join(folder, 'counts.json');
    for (const each of [this.corpus, this.finds]) mkdirSync(each, { recursive: true });
  }

  addSeed(input: Buffer): void {
    writeFileSync(join(this.corpus, hashOf(input)), input);
  }

  /** Keeps the first input of each `signature`, and beside it `text`. */
  addFind(signature: string, input: Buffer, text: string): void {
    const path = join(this.finds, `error-${hashOf(signature)}`);
    if (existsSync(path)) return;
    writeFileSync(path, input);
    writeFileSync(`${path}.txt`, `${text}\n`);
  }

  /** The paths of inputs, including those that the fuzzer has stored after a crash, a timeout or a lack of memory. */
  listFinds(): readonly string[] {
    return readdirSync(this.finds).flatMap((name) => (name.endsWith('.txt') ? [] : [join(this.finds, name)]));
  }

  /** The number of inputs that have ended the fuzzer's process. */
  countFatalFinds(): number {
    return readdirSync(this.finds).filter((name) => !name.startsWith('error-')).length;
  }

  readCounts(): Counts {
    return existsSync(this.#counts) ? JSON.parse(readFileSync(this.#counts, 'utf8')) : {};
  }

  writeCounts(counts: Counts): void {
    writeFileSync(`${this.#counts}.new`, JSON.stringify(counts));
    renameSync(`${this.#counts}.new`, this.#counts);
  }
}

const hashOf = (content: Buffer | string): string => createHash('sha1').update(content).digest('hex');
