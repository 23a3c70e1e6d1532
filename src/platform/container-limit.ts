import { existsSync, readFileSync } from 'node:fs';
import { totalmem } from 'node:os';

/** The memory by which Node.js sizes its heap: the lowest limit of the container, or else that of the machine. */
export const availableBytes = (): number => belowMachine(process.constrainedMemory?.()) ?? totalmem();

/**
 * The memory at which this process's container is killed. Undefined if there is no such limit below the memory of the machine.
 * Node.js reports a soft limit if that is lower, such as Docker's `--memory-reservation` or systemd's `MemoryHigh`, although
 * a process may stay above it. It also misses the limits of parent groups, such as a slice of systemd.
 */
export function containerLimitBytes(read: (path: string) => string = textOf): number | undefined {
  const groups = read('/proc/self/cgroup');
  const limits = [...limitsOfVersion1(groups, read), ...limitsOfVersion2(groups, read)];
  const reported = process.constrainedMemory?.();
  const isSoft = limits.some(({ soft }) => soft === reported);
  const candidates = [...limits.flatMap(({ hard }) => hard), isSoft ? undefined : reported];
  return belowMachine(Math.min(...candidates.flatMap((bytes) => belowMachine(bytes) ?? [])));
}

/** The limits of one control group, in bytes. */
interface GroupLimits {
  readonly soft: number;
  readonly hard: readonly number[];
}

/** A container may have its own group mounted as the root. The statistics tell the limit of the parents even then. */
function limitsOfVersion1(groups: string, read: (path: string) => string): readonly GroupLimits[] {
  const own = /:memory:(.*)/.exec(groups)?.[1];
  return (own === undefined ? [] : [own, '']).map((group) => {
    const file = (name: string): string => read(`/sys/fs/cgroup/memory${group}/memory.${name}`);
    const inherited = /^hierarchical_memory_limit (\d+)/m.exec(file('stat'))?.[1];
    return { soft: Number(file('soft_limit_in_bytes')), hard: [Number(file('limit_in_bytes')), Number(inherited)] };
  });
}

/** The group of this process, and all parents that it can see. */
function limitsOfVersion2(groups: string, read: (path: string) => string): readonly GroupLimits[] {
  const names = (/^0::(.*)/m.exec(groups)?.[1] ?? '').split('/');
  return names.map((_, depth) => {
    const directory = `/sys/fs/cgroup${names.slice(0, depth + 1).join('/')}`;
    return { soft: Number(read(`${directory}/memory.high`)), hard: [Number(read(`${directory}/memory.max`))] };
  });
}

/** No limit is undefined, 0, not a number or about 2^64, depending on the version and the system. */
const belowMachine = (bytes = 0): number | undefined => (bytes > 0 && bytes < totalmem() ? bytes : undefined);

function textOf(path: string): string {
  try {
    // Most of these files are missing, and an error costs more than the check.
    return existsSync(path) ? readFileSync(path, 'latin1') : '';
  } catch {
    // It belongs to the other version, or a sandbox hides it.
    return '';
  }
}
