import { sleepUntil } from '../clock.ts';
import { familyOf } from './cost.ts';

/** Stops processes and their descendants until `untilMs`. They also continue if this process ends before. */
export async function freezeUntil(pids: readonly number[], untilMs: number): Promise<void> {
  const all = pids.flatMap(familyOf);
  const thaw = (): void => signalAll(all, 'SIGCONT');
  process.once('exit', thaw);
  signalAll(all, 'SIGSTOP');
  await sleepUntil(untilMs);
  process.off('exit', thaw);
  thaw();
}

function signalAll(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // A child of a server has ended meanwhile.
    }
  }
}
