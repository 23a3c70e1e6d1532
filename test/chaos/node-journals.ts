import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { checkJournals, HistoryFormatError, type JournalVerdict } from '../linearizability/index.ts';
import type { Problems } from './problems.ts';

/** How much the debug traces could show. */
export interface JournalCounts {
  readonly nodes: number;
  /** Entries that at least two nodes, or two runs of one node, applied. */
  readonly entries: number;
  /** Entries after which at least two of them recorded the digest of the table. */
  readonly states: number;
}

const ending = '.journal.jsonl';

/** One difference can cause thousands of others. */
const reportedMax = 5;

/** The path of the debug trace of a node. It is not on the disk that has faults. */
export const journalPath = (folder: string, nodeId: string): string => join(folder, `${nodeId}${ending}`);

/** Compares the debug traces of all nodes in `folder`. All nodes must have ended. */
export function compareJournals(folder: string, problems: Problems): JournalCounts {
  const paths = readdirSync(folder).filter((name) => name.endsWith(ending));
  const verdict = checkTexts(
    paths.map((name) => readFileSync(join(folder, name), 'utf8')),
    problems,
  );
  const { violations, compared: entries, states } = verdict;
  for (const { rule, text } of violations.slice(0, reportedMax)) {
    problems.add('the journals of nodes disagree', `${rule}: ${text}`);
  }
  const more = violations.length - reportedMax;
  if (more > 0) problems.add('the journals of nodes disagree', `and ${more} more`);
  return { nodes: paths.length, entries, states };
}

function checkTexts(texts: readonly string[], problems: Problems): JournalVerdict {
  try {
    return checkJournals(texts);
  } catch (error) {
    if (!(error instanceof HistoryFormatError)) throw error;
    problems.add('the journals of nodes disagree', `invalid format: ${error.message}`);
    return { passed: false, violations: [], compared: 0, states: 0 };
  }
}
