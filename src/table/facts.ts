import { type CountersFact, type Fact, type HoldFact, type LeaseFact, levelHold } from '../commands/index.ts';
import { LiveCopy } from './collections/live-copy.ts';
import { StepCounter, type Steps } from './collections/steps.ts';
import type { Lock, LockRecord } from './records.ts';
import type { Register } from './register-rows.ts';
import type { TableState } from './state.ts';

/** What a backup contains, as of one position in the log. */
export interface TableFacts {
  readonly counters: CountersFact;
  readonly others: readonly Fact[];
  /** The longest TTL of a session, in milliseconds; 0 without sessions. */
  readonly sessionTtlMax: number;
}

type LimitFact = Extract<Fact, { kind: 'limit' }>;
type RegisterFact = Extract<Fact, { kind: 'register' }>;

interface Copies {
  readonly limits: LiveCopy<Lock, LimitFact>;
  readonly registers: LiveCopy<Register, RegisterFact>;
  readonly holds: LiveCopy<LockRecord, HoldFact | LeaseFact>;
}

/**
 * Copies the facts in steps, between which commands may be applied. They show the table at the last of these steps. The result is
 * further steps, which sort the facts and no longer read the table.
 */
export function* scanFacts(state: TableState, itemsPerStep?: number): Steps<Steps<TableFacts>> {
  const counter = new StepCounter(itemsPerStep);
  const limits = new LiveCopy(limitFact, counter);
  const registers = new LiveCopy(registerFact, counter);
  const holds = new LiveCopy(holdFact, counter);
  const copies = { limits, registers, holds };
  const unwatchers = [
    state.changes.limits.watch((lock, exists) => limits.changed(lock, exists)),
    state.changes.registers.watch((register, exists) => registers.changed(register, exists)),
    state.changes.holds.watch((hold, exists) => {
      if (hold.isLease || hold.isSticky) holds.changed(hold, exists);
    }),
  ];
  try {
    for (const _ of scanAll(state, copies, counter)) {
      yield;
      for (const copy of [limits, registers, holds]) copy.refresh();
    }
  } finally {
    for (const unwatch of unwatchers) unwatch();
  }
  return sortFacts(generalFacts(state), copies);
}

function* scanAll(state: TableState, { limits, registers, holds }: Copies, counter: StepCounter): Steps<void> {
  yield* limits.scan(state.locks);
  yield* registers.scan(state.registers.byName);
  for (const session of [...state.sessions.values(), state.orphanSession]) {
    yield* holds.scan(session.holds);
    if (counter.endsStep()) yield;
  }
}

/** All that does not come from a lock or register. */
function generalFacts({ counters, registers, sessions, memberSettings, seal }: TableState): TableFacts {
  const others: Fact[] = [];
  if (memberSettings !== undefined) {
    const { hasAutoVoters, replacesDead, deadAfterMs } = memberSettings;
    others.push({ kind: 'policy', hasAutoVoters, replacesDead, deadAfterMs });
  }
  let sessionTtlMax = 0;
  for (const { ttlMs } of sessions.values()) sessionTtlMax = Math.max(sessionTtlMax, ttlMs);
  const versions = registers.floor.version;
  return {
    counters: { kind: 'counters', tokens: counters.tokens, versions, succeeds: seal.succeeds },
    others,
    sessionTtlMax,
  };
}

/** Equal tables have equal backups, whatever their history. */
function* sortFacts({ counters, others, sessionTtlMax }: TableFacts, copies: Copies): Steps<TableFacts> {
  const limits = yield* copies.limits.sorted(byName);
  const registers = yield* copies.registers.sorted(byName);
  const versions = registers.reduce((highest, { version }) => Math.max(highest, version), counters.versions);
  const holds = yield* copies.holds.sorted((a, b) => a.token - b.token);
  return { counters: { ...counters, versions }, others: others.concat(limits, registers, holds), sessionTtlMax };
}

const byName = (a: { readonly name: string }, b: { readonly name: string }): number => (a.name < b.name ? -1 : 1);

/** Whether the level is held concerns the nodes of the lost cluster. */
const limitFact = ({ isKept, name, limit }: Lock): LimitFact | undefined =>
  isKept && name !== levelHold.name ? { kind: 'limit', name, limit } : undefined;

const registerFact = ({ name, value, version, token }: Register): RegisterFact => ({
  kind: 'register',
  name,
  value,
  version,
  token,
});

function holdFact({ lock, token, mode, permits, details, isSticky }: LockRecord): HoldFact | LeaseFact | undefined {
  if (details?.leaseId !== undefined && details.timeLimit !== undefined) {
    return { kind: 'lease', name: lock.name, token, id: details.leaseId, limitMs: details.timeLimit.ms };
  }
  if (!isSticky || details?.options === undefined) return undefined;
  const { limit, owner = null, options, timeLimit } = details;
  const hasBegun = timeLimit !== undefined;
  const extended = hasBegun && timeLimit.extensions > 0 ? { limitMs: timeLimit.ms } : {};
  return { kind: 'hold', name: lock.name, token, mode, permits, limit, owner, options, hasBegun, ...extended };
}
