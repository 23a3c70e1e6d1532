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

  // A signal to a group also reaches a process that is just being started.
  const living = (): readonly number[] => groupsOf(Number(child.pid), `CHECK_ID=${id}`);
  for (const group of living()) send(group, 'SIGTERM');
  const killAtMs = performance.now() + graceMs;
  for (let left = living(); left.length > 0; left = living()) {
    if (performance.now() > killAtMs) for (const group of left) send(group, 'SIGKILL');
    await pause(100);
  }
  const [code, signal] = await exited;
  return code ?? signal;
}

/**
 * The groups of the living processes that are in the session or have the variable. A daemon such as PM2's leaves the
 * session, and some tests start processes without any variables.
 */
function groupsOf(session: number, variable: string): readonly number[] {
  const groupOf = (pid: number): readonly number[] => {
    const stat = procFile(pid, 'stat');
    const [state, , group, ownSession] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const belongs = Number(ownSession) === session || procFile(pid, 'environ').split('\0').includes(variable);
    return belongs && state !== 'Z' && Number(group) > 1 ? [Number(group)] : [];
  };
  return [...new Set(readdirSync('/proc').map(Number).filter(Number.isInteger).flatMap(groupOf))];
}

/** Empty if the process has ended, or is another user's. */
function procFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    return '';
  }
}

function send(group: number, signal: NodeJS.Signals): void {
  try {
    process.kill(-group, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
