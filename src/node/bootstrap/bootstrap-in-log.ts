import type { Entry } from '../../../raft/index.ts';
import type { Command, RecordedFounders } from '../../commands/index.ts';
import { decodeBatch } from '../state/batch-codec.ts';

/** What the log says about the beginning of a cluster. After a restart, the lock table shows it only once there is a leader. */
export interface LoggedBeginning {
  readonly founders: RecordedFounders | undefined;
  /** Whether sessions may have been opened. */
  readonly isUsed: boolean;
}

export function beginningIn(entries: readonly Entry[]): LoggedBeginning {
  let isUsed = false;
  for (const entry of entries) {
    for (const command of commandsIn(entry)) {
      if (command.kind === 'founders') return { founders: command, isUsed: true };
      isUsed ||= command.kind === 'open';
    }
  }
  return { founders: undefined, isUsed };
}

/** Empty if the entry cannot be decoded. */
export function commandsIn(entry: Entry): readonly Command[] {
  try {
    return entry.kind === 'commands' ? decodeBatch(entry.payload).commands : [];
  } catch {
    // If the entry is committed, the node stops when it is applied.
    return [];
  }
}
