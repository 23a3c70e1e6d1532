import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { UsageError } from '../options.ts';
import { programNamed } from '../subjects/installed.ts';

// Node.js cannot enter a network namespace, so the benchmark starts itself again in a new one.

const marker = 'BENCH_HAS_OWN_NETWORK';

export const hasOwnNetwork = (): boolean => process.env[marker] !== undefined;

/** Throws if this machine cannot delay packets. */
export function checkDelayTools(): void {
  if (process.platform !== 'linux') throw new UsageError('--round-trip-ms needs Linux');
  const missing = ['unshare', 'ip', 'cc'].filter((name) => programNamed(name) === undefined);
  if (process.getuid?.() !== 0) missing.push('root');
  if (missing.length > 0) throw new UsageError(`--round-trip-ms needs ${missing.join(', ')}`);
}

/** Runs this program with `args` in a new network namespace, and takes over its exit code. */
export async function runInOwnNetwork(args: readonly string[]): Promise<void> {
  const child = spawn('unshare', ['--net', ...process.argv.slice(0, 2), ...args], {
    stdio: 'inherit',
    env: { ...process.env, [marker]: '1' },
  });
  // Not SIGKILL, because it has children and files to remove.
  process.once('exit', () => child.kill('SIGTERM'));
  await once(child, 'exit');
  process.exitCode = child.exitCode ?? 1;
}
