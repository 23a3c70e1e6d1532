import { setTimeout as pause } from 'node:timers/promises';
import type { Host } from './host.ts';
import type { LockNames } from './lock-names.ts';
import type { SeenSession } from './messages.ts';
import type { Tally } from './tally.ts';

const pauseMs = 100;

/** Looks at one queue after the other, and counts the sessions that it sees disconnected, passed over, and back. */
export async function countDisconnectedWaiters(
  hosts: readonly Host[],
  { names, tally }: { readonly names: LockNames; readonly tally: Tally },
  signal: AbortSignal,
): Promise<void> {
  const marks = new Map<number, SeenSession['disconnected']>();
  const see = ({ session, disconnected }: SeenSession): void => {
    const before = marks.get(session);
    if (before === disconnected) return;
    marks.set(session, disconnected);
    if (before === undefined) tally.disconnectedWaiters += 1;
    if (disconnected === 'passed-over') tally.passedOverWaiters += 1;
    if (disconnected === undefined) tally.returnedWaiters += 1;
  };
  for (let turn = 0; !signal.aborted; turn += 1) {
    // Not awaited, because a fault may hold up this process.
    void hosts[turn % hosts.length]?.ask({ kind: 'queue', name: names.at(turn) }).then((answer) => {
      if (answer?.kind === 'queue') answer.sessions.forEach(see);
    });
    await pause(pauseMs);
  }
}
