import { createHash, type Hash } from 'node:crypto';
import { defaultSessionTtlMs } from '../defaults.ts';

/** The first line of a backup. */
export interface BackupHead {
  /** The feature level that a reader must know. Backups up to release 0.5.0 have that of their cluster. */
  readonly level: number;
  readonly clusterId: string;
  /** The last log entry that the backup includes. Of two backups, the one with the higher term is newer, then index. */
  readonly term: number;
  readonly index: number;
  /** When it was written, as ISO 8601. */
  readonly time: string;
  /** How long a process that was cut off from the lost cluster may still rely on its locks, in milliseconds. */
  readonly sessionTtlMax: number;
}

/** `writtenMs`: the present, in milliseconds since 1970. */
export const headOf = (
  { level, term, index, sessionTtlMax }: Pick<BackupHead, 'level' | 'term' | 'index' | 'sessionTtlMax'>,
  { clusterId, writtenMs }: { readonly clusterId: string; readonly writtenMs: number },
): BackupHead => ({
  level,
  clusterId,
  term,
  index,
  time: new Date(Math.round(writtenMs)).toISOString(),
  // Sessions that were opened after the backup have the default TTL, unless it was changed.
  sessionTtlMax: Math.max(defaultSessionTtlMs, sessionTtlMax),
});

/** The version of all lines. A reader refuses higher ones. */
export const formatVersion = 1;

/** The value that identifies the first line. */
export const formatName = 'backup';

/** The hash of all lines before the last, each with its line feed. */
export class LinesHash {
  readonly #hash: Hash = createHash('sha256');

  add(line: string): void {
    this.#hash.update(`${line}\n`);
  }

  get hex(): string {
    return this.#hash.copy().digest('hex');
  }
}

/**
 * The lines of a backup, without line feeds: the head, one for each fact, and a last line with their number and hash, so
 * that a reader notices whatever is missing or was changed.
 */
export function* backupLines(head: BackupHead, facts: Iterable<string>): Generator<string, undefined> {
  const hash = new LinesHash();
  const first = JSON.stringify({ holdfast: formatName, format: formatVersion, ...head });
  hash.add(first);
  yield first;
  let count = 1;
  for (const line of facts) {
    hash.add(line);
    count += 1;
    yield line;
  }
  yield JSON.stringify({ kind: 'end', lines: count, sha256: hash.hex });
}
