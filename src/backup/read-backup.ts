import {
  defaultTableLimits,
  type Fact,
  FieldError,
  factField,
  field,
  knownLevels,
  type RestorePart,
  type TableLimits,
} from '../commands/index.ts';
import { outOfRange } from '../errors.ts';
import { Table } from '../table/index.ts';
import { type BackupHead, formatName, formatVersion, LinesHash } from './lines.ts';

/** A backup that was read completely, and can be restored. */
export interface Backup {
  readonly head: BackupHead;
  /** The counters come first. */
  readonly facts: readonly Fact[];
}

/** The most characters in a line. The longest one that can be written is shorter. */
export const lineCharsMax: number = 64 * 1024;

/** Within a text, the quotes would be escaped. */
const endKind = /"kind"\s*:\s*"end"/;

/** Any id serves, because the table is thrown away. */
const trial = { restore: '0'.repeat(32), parts: Number.MAX_SAFE_INTEGER };

/**
 * Reads the lines of a backup. Throws a RangeError that names the line if something is damaged, missing, repeated, from a
 * newer version or more than a cluster can have. `limits`: those of the new cluster.
 */
export async function readBackup(
  lines: Iterable<string> | AsyncIterable<string>,
  limits: TableLimits = defaultTableLimits,
): Promise<Backup> {
  const reader = new BackupReader(limits);
  for await (const line of lines) reader.add(line);
  return reader.finish();
}

/** The cluster that the first line of a backup names, in any version. It has 32 hex digits. Undefined for other lines. */
export function clusterIdIn(line: string): string | undefined {
  try {
    const { holdfast, clusterId } = objectIn(line);
    return holdfast === formatName ? field.nonce(clusterId, 'its cluster') : undefined;
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    return undefined;
  }
}

class BackupReader {
  readonly #hash = new LinesHash();
  readonly #facts: Fact[] = [];
  /** Adds the facts to a table as a new cluster would, so that it cannot refuse them later. */
  readonly #table: Table;
  #head: BackupHead | undefined;
  #count = 0;
  #isComplete = false;

  constructor(limits: TableLimits) {
    this.#table = new Table(limits);
    this.#table.apply(1, 0, { kind: 'seal', above: 0 }, () => undefined);
  }

  add(line: string): void {
    try {
      this.#add(line);
    } catch (error) {
      if (!(error instanceof FieldError)) throw error;
      throw outOfRange(`line ${this.#count + 1} of the backup: ${error.message}`);
    }
    this.#count += 1;
  }

  finish(): Backup {
    const [first] = this.#facts;
    if (this.#head === undefined) throw outOfRange('line 1 of the backup is missing: it is empty');
    if (!this.#isComplete || first === undefined) {
      throw outOfRange(`line ${this.#count + 1} of the backup is missing: it was cut short, so use another copy`);
    }
    return { head: this.#head, facts: this.#facts };
  }

  #add(line: string): void {
    if (typeof line !== 'string') throw new FieldError(`it is ${field.shown(line)}, expected a text`);
    if (line.length > lineCharsMax) throw new FieldError(`it is longer than ${lineCharsMax} characters`);
    if (this.#isComplete) throw new FieldError('nothing may follow the last line');
    if (this.#head === undefined) this.#head = headIn(line);
    else if (endKind.test(line)) return this.#end(line);
    else this.#fact(factField(line, 'it'));
    this.#hash.add(line);
  }

  #fact(fact: Fact): void {
    const part = this.#facts.length;
    if ((fact.kind === 'counters') !== (part === 0))
      throw new FieldError('the counters must be in line 2, and only there');
    const command: RestorePart = { kind: 'restore', ...trial, part, facts: [fact] };
    this.#table.apply(1, 0, command, () => undefined);
    const { refusal } = this.#table.seal;
    if (refusal !== null) throw new FieldError(refusal);
    this.#facts.push(fact);
  }

  #end(line: string): void {
    const { lines, sha256 } = objectIn(line);
    if (lines !== this.#count)
      throw new FieldError(`${this.#count} lines come before it, expected ${field.shown(lines)}`);
    if (sha256 !== this.#hash.hex) {
      throw new FieldError(
        'its hash does not match: an earlier line was changed, if only in its whitespace or the order of its keys. ' +
          'Use the backup as it was written',
      );
    }
    this.#isComplete = true;
  }
}

function headIn(line: string): BackupHead {
  const { holdfast, format, level, clusterId, term, index, time, sessionTtlMax } = objectIn(line);
  if (holdfast !== formatName) throw new FieldError('it is not the first line of a backup of holdfast');
  if (field.positive(format, 'its format') > formatVersion || field.positive(level, 'its level') > knownLevels.max) {
    throw new FieldError('the backup is from a newer version of holdfast: install that version to restore it');
  }
  return {
    level: field.positive(level, 'its level'),
    clusterId: field.nonce(clusterId, 'its cluster'),
    term: field.nonNegative(term, 'its term'),
    index: field.nonNegative(index, 'its index'),
    time: timeField(time, 'its time'),
    sessionTtlMax: field.nonNegative(sessionTtlMax, 'its longest session TTL'),
  };
}

const timeField: field.Field<string> = (value, what) => {
  if (typeof value === 'string' && Number.isSafeInteger(Date.parse(value))) return value;
  throw new FieldError(`${what} is ${field.shown(value)}, expected a time as 2026-01-31T12:00:00.000Z`);
};

function objectIn(line: string): Readonly<Record<string, unknown>> {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    throw new FieldError('it is not valid JSON');
  }
  if (typeof value !== 'object' || value === null)
    throw new FieldError(`it is ${field.shown(value)}, expected an object`);
  return { ...value };
}
