import type { Row } from '../../../storage/index.ts';
import { rowTupleOf } from '../state/row-codec.ts';

/**
 * The first letters of the keys of all rows that this version knows, and its version of the rows. As in
 * `src/table/rows.ts`.
 */
export const knownLetters = 'lmnopqrstuvwxyz';
export const knownVersion = 1;

const counters = 'm';

/**
 * Detects rows that were written by a newer version of this package. They have passed the checksums of the store, so
 * the data is intact, and must not be treated as damaged after a downgrade.
 */
export class NewerRows {
  #found: string | undefined;

  /** What was found, in words; undefined if nothing is newer. */
  get found(): string | undefined {
    return this.#found;
  }

  check(rows: readonly Row[]): void {
    if (this.#found !== undefined) return;
    for (const row of rows) {
      const letter = String.fromCharCode(row.key[0] ?? 0);
      if (!knownLetters.includes(letter)) this.#found = `rows of a kind ${JSON.stringify(letter)}`;
      else if (letter === counters) this.#found = newerVersion(row);
      if (this.#found !== undefined) return;
    }
  }
}

function newerVersion(row: Row): string | undefined {
  const version = versionOf(row);
  const isNewer = typeof version === 'number' && Number.isSafeInteger(version) && version > knownVersion;
  return isNewer ? `rows of version ${version}` : undefined;
}

/**
 * Reads the version from the row of counters. Returns undefined if the row is malformed, which restoring the table
 * reports.
 */
function versionOf(row: Row): unknown {
  try {
    const { value } = rowTupleOf(row);
    return Array.isArray(value) ? value[0] : undefined;
  } catch {
    return undefined;
  }
}
