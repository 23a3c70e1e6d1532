import { onTestFinished, vi } from 'vitest';

/** Collects the process warnings of the running test, which are then not printed. */
export function processWarnings(): readonly string[] {
  const warnings: string[] = [];
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void warnings.push(String(text)));
  onTestFinished(() => spy.mockRestore());
  return warnings;
}
