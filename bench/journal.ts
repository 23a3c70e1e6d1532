import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, loadavg, release, totalmem } from 'node:os';
import { dirname } from 'node:path';
import type { Figure, Sample } from './figures.ts';
import { UsageError } from './options.ts';

/** One line of a file of results. */
export type JournalLine =
  | ({ readonly line: 'run' } & RunEnvironment)
  | ({ readonly line: 'sample'; readonly load1m: number } & Sample)
  | ({ readonly line: 'figure' } & Figure)
  | ({ readonly line: 'warmth' } & Warmth)
  /** What a suite with tables of its own has measured. */
  | { readonly line: 'record'; readonly record: object }
  /** The results lack what this would have measured. `subject` is absent if the failure is not that of one. */
  | { readonly line: 'failed'; readonly what: string; readonly reason: string; readonly subject?: string | undefined }
  | { readonly line: 'skipped'; readonly subject: string; readonly reason: string };

/** What a warm-up came to. */
export interface Warmth {
  readonly subject: string;
  readonly isSteady: boolean;
  /** The time of its own load. */
  readonly seconds: number;
  readonly pairs: number;
  /** Pairs a second in each window. */
  readonly rates: readonly number[];
}

/** Under which circumstances a run was made. */
export interface RunEnvironment {
  readonly startedAt: string;
  readonly suite: string;
  readonly settings: object;
  readonly node: string;
  readonly system: string;
  readonly cores: number;
  readonly processor: string;
  readonly memoryGiB: number;
  /** Processes that wanted a core in the last minute, before the run began: above 0.5 it is not alone. */
  readonly load1m: number;
}

export const runEnvironment = (suite: string, settings: object): RunEnvironment => ({
  startedAt: new Date().toISOString(),
  suite,
  settings,
  node: process.version,
  system: `${process.platform} ${release()} ${process.arch}`,
  cores: availableParallelism(),
  processor: cpus()[0]?.model ?? 'unknown',
  memoryGiB: Math.round(totalmem() / 2 ** 30),
  load1m: load1m(),
});

export const load1m = (): number => Math.round((loadavg()[0] ?? 0) * 100) / 100;

export function readJournal(path: string): readonly JournalLine[] {
  if (!existsSync(path)) throw new UsageError(`there is no file ${path}`);
  return readFileSync(path, 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line));
}

/** A file of results: JSON, one line each, written at once, so that a run that is stopped leaves what it measured. */
export class Journal {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '');
  }

  write(line: JournalLine): void {
    appendFileSync(this.path, `${JSON.stringify(line)}\n`);
  }
}
