import { deepStrictEqual } from 'node:assert';
import { type Command, commandTuple } from '../../../src/commands/index.ts';
import { decodeBatch, encodeBatch } from '../../../src/node/state/batch-codec.ts';

/** A command that a node accepts, but cannot read back from its log, would stop the whole cluster. */
export function assertSurvivesLog(command: Command): void {
  const tuple = commandTuple(command);
  const read = decodeBatch(encodeBatch(0, [tuple])).commands.map(commandTuple);
  // As JSON, because -0 becomes 0.
  deepStrictEqual(JSON.stringify(read), JSON.stringify([tuple]), 'a command changes in the log');
}
