import { type SpawnOptions, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { addAbortListener, once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

/** Enough to delete the namespaces of a Kubernetes. */
const graceMs = 60_000;

/** Runs a command of bash until its end or an abort, and then ends all that it has started. Gives its exit code or signal. */
export async function runCommand(command: string, options: SpawnOptions, abort: AbortSignal): Promise<number | string> {
  const id = randomUUID();
  const child = spawn('bash', ['-c', command], { ...options, env: { ...options.env, CHECK_ID: id }, detached: true });
  const exited = once(child, 'exit');
  const aborted = Promise.withResolvers<unknown>();
  using _listener = addAbortListener(abort, aborted.resolve);
  await Promise.race([exited, aborted.promise]);

  const living = (): readonly number[] => processesOf(Number(child.pid), `CHECK_ID=${id}`);
  for (const pid of living()) send(pid, 'SIGTERM');
  const killAtMs = performance.now() + graceMs;
  for (let left = living(); left.length > 0; left = living()) {
    if (performance.now() > killAtMs) for (const pid of left) send(pid, 'SIGKILL');
    await pause(100);
  }
  const [code, signal] = await exited;
  return code ?? signal;
}

/** A daemon such as PM2's leaves the session but keeps the variable, and some tests start processes without any variables. */
function processesOf(session: number, variable: string): readonly number[] {
  const belongs = (pid: number): boolean => {
    const stat = procFile(pid, 'stat');
    const [state, , , ownSession] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return state !== 'Z' && (Number(ownSession) === session || procFile(pid, 'environ').split('\0').includes(variable));
  };
  return readdirSync('/proc').map(Number).filter(Number.isInteger).filter(belongs);
}

/** Empty if the process has ended, or is another user's. */
function procFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
