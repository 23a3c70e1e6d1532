import { getDefaultResultOrder } from 'node:dns';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { BackendError } from '../../errors.ts';
import { isOtherPackageVersion } from '../../gateway/index.ts';
import { codeOf, messageOf, packageFile, shareHeapFlags } from '../../platform/index.ts';
import type { ThreadTask } from './link/contract.ts';

/** Starts the program of the thread. Throws a `BackendError` that says what to do. */
export function startWorker(task: ThreadTask): Worker {
  const refusal = refusalOf(process.versions);
  if (refusal !== undefined) throw new BackendError(`the thread cannot start: ${refusal}`);
  const transferList = [task.gatewayPort, task.viewPort, task.stop.port];
  const options = { name: 'holdfast', workerData: task, transferList };
  shareHeapFlags();
  try {
    const program = packageFile('dist/src/host/thread/worker/main.js');
    return needsAllFlags()
      ? new Worker(importOf(program), options)
      : new Worker(program, { ...options, ...withoutPreloads() });
  } catch (cause) {
    throw notStarted(cause);
  }
}

/** The error for a thread whose program has not begun. */
export function notStarted(cause: unknown): BackendError {
  const [reason] = messageOf(cause).split('\n');
  const remedies = [remedyFor(cause), 'leave out the option thread'].filter((remedy) => remedy !== undefined);
  return new BackendError(`the thread cannot start (${reason}): ${remedies.join(', or ')}`, { cause });
}

function remedyFor(cause: unknown): string | undefined {
  const [code, message] = [codeOf(cause) ?? '', messageOf(cause)];
  if (code === 'ERR_ACCESS_DENIED') {
    return 'start Node.js with --allow-worker, and with --allow-fs-read for the package holdfast and its dependencies';
  }
  if (message.includes('uv_cwd')) return 'change to a working directory that exists';
  if (/EMFILE|ENFILE|EAGAIN/.test(message)) return 'raise the limits of open files and threads';
  if (isOtherPackageVersion(message))
    return 'restart the process, with the package marked as external if it is bundled';
  // In a CommonJS bundle, `import.meta.url` can be undefined, which `createRequire` refuses.
  if (/MODULE_NOT_FOUND|ERR_INVALID_ARG_VALUE/.test(code) || /Cannot find|ModuleNotFound/.test(message)) {
    return 'install the package holdfast beside the application, and mark it as external in a bundler';
  }
  return undefined;
}

/**
 * Why a thread is not safe on this runtime, if it is not. The runtime must have two properties:
 *
 *   - `exit` of a worker comes after its last write and that of its own workers, because the directory is unlocked then.
 *   - `receiveMessageOnPort` returns the oldest message that no listener has got, so that `isHeld` misses no revocation.
 *
 * Deno 2.9 has neither, and Bun 1.3 lacks the first.
 */
function refusalOf({ deno, bun }: NodeJS.ProcessVersions): string | undefined {
  if (deno !== undefined) {
    return 'Deno can reorder the messages of a thread, so a lost lock could look held: leave out the option thread';
  }
  if (bun !== undefined && /^(0|1\.[0-4])\./.test(bun)) {
    return `on Bun ${bun} a thread may still write after its end: use Bun 1.5 or newer, or leave out the option thread`;
  }
  return undefined;
}

/**
 * A thread with flags or variables of its own would not be bound by the permission model of Node.js. And Yarn Plug'n'Play
 * finds packages only through the modules that it preloads.
 */
const needsAllFlags = (): boolean => process.permission !== undefined || process.versions['pnp'] !== undefined;

/** A module that only imports this file. Node.js refuses to start a file itself if it has the flag `--input-type`. */
const importOf = (path: string): URL =>
  new URL(`data:text/javascript,${encodeURIComponent(`import ${JSON.stringify(pathToFileURL(path))}`)}`);

/**
 * Modules that the application preloads, such as agents for tracing, must not run a second time. The thread keeps what
 * decides which address a name stands for, and a ban on native modules.
 */
function withoutPreloads(): { readonly execArgv: string[]; readonly env: NodeJS.ProcessEnv } {
  const { NODE_OPTIONS: moreFlags = '', ...env } = process.env;
  const bans = [...process.execArgv, ...moreFlags.split(' ')].filter((flag) => flag === '--no-addons');
  return { execArgv: [`--dns-result-order=${getDefaultResultOrder()}`, ...bans], env };
}
