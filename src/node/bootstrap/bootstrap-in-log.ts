import { type Configuration, decodeConfiguration, type Entry, type Restored } from '../../../raft/index.ts';
import type { Command, RecordedFounders, Started } from '../../commands/index.ts';
import { decodeBatch } from '../state/batch-codec.ts';

/** What the log says about the beginning of a cluster. After a restart, the lock table shows it only once there is a leader. */
export interface LoggedBootstrap {
  readonly founders: RecordedFounders | undefined;
  /** Whether sessions may have been opened. */
  readonly isUsed: boolean;
}

/** What a node must know of its stored log before that is applied. */
export interface LogFindings {
  readonly bootstrap: LoggedBootstrap;
  /** The starts of nodes that the log has and the stored lock table does not, in the order of the log. */
  readonly starts: readonly Started[];
  /** The newest one, committed or not. */
  readonly configuration: Configuration;
}

export function scanLog(restored: Restored): LogFindings {
  let founders: RecordedFounders | undefined;
  let hasSessions = false;
  const starts: Started[] = [];
  let { configuration } = restored.checkpoint.configuration;
  for (const entry of entriesAfterCheckpoint(restored)) {
    if (entry.kind === 'configuration') configuration = decodeConfiguration(entry.payload);
    for (const command of commandsIn(entry)) {
      if (command.kind === 'founders') founders ??= command;
      else if (command.kind === 'open') hasSessions = true;
      else if (command.kind === 'started') starts.push(command);
    }
  }
  return { bootstrap: { founders, isUsed: hasSessions || founders !== undefined }, starts, configuration };
}

/** The table has the effects of the earlier ones, which can have a million commands. */
const entriesAfterCheckpoint = ({ checkpoint, entries }: Restored): readonly Entry[] =>
  entries.filter(({ index }) => index > checkpoint.position.index);

/** Empty if the entry cannot be decoded. */
function commandsIn(entry: Entry): readonly Command[] {
  try {
    return entry.kind === 'commands' ? decodeBatch(entry.payload).commands : [];
  } catch {
    // If the entry is committed, the node stops when it is applied.
    return [];
  }
}
