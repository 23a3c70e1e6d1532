import { Worker, type WorkerOptions } from 'node:worker_threads';
import { BackendError } from '../../errors.ts';
import { codeOf, messageOf, packageFile } from '../../platform/index.ts';
import type { ThreadTask } from './link/contract.ts';

/** Starts the program of the thread. Throws a `BackendError` that says what to do. */
export function startWorker(task: ThreadTask): Worker {
  const transferList = [task.gatewayPort, task.viewPort];
  try {
    const options = { ...withoutPreloads(), name: 'holdfast', workerData: task, transferList };
    return new Worker(packageFile('dist/src/host/thread/worker/main.js'), options);
  } catch (cause) {
    throw notStarted(cause);
  }
}

/** The error for a thread whose program has not begun. */
export function notStarted(cause: unknown): BackendError {
  const remedy =
    codeOf(cause) === 'ERR_ACCESS_DENIED'
      ? 'start Node.js with --allow-worker'
      : 'install the package holdfast beside the application, and mark it as external in a bundler';
  const [reason] = messageOf(cause).split('\n');
  return new BackendError(`the thread cannot start (${reason}): ${remedy}, or leave out the option thread`, { cause });
}

/**
 * Modules that the application preloads, such as agents for tracing, must not run a second time. But Yarn Plug'n'Play
 * finds packages only through its own.
 */
function withoutPreloads(): Pick<WorkerOptions, 'execArgv' | 'env'> {
  if (process.versions['pnp'] !== undefined) return {};
  const { NODE_OPTIONS: _, ...env } = process.env;
  return { execArgv: [], env };
}
