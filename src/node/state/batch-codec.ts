import { Packr, RESET_BUFFER_MODE } from 'msgpackr';
import { type Command, field, parseCommand } from '../../commands/index.ts';
import { pooledCopy, readMsgpack } from '../../platform/index.ts';

/** Raise it when the format of a batch changes, but write the new format only when all voters can read it. */
const batchVersion = 1;

const packr = new Packr({ useRecords: false, variableMapSize: true });

/** The commands of one log entry, with the leader's wall clock when it proposed them. */
export interface Batch {
  readonly stamp: number;
  readonly commands: readonly Command[];
}

/** Encodes the payload of a `commands` entry. The same bytes go to the disk and to every peer. */
export function encodeBatch(stamp: number, tuples: readonly (readonly unknown[])[]): Uint8Array {
  // The packed bytes are a view of a shared buffer that later calls overwrite.
  return pooledCopy(packr.pack([batchVersion, stamp, tuples], RESET_BUFFER_MODE));
}

/**
 * Throws a `BatchError` if the batch is malformed. The leader validates commands before it proposes them, so the log is
 * then damaged or newer.
 */
export function decodeBatch(payload: Uint8Array): Batch {
  const batch = unpack(payload);
  if (!Array.isArray(batch) || batch.length !== 3) throw new BatchError('it is not a batch');
  const [version, stamp, tuples]: readonly unknown[] = batch;
  if (version !== batchVersion) {
    throw new BatchError(
      `its format is ${field.shown(version)}, this version of holdfast reads ${batchVersion}: upgrade this node`,
    );
  }
  if (typeof stamp !== 'number' || !Number.isSafeInteger(stamp) || stamp < 0)
    throw new BatchError('its timestamp is not a non-negative integer');
  if (!Array.isArray(tuples)) throw new BatchError('it holds no list of commands');
  return { stamp, commands: tuples.map(commandOf) };
}

function unpack(payload: Uint8Array): unknown {
  try {
    return readMsgpack(payload);
  } catch {
    throw new BatchError('it is not valid MessagePack');
  }
}

function commandOf(tuple: unknown): Command {
  const command = parseCommand(tuple);
  if (command.kind === 'malformed') throw new BatchError(`a command in it is malformed: ${command.reason}`);
  return command;
}

/**
 * A committed entry cannot be executed. The node must stop: if it skipped the entry, its table would differ from the
 * others.
 */
export class BatchError extends Error {
  override readonly name = 'BatchError';

  constructor(reason: string) {
    super(`a committed log entry cannot be executed: ${reason}`);
  }
}
