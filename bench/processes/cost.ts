import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';

/** What processes and a disk have done until now. What the system does not tell is absent. */
export interface Cost {
  readonly cpuUs?: number | undefined;
  readonly flushes?: number | undefined;
  /** Processor time of the whole machine. */
  readonly machineUs?: number | undefined;
  /** Steal time: a virtual processor had work, but its host ran something else. */
  readonly stealUs?: number | undefined;
}

/** Linux counts processor time in hundredths of a second for every program that asks. */
const ticksPerSecond = 100;

/**
 * The cost so far of `pids`, with all their descendants, and of the disk below `folder`, including use by other
 * processes.
 */
export const costOf = (pids: readonly number[], folder: string): Cost => ({
  cpuUs: existsSync('/proc/self/stat') ? pids.reduce((sum, pid) => sum + cpuUsOf(pid), 0) : undefined,
  flushes: flushesOf(folder),
  ...machineTimes(textOf('/proc/stat')),
});

/** The cost between two samples. */
export const costBetween = (before: Cost, after: Cost): Cost => ({
  cpuUs: difference(before.cpuUs, after.cpuUs),
  flushes: difference(before.flushes, after.flushes),
  machineUs: difference(before.machineUs, after.machineUs),
  stealUs: difference(before.stealUs, after.stealUs),
});

/** Processor time of each live thread of `pids`, in microseconds. Unlike `cpuUsOf`, it is fine enough for idle processes. */
export function cpuUsByThread(pids: readonly number[]): ReadonlyMap<string, number> {
  const times = new Map<string, number>();
  for (const pid of pids) {
    for (const thread of ifReadable(() => readdirSync(`/proc/${pid}/task`)) ?? []) {
      const us = scheduledUs(`/proc/${pid}/task/${thread}`);
      if (us !== undefined) times.set(thread, us);
    }
  }
  return times;
}

function scheduledUs(threadFolder: string): number | undefined {
  const nanoseconds = textOf(`${threadFolder}/schedstat`)?.split(' ')[0];
  return nanoseconds === undefined ? undefined : Number(nanoseconds) / 1_000;
}

/** The resident memory of a process as it is, without a garbage collection. NaN unless this is Linux. */
export const residentMiBOf = (pid: number): number =>
  Number(/^VmRSS:\s+(\d+) kB/m.exec(textOf(`/proc/${pid}/status`) ?? '')?.[1]) / 1_024;

/** The number of open files of a process, which includes its sockets. Needs Linux. */
export function openFilesOf(pid: number): number {
  const folder = `/proc/${pid}/fd`;
  // From Linux 6.2 on, the size of the folder is that number. Listing thousands of files takes milliseconds.
  return statSync(folder).size || readdirSync(folder).length;
}

/** Reads the first line of `/proc/stat`. */
export function machineTimes(stat: string | undefined): Pick<Cost, 'machineUs' | 'stealUs'> {
  const ticks = /^cpu +([\d ]+)/
    .exec(stat ?? '')?.[1]
    ?.split(' ')
    .map(Number);
  if (ticks === undefined) return {};
  const [user = 0, nice = 0, system = 0, _idle, _waitingForDisk, irq = 0, softIrq = 0, steal = 0] = ticks;
  const usPerTick = 1e6 / ticksPerSecond;
  return { machineUs: (user + nice + system + irq + softIrq) * usPerTick, stealUs: steal * usPerTick };
}

const difference = (before: number | undefined, after: number | undefined): number | undefined =>
  before === undefined || after === undefined ? undefined : after - before;

/** Processor time of a process and its descendants so far, in microseconds; 0 if it has ended. */
export function cpuUsOf(pid: number): number {
  const stat = textOf(`/proc/${pid}/stat`);
  if (stat === undefined) return 0;
  // The second field is the name in brackets and may hold blanks: counting begins behind it.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [user = 0, system = 0] = [Number(fields[11]), Number(fields[12])];
  const own = ((user + system) * 1e6) / ticksPerSecond;
  return childrenOf(pid).reduce((sum, child) => sum + cpuUsOf(child), own);
}

/** A process and all its descendants. Without Linux, only the process. */
export const familyOf = (pid: number): readonly number[] => [pid, ...childrenOf(pid).flatMap(familyOf)];

function childrenOf(pid: number): readonly number[] {
  const folder = `/proc/${pid}/task`;
  return (ifReadable(() => readdirSync(folder)) ?? []).flatMap((task) =>
    (textOf(`${folder}/${task}/children`) ?? '').split(' ').filter(Boolean).map(Number),
  );
}

/**
 * Flushes that the block device has completed, from its 16th statistic on: what the disk did, not what was called. The
 * kernel may join flushes that are asked for at the same time, and counts those of other programs too.
 */
function flushesOf(folder: string): number | undefined {
  const { dev } = statSync(folder);
  // As makedev(3) packs them, for numbers below 256.
  const [major, minor] = [(dev >> 8) & 0xfff, dev & 0xff];
  const line = (textOf('/proc/diskstats') ?? '')
    .split('\n')
    .map((each) => each.trim().split(/\s+/))
    .find(([first, second]) => Number(first) === major && Number(second) === minor);
  const flushes = Number(line?.[18]);
  return Number.isFinite(flushes) ? flushes : undefined;
}

const textOf = (path: string): string | undefined => ifReadable(() => readFileSync(path, 'utf8'));

/** A file in `/proc` is missing on other systems, and vanishes when its process ends. */
function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
