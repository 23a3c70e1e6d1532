import { type RunnerTestFile, TestRunner } from 'vitest';
import { recordDirectories, type TemporaryDirectory } from './support/directory.ts';

/**
 * Removes the directories that a test file has made while it was imported. No hook can do that, because Vitest runs
 * none if the import fails or all tests of the file are skipped, as with `-t`.
 */
export default class TidyRunner extends TestRunner {
  #endRecording: (() => readonly TemporaryDirectory[]) | undefined;
  #directories: readonly TemporaryDirectory[] = [];

  override onCollectStart(file: RunnerTestFile): void {
    super.onCollectStart(file);
    this.#endRecording ??= recordDirectories();
  }

  onCollected(): void {
    this.#directories = this.#endRecording?.() ?? [];
    this.#endRecording = undefined;
  }

  override onAfterRunFiles(): void {
    super.onAfterRunFiles();
    for (const directory of this.#directories) directory.remove();
  }
}
