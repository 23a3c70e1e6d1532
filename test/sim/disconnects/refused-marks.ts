import type { Core, Entry } from '../../../raft/index.ts';
import type { SessionId } from '../../../src/commands/index.ts';
import type { Observer } from '../../../src/node/index.ts';
import { decodeBatch } from '../../../src/node/state/batch-codec.ts';
import { RefusalWatch } from '../world/refusal-watch.ts';

export const refusedMarkEvents = {
  refused: 'marks of waiters that the core refused',
  wentFirst: 'refused marks that were logged ahead of a request',
} as const;

/** Counts the `disconnected` commands that the core of one process refuses, as it does in a stall of its disk, and their repetitions. */
export function countRefusedMarks(observer: Observer, count: (event: string) => void): void {
  const refusals = new RefusalWatch();
  const refused = new Set<SessionId>();
  /** The end of the log at the last refusal. */
  let refusedAfter = 0;
  /** Only the first requests after the refusal count. A later mark may be that of the next roll call. */
  const countRepetitions = ({ payload }: Entry): void => {
    const { commands } = decodeBatch(payload);
    const requestAt = commands.findIndex((command) => 'sequence' in command);
    if (requestAt < 0) return;
    const marked = commands.slice(0, requestAt).flatMap((each) => (each.kind === 'disconnected' ? each.sessions : []));
    if (marked.some((session) => refused.has(session))) count(refusedMarkEvents.wentFirst);
    refused.clear();
  };

  const stepped = observer.stepped.bind(observer);
  observer.stepped = (input, core) => {
    stepped(input, core);
    refusals.watch(core as Core);
  };
  const asked = observer.asked.bind(observer);
  observer.asked = (effects, status) => {
    asked(effects, status);
    // The next leader makes a roll call of its own.
    if (status.role !== 'leader') refused.clear();
    for (const command of refusals.refusedIn(effects)) {
      if (command.kind !== 'disconnected' || status.role !== 'leader') continue;
      for (const session of command.sessions) refused.add(session);
      refusedAfter = status.lastIndex;
      count(refusedMarkEvents.refused);
    }
  };
  const applied = observer.applied.bind(observer);
  observer.applied = (entry, events, table, losses) => {
    applied(entry, events, table, losses);
    if (refused.size > 0 && entry.index > refusedAfter && entry.kind === 'commands') countRepetitions(entry);
  };
}
