/** One page of a backup. It has plain values only, so it can be sent as JSON. */
export interface BackupPage {
  /** The feature level that a reader must know. */
  readonly level: number;
  /** The term and index of the log entry that all pages include last. */
  readonly term: number;
  readonly index: number;
  /** The longest TTL of a session, in milliseconds; 0 without sessions. */
  readonly sessionTtlMax: number;
  /** Facts of the lock table, each as one line of JSON. The first page begins with the counters. */
  readonly facts: readonly string[];
  /** Whether more pages follow. */
  readonly hasMore: boolean;
}

/** Checks an answer to the query `backup`. Undefined: the node does not have this backup any more, so begin anew. */
export function backupPageOf(value: unknown): BackupPage | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const { level, term, index, sessionTtlMax, facts, hasMore }: Partial<Record<keyof BackupPage, unknown>> = value;
  const isPage =
    isCount(level) && isCount(term) && isCount(index) && isCount(sessionTtlMax) && typeof hasMore === 'boolean';
  if (!isPage || !Array.isArray(facts) || !facts.every(isText)) return undefined;
  return { level, term, index, sessionTtlMax, facts, hasMore };
}

const isCount = (value: unknown): value is number => typeof value === 'number' && Number.isSafeInteger(value);

const isText = (value: unknown): value is string => typeof value === 'string';
