import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { until } from '../clock.ts';
import { UsageError } from '../options.ts';
import { programNamed } from '../subjects/installed.ts';
import { familyOf } from './cost.ts';

const run = promisify(execFile);

/** Gives each of two groups of processes its own half of the processors. Later threads and children inherit it. */
export async function pinApart(first: readonly number[], second: readonly number[]): Promise<void> {
  const allowed = processorsIn(
    /^Cpus_allowed_list:\s*(\S+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0',
  );
  if (allowed.length < 2 || programNamed('taskset') === undefined) {
    throw new UsageError('this needs taskset and two processors, or --unpinned');
  }
  const half = Math.ceil(allowed.length / 2);
  await pin(first, allowed.slice(0, half));
  await pin(second, allowed.slice(half));
}

/** Reads a list such as `0-3,8`. */
export const processorsIn = (list: string): readonly number[] =>
  list.split(',').flatMap((range) => {
    const [first = 0, last = first] = range.split('-').map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });

async function pin(pids: readonly number[], processors: readonly number[]): Promise<void> {
  const pinOne = (pid: number): Promise<unknown> => run('taskset', ['-a', '-c', '-p', processors.join(), `${pid}`]);
  // It fails if a thread or a child ends at that moment.
  const tryAll = (): Promise<unknown> => Promise.all(pids.flatMap(familyOf).map(pinOne)).catch(() => false);
  await until('taskset to succeed', tryAll, 5_000);
}
