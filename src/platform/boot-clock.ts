import { lstatSync, readFileSync, readlinkSync, statfsSync } from 'node:fs';
import type { BootTime } from './clock.ts';

/** The type of a file system that the kernel itself fills. LXCFS mounts the age of a container over `/proc/uptime`. */
const procFileSystem = 0x9fa0;

/**
 * Reads the boot clock of Linux. Undefined on other systems, which name no boot, and whenever a file cannot be read.
 *
 * The clock is identified at each reading, because a process can be restored from a checkpoint in another boot or namespace.
 */
export function readBootTime(): BootTime | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    const clockId = clockIdNow();
    const ms = Math.round(Number.parseFloat(readFileSync('/proc/uptime', 'utf8')) * 1_000);
    return clockId === undefined || !Number.isSafeInteger(ms) ? undefined : { clockId, ms };
  } catch {
    return undefined;
  }
}

/** A time namespace is identified by its offsets, because a new one can get the number of one that has ended. */
function clockIdNow(): string | undefined {
  if (statfsSync('/proc/uptime').type !== procFileSystem) return undefined;
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  // A process that has changed its user may not list this folder, but can still read its links.
  if (!exists('/proc/self/ns')) return undefined;
  if (!exists('/proc/self/ns/time')) return boot;
  // The file has the offsets of the children of this process.
  if (readlinkSync('/proc/self/ns/time') !== readlinkSync('/proc/self/ns/time_for_children')) return undefined;
  return `${boot} ${readFileSync('/proc/self/timens_offsets', 'utf8').trim().replaceAll(/\s+/g, ' ')}`;
}

/** Throws if the system does not tell. */
const exists = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined;
