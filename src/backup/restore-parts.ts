import {
  type CountersFact,
  type Fact,
  factText,
  predecessorsMax,
  type RestorePart,
  tokenFloor,
  tokensPerSecond,
} from '../commands/index.ts';
import { outOfRange } from '../errors.ts';
import { defaultPageLimits } from '../gateway/index.ts';
import type { Backup } from './read-backup.ts';

/** The most characters in one part, so that its log entry does not delay others. */
const partCharsMax = 128 * 1024;

interface RestoreMoment {
  /** Identifies the restore: 128 random bits in hex. */
  readonly restore: string;
  /** The present, in milliseconds since 1970. */
  readonly nowMs: number;
}

/**
 * The requests that restore the backup, in order. The new cluster succeeds the one that was backed up. Throws a RangeError
 * if its counters would overflow.
 */
export function restoreParts(
  { head, facts }: Backup,
  { restore, nowMs }: RestoreMoment,
  partFacts: number = defaultPageLimits.restoreFacts,
): readonly RestorePart[] {
  const groups: Fact[][] = [];
  let chars = 0;
  for (const fact of facts) {
    const length = factText(fact).length;
    const group = groups.at(-1);
    if (group === undefined || group.length >= partFacts || chars + length > partCharsMax) {
      groups.push([fact]);
      chars = length;
    } else {
      group.push(fact);
      chars += length;
    }
  }
  const parts = groups.length;
  const moment = { writtenMs: Date.parse(head.time), nowMs };
  return groups.map((group, part) => ({
    kind: 'restore',
    restore,
    part,
    parts,
    facts: group.map((fact) => (fact.kind === 'counters' ? inherited(fact, head.clusterId, moment) : fact)),
  }));
}

/**
 * The counters above which the restored cluster begins. They are above the time, so above those of all clusters whose
 * counters follow from the time, whichever backup was restored in between. If an administrator has raised the tokens of the
 * lost cluster further, they are also above all that it can have granted since the backup.
 */
export function inherited(
  { kind, tokens, versions, succeeds }: CountersFact,
  clusterId: string,
  { writtenMs, nowMs }: { readonly writtenMs: number; readonly nowMs: number },
): CountersFact {
  const since = Math.ceil((Math.max(0, nowMs - writtenMs) * tokensPerSecond) / 1_000);
  const floor = tokenFloor(nowMs);
  if (!Number.isSafeInteger(Math.max(tokens, versions) + since)) {
    throw outOfRange(
      'line 2 of the backup: its counters overflow if they are raised for the time since it was written. ' +
        "Check the time in line 1 and this machine's clock, or use another backup",
    );
  }
  return {
    kind,
    tokens: Math.max(floor, tokens + since),
    versions: Math.max(floor, versions + since),
    succeeds: [...new Set([clusterId, ...succeeds])].slice(0, predecessorsMax),
  };
}
