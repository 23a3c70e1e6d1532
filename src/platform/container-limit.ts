import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';

/** For versions 1 and 2 of cgroups: the line in /proc/self/cgroup, where they are mounted, and the files of the limits. */
const versions = [
  { line: /:memory:(.*)/, root: '/sys/fs/cgroup/memory', soft: 'soft_limit_in_bytes', hard: 'limit_in_bytes' },
  { line: /^0::(.*)/m, root: '/sys/fs/cgroup', soft: 'high', hard: 'max' },
] as const;

/** The memory by which Node.js sizes its heap: the lowest limit of the container, or else that of the machine. */
export const availableBytes = (): number => belowMachine(process.constrainedMemory?.()) ?? totalmem();

/**
 * The memory at which this process's container is killed. Undefined if there is no such limit below the memory of the machine.
 * Node.js reports a soft limit if that is lower, such as Docker's `--memory-reservation` or systemd's `MemoryHigh`, although
 * a process may stay above it.
 */
export function containerLimitBytes(read: (path: string) => string = textOf): number | undefined {
  const reported = belowMachine(process.constrainedMemory?.());
  if (reported === undefined) return undefined;
  const groups = read('/proc/self/cgroup');
  for (const { line, root, soft, hard } of versions) {
    // A container may have its own group mounted as the root.
    for (const directory of [`${root}${line.exec(groups)?.[1] ?? ''}`, root]) {
      const bytesIn = (file: string): number => Number(read(`${directory}/memory.${file}`));
      if (bytesIn(soft) === reported) return belowMachine(bytesIn(hard));
    }
  }
  return reported;
}

/** No limit is undefined, 0, not a number or about 2^64, depending on the version and the system. */
const belowMachine = (bytes = 0): number | undefined => (bytes > 0 && bytes < totalmem() ? bytes : undefined);

function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    // It belongs to the other version, or a sandbox hides it.
    return '';
  }
}
