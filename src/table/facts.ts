import { type CountersFact, type Fact, type HoldFact, type LeaseFact, levelHold } from '../commands/index.ts';
import type { TableState } from './state.ts';

/** What a backup contains, as of one position in the log. */
export interface TableFacts {
  readonly counters: CountersFact;
  readonly others: readonly Fact[];
  /** The longest TTL of a session, in milliseconds; 0 without sessions. */
  readonly sessionTtlMax: number;
}

/** Copies the facts, so that later commands do not change them. The values of registers are shared, not copied. */
export function factsOf(state: TableState): TableFacts {
  const { counters, registers, sessions, locks, memberSettings, orphanSession, seal } = state;
  let versions = registers.floor.version;
  const facts: Fact[] = [];
  if (memberSettings !== undefined) {
    const { hasAutoVoters, replacesDead, deadAfterMs } = memberSettings;
    facts.push({ kind: 'policy', hasAutoVoters, replacesDead, deadAfterMs });
  }
  for (const { name, limit } of byName([...locks.values()].filter((lock) => lock.isKept))) {
    // Whether the level is held concerns the nodes of the lost cluster.
    if (name !== levelHold.name) facts.push({ kind: 'limit', name, limit });
  }
  for (const { name, value, version, token } of byName([...registers.byName.values()])) {
    versions = Math.max(versions, version);
    facts.push({ kind: 'register', name, value, version, token });
  }
  const holds: (HoldFact | LeaseFact)[] = [];
  let sessionTtlMax = 0;
  for (const { ttlMs, holds: held } of [...sessions.values(), orphanSession]) {
    sessionTtlMax = Math.max(sessionTtlMax, ttlMs);
    for (const { lock, token, mode, permits, terms, isSticky } of held.values()) {
      if (terms?.leaseId !== undefined && terms.timeLimit !== undefined) {
        holds.push({ kind: 'lease', name: lock.name, token, id: terms.leaseId, limitMs: terms.timeLimit.ms });
      }
      if (!isSticky || terms?.options === undefined) continue;
      const { limit, owner = null, options, timeLimit } = terms;
      const hasBegun = timeLimit !== undefined;
      const extended = hasBegun && timeLimit.extensions > 0 ? { limitMs: timeLimit.ms } : {};
      holds.push({ kind: 'hold', name: lock.name, token, mode, permits, limit, owner, options, hasBegun, ...extended });
    }
  }
  return {
    counters: { kind: 'counters', tokens: counters.tokens, versions, succeeds: seal.succeeds },
    others: facts.concat(holds.sort((a, b) => a.token - b.token)),
    sessionTtlMax,
  };
}

/** Equal tables have equal backups, whatever their history. */
const byName = <T extends { readonly name: string }>(rows: T[]): readonly T[] =>
  rows.sort((a, b) => (a.name < b.name ? -1 : 1));
