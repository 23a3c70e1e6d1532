import { vi } from 'vitest';
import { runProgram } from '../../src/cli/index.ts';

/**
 * Runs `holdfast` in this process, which takes much less time than a process of its own. Only for arguments that it
 * refuses: other commands would change this process.
 */
export async function refusal(
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): Promise<{ readonly code: number; readonly stderr: string }> {
  const { argv } = process;
  const printed: string[] = [];
  const errors = vi.spyOn(process.stderr, 'write').mockImplementation((text) => printed.push(String(text)) > 0);
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  process.argv = [...argv.slice(0, 2), ...args];
  try {
    return { code: await runProgram(), stderr: printed.join('') };
  } finally {
    process.argv = argv;
    vi.unstubAllEnvs();
    errors.mockRestore();
  }
}
