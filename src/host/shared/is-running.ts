import { readFileSync } from 'node:fs';

/**
 * Whether there is a process with this id. One that has ended counts as gone before its parent has asked for its result.
 * The answer is only a hint: ids are reused, and other containers have their own.
 */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // A process of another user cannot be asked, but exists.
    return typeof error === 'object' && error !== null && 'code' in error && error.code === 'EPERM';
  }
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return !/^[ZX]/.test(stat.slice(stat.lastIndexOf(')') + 2));
  } catch {
    return true;
  }
}
