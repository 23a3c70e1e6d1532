import type { Restored } from '../../../raft/index.ts';
import type { Started } from '../../commands/index.ts';
import { commandsIn } from './bootstrap-in-log.ts';

/** The starts of nodes that the stored log has and the stored lock table does not, in the order of the log. */
export function startsIn({ checkpoint, entries }: Restored): readonly Started[] {
  return entries
    .filter(({ index }) => index > checkpoint.position.index)
    .flatMap((entry) => commandsIn(entry).filter((command) => command.kind === 'started'));
}
