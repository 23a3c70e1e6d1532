import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface TemporaryDirectory extends Disposable {
  readonly path: string;
  /** Removes it with all its content. It may be gone already. */
  remove(): void;
}

export interface DirectoryOptions {
  /** A hook that is to remove it, such as `onTestFinished` or `afterAll`. Vitest runs later hooks before it. */
  readonly removedBy?: (remove: () => void) => void;
  /** Default: the system's directory for temporary files. */
  readonly parent?: string;
}

let recorded: TemporaryDirectory[] | undefined;

/** Records the directories that are made from now on. The returned function ends that, and gives them. */
export function recordDirectories(): () => readonly TemporaryDirectory[] {
  const directories: TemporaryDirectory[] = [];
  recorded = directories;
  return () => {
    recorded = undefined;
    return directories;
  };
}

/** Makes an empty directory. It goes at the end of a `using` block, with `remove`, or by the hook `removedBy`. */
export function temporaryDirectory({ removedBy, parent = tmpdir() }: DirectoryOptions = {}): TemporaryDirectory {
  const path = mkdtempSync(join(parent, 'holdfast-test-'));
  // A process that was just killed can still add a file, or keep one open on Windows.
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  removedBy?.(remove);
  const directory = { path, remove, [Symbol.dispose]: remove };
  recorded?.push(directory);
  return directory;
}
