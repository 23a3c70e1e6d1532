import { type RunnerTestFile, TestRunner } from 'vitest';
import type { TemporaryDirectory } from './support/directory.ts';

/**
 * Removes the directories that a test file has made while it was imported. No hook can do that, because Vitest runs
 * none if the import fails or all tests of the file are skipped, as with `-t`.
 */
// biome-ignore lint/style/noDefaultExport: Vitest loads the default export.
export default class TidyRunner extends TestRunner {
  #endRecording: (() => readonly TemporaryDirectory[]) | undefined;
  #directories: readonly TemporaryDirectory[] = [];

  async onBeforeCollect(): Promise<void> {
    // After a `vi.resetModules` in an earlier file, the next file gets a new instance of this module.
    const { recordDirectories } = await import('./support/directory.ts');
    this.#endRecording = recordDirectories();
  }

  onCollected(): void {
    this.#directories = this.#endRecording?.() ?? [];
  }

  override onAfterRunFiles(files: RunnerTestFile[]): void {
    super.onAfterRunFiles(files);
    for (const directory of this.#directories) directory.remove();
  }
}
