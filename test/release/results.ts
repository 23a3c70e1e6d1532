import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export type Result =
  | { readonly kind: 'unfinished' }
  | { readonly kind: 'skipped'; readonly lacks: readonly string[] }
  | { readonly kind: 'failed'; readonly seconds: number; readonly reason: string }
  | {
      readonly kind: 'passed';
      readonly seconds: number;
      /** Why some of its tests were skipped. */
      readonly lacks: readonly string[];
      /** The time that an open-ended check was given. */
      readonly minutes: number | undefined;
    };

/** The results and logs of one Git tree. Each check has files of its own, so that several runs can share the folder. */
export class Results {
  readonly folder: string;

  constructor(tree: string) {
    this.folder = join('.release', tree.slice(0, 12));
    mkdirSync(this.folder, { recursive: true });
  }

  get(name: string): Result | undefined {
    const file = join(this.folder, `${name}.json`);
    return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined;
  }

  set(name: string, result: Result): void {
    const file = join(this.folder, `${name}.json`);
    writeFileSync(`${file}.new`, JSON.stringify(result));
    renameSync(`${file}.new`, file);
  }

  logOf(name: string): string {
    return join(this.folder, `${name}.log`);
  }

  /** Reserves a check until the disposal, or the death of this process. Undefined if another run has reserved it. */
  reserve(name: string): Disposable | undefined {
    const file = openSync(join(this.folder, `${name}.lock`), 'w');
    // The lock belongs to the open file, and so outlives flock. The wait outlasts another run's look at it for a summary.
    const { status, error } = spawnSync('flock', ['--wait', '0.5', '3'], {
      stdio: ['ignore', 'ignore', 'inherit', file],
    });
    if (status === 0) return { [Symbol.dispose]: () => closeSync(file) };
    closeSync(file);
    if (error !== undefined) throw error;
    return undefined;
  }
}
