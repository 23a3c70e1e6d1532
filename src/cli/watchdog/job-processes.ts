import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';

/** A command that runs on a terminal. */
export interface TerminalCommand {
  /** The leader of its first process group. */
  readonly pid: number;
  /** The value of `jobVariable` in its environment. */
  readonly job: string;
}

/** Process ids. Outside of Linux, each has the time of its start, which reveals an id that was reused. */
export type Processes = ReadonlyMap<number, string | undefined>;

/** Marks the processes of one command. They inherit it. */
export const jobVariable = 'HOLDFAST_JOB';

/**
 * Finds the living processes of a command in all process groups. A shell with job control gives each of its jobs a group of
 * its own, and a job can outlive its shell. Processes in another session have left the terminal on purpose, as daemons do,
 * and are not included. Outside of Linux, jobs that have outlived their shell are found only if they are `known`,
 * and the search throws ETIMEDOUT after `limitMs`.
 */
export const processesOf = (
  command: TerminalCommand,
  session: number | undefined,
  known: Processes,
  limitMs: number,
): Processes =>
  process.platform === 'linux'
    ? new Map(markedProcesses(command, session).map((pid) => [pid, undefined]))
    : descendantsOf(command.pid, known, limitMs);

/** The session of a process, on Linux; undefined if the process does not exist. */
export const sessionOf = (pid: number): number | undefined =>
  process.platform === 'linux' ? statOf(String(pid))?.session : undefined;

/** Leaves out the ids that no longer belong to the command. Only Linux can tell that without a search. */
export const confirmedOf = (
  command: TerminalCommand,
  session: number | undefined,
  pids: readonly number[],
): readonly number[] =>
  process.platform === 'linux' ? pids.filter((pid) => isMarked(String(pid), command, session)) : pids;

const markedProcesses = (command: TerminalCommand, session: number | undefined): readonly number[] =>
  readdirSync('/proc')
    .filter((name) => /^[0-9]+$/.test(name) && isMarked(name, command, session))
    .map(Number);

function isMarked(pid: string, { job }: TerminalCommand, session: number | undefined): boolean {
  const stat = statOf(pid);
  return (
    stat?.isAlive === true && stat.session === session && fileOf(pid, 'environ').includes(`${jobVariable}=${job}\0`)
  );
}

function statOf(pid: string): { readonly isAlive: boolean; readonly session: number } | undefined {
  const stat = fileOf(pid, 'stat');
  if (stat === '') return undefined;
  // The name of the program is in brackets and can contain anything, also brackets and blanks.
  const [state = '', , , session] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return { isAlive: state !== 'Z' && state !== 'X', session: Number(session) };
}

function fileOf(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'latin1');
  } catch {
    // The process has ended, or belongs to another user.
    return '';
  }
}

function descendantsOf(leader: number, known: Processes, limitMs: number): Processes {
  // By POSIX, all that follows an equals sign is the heading, so each column needs an option of its own.
  const rows = execFileSync('ps', ['-A', '-o', 'pid=', '-o', 'ppid=', '-o', 'stat=', '-o', 'lstart='], {
    encoding: 'utf8',
    env: { ...process.env, TZ: 'UTC' },
    // Zero would mean no limit.
    timeout: Math.max(1, Math.floor(limitMs)),
    killSignal: 'SIGKILL',
  })
    .split('\n')
    .map((line) => {
      const [pid, parent, state = 'Z', ...start] = line.trim().split(/\s+/);
      return { pid: Number(pid), parent: Number(parent), isAlive: !state.startsWith('Z'), start: start.join(' ') };
    });
  const found = new Set([leader, ...rows.filter(({ pid, start }) => known.get(pid) === start).map(({ pid }) => pid)]);
  // A child can be listed before its parent.
  for (let size = 0; size < found.size;) {
    size = found.size;
    for (const { pid, parent } of rows) if (found.has(parent)) found.add(pid);
  }
  return new Map(rows.filter(({ pid, isAlive }) => isAlive && found.has(pid)).map(({ pid, start }) => [pid, start]));
}
