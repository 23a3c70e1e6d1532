import { z } from 'zod';
import { HistoryFormatError } from './parse.ts';

/** A contradiction between the debug traces of a cluster. */
export interface JournalViolation {
  readonly rule:
    | 'two-leaders'
    | 'two-votes'
    | 'other-term'
    | 'other-bytes'
    | 'other-state'
    | 'gap'
    | 'repeat'
    | 'falling-term';
  readonly text: string;
}

export interface JournalVerdict {
  readonly passed: boolean;
  readonly violations: readonly JournalViolation[];
  /** Entries that at least two nodes, or two runs of one node, applied. Only these can be compared. */
  readonly compared: number;
  /** Entries after which at least two of them recorded the state. */
  readonly states: number;
}

const index = z.int().min(0);
const node = z.string().min(1);
const run = z.int().min(0);

const line = z.discriminatedUnion('ev', [
  z.strictObject({
    ev: z.literal('apply'),
    node,
    run,
    index,
    term: index,
    hash: z.string(),
    state: z.string().optional(),
  }),
  z.strictObject({ ev: z.literal('leader'), node, term: index }),
  z.strictObject({ ev: z.literal('vote'), node, term: index, for: node }),
  z.strictObject({ ev: z.literal('snapshot'), node, run, index }),
]);

type Line = z.infer<typeof line>;
type Apply = Line & { readonly ev: 'apply' };

/**
 * Compares the debug traces of all nodes, with one text for all runs of a node. Throws a `HistoryFormatError` for an
 * invalid line. An incomplete last line is ignored, because a killed process can leave one. The nodes in `rejoining`
 * may leave, and join again with an empty directory.
 */
export function checkJournals(texts: Iterable<string>, rejoining: readonly string[] = []): JournalVerdict {
  const lines = [...texts].flatMap(linesOf);
  const applied = lines.filter((each): each is Apply => each.ev === 'apply');
  const agreement = agreementOf(applied);
  const violations = [
    ...elections(lines),
    ...agreement.violations,
    ...sequences(lines, rejoining),
    ...fallingTerms(applied),
  ];
  const { compared, states } = agreement;
  return { passed: violations.length === 0, violations, compared, states };
}

function linesOf(text: string): readonly Line[] {
  const lines = text.split('\n');
  const last = lines.pop() ?? '';
  return [...lines, ...(isHalf(last) ? [] : [last])].flatMap((each, at) => {
    if (each.trim() === '') return [];
    const result = line.safeParse(parsed(each, at + 1));
    if (result.success) return [result.data];
    throw new HistoryFormatError(at + 1, result.error.issues.map(({ path, message }) => `${path}: ${message}`).join());
  });
}

/** Whether the last line is incomplete. No prefix of a JSON object is valid JSON. */
function isHalf(last: string): boolean {
  if (!last.startsWith('{')) return false;
  try {
    JSON.parse(last);
    return false;
  } catch {
    return true;
  }
}

function parsed(text: string, at: number): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw new HistoryFormatError(at, `no JSON: ${error.message}`);
  }
}

/** Each term has at most one leader, and each node votes once in a term. */
function elections(lines: readonly Line[]): readonly JournalViolation[] {
  const leaders = new Map<number, string>();
  const votes = new Map<string, string>();
  return lines.flatMap((each): readonly JournalViolation[] => {
    if (each.ev === 'leader') {
      const other = leaders.get(each.term) ?? each.node;
      leaders.set(each.term, other);
      if (other === each.node) return [];
      return [{ rule: 'two-leaders', text: `${other} and ${each.node} led term ${each.term}` }];
    }
    if (each.ev !== 'vote') return [];
    const key = `${each.term} ${each.node}`;
    const before = votes.get(key) ?? each.for;
    votes.set(key, before);
    if (before === each.for) return [];
    return [{ rule: 'two-votes', text: `${each.node} voted for ${before} and ${each.for} in term ${each.term}` }];
  });
}

/** The entry and the state at an index are the same on all nodes and in all runs. */
function agreementOf(applied: readonly Apply[]): {
  readonly violations: readonly JournalViolation[];
  readonly compared: number;
  readonly states: number;
} {
  const entries = new Map<number, Apply>();
  const compared = new Set<number>();
  const states = new Set<number>();
  const violations = applied.flatMap((each): readonly JournalViolation[] => {
    const first = entries.get(each.index);
    if (first === undefined) {
      entries.set(each.index, each);
      return [];
    }
    compared.add(each.index);
    const text = `index ${each.index}: ${wordsOf(first)}, but ${wordsOf(each)}`;
    if (first.term !== each.term) return [{ rule: 'other-term', text }];
    if (first.hash !== each.hash) return [{ rule: 'other-bytes', text }];
    // Not every node records the state at each index.
    if (first.state === undefined) entries.set(each.index, each);
    if (first.state === undefined || each.state === undefined) return [];
    states.add(each.index);
    return first.state === each.state ? [] : [{ rule: 'other-state', text }];
  });
  return { violations, compared: compared.size, states: states.size };
}

/**
 * Within a run, indexes are consecutive, except after a snapshot. A node that joins again counts its runs anew, and begins
 * with the first entry or with a snapshot.
 */
function sequences(lines: readonly Line[], rejoining: readonly string[]): readonly JournalViolation[] {
  const runsOf = new Map<string, Map<number, number>>();
  return lines.flatMap((each): readonly JournalViolation[] => {
    if (each.ev !== 'apply' && each.ev !== 'snapshot') return [];
    const last = runsOf.get(each.node) ?? new Map<number, number>();
    runsOf.set(each.node, last);
    if (rejoining.includes(each.node) && (each.ev === 'snapshot' || each.index === 1)) last.clear();
    const before = last.get(each.run);
    last.set(each.run, Math.max(before ?? 0, each.index));
    if (each.ev === 'snapshot' || before === undefined || each.index === before + 1) return [];
    const text = `run ${each.run} of ${each.node} applied index ${each.index} after ${before}`;
    return [{ rule: each.index > before ? 'gap' : 'repeat', text }];
  });
}

/** Terms never fall along the log. */
function fallingTerms(applied: readonly Apply[]): readonly JournalViolation[] {
  const entries = new Map(applied.map((each) => [each.index, each]));
  const byIndex = [...entries.values()].sort((a, b) => a.index - b.index);
  return byIndex.flatMap((each, at): readonly JournalViolation[] => {
    const before = byIndex[at - 1];
    if (before === undefined || before.term <= each.term) return [];
    const text = `term ${before.term} at index ${before.index}, but ${each.term} at ${each.index}`;
    return [{ rule: 'falling-term', text }];
  });
}

const wordsOf = ({ node: name, run: of, term, hash, state }: Apply): string =>
  `run ${of} of ${name} applied term ${term}, bytes ${hash}${state === undefined ? '' : `, state ${state}`}`;
