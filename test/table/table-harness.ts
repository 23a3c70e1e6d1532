import {
  type Abandon,
  type Acquire,
  type AcquireAll,
  type Answer,
  type Cancel,
  type ChangeLimit,
  type Command,
  commandTuple,
  type Downgrade,
  defaultTableLimits,
  type Guarded,
  type HoldName,
  type HoldOptions,
  type HoldStarted,
  type LockDelayExpired,
  type MaxHoldExpired,
  type OpenSession,
  type Part,
  type PlainRequest,
  type Proclaim,
  parseCommand,
  type Release,
  type SessionRequest,
  type TableEvent,
  type TableLimits,
  type Upgrade,
  type WriteRegister,
} from '../../src/commands/index.ts';
import { type RowTuple, Table } from '../../src/table/index.ts';
import type { RowValue } from '../../src/table/row-format/changed-rows.ts';

export const incarnationOf = (life: number): string => life.toString(16).padStart(32, 'a');

export const nonceOf = (number: number): string => number.toString(16).padStart(32, '0');

/** A lock table that gets its commands as from a log: encoded, and each at the next index. */
export class TableHarness {
  table: Table;
  readonly events: TableEvent[] = [];
  /** The rows on disk after all checkpoints. */
  readonly disk = new Map<string, RowValue>();
  readonly #limits: TableLimits;
  #stamp = 1_000;

  constructor(limits: Partial<TableLimits> = {}) {
    this.#limits = { ...defaultTableLimits, ...limits };
    this.table = new Table(this.#limits);
  }

  /** Applies a command, and returns its events. */
  apply(command: Command, stamp = this.#stamp): readonly TableEvent[] {
    const parsed = parseCommand(JSON.parse(JSON.stringify(commandTuple(command))));
    if (parsed.kind === 'malformed') throw new Error(parsed.reason);
    const events: TableEvent[] = [];
    this.#stamp = stamp + 1;
    this.table.apply(this.table.appliedIndex + 1, stamp, parsed, (event) => events.push(event));
    this.events.push(...events);
    return events;
  }

  /** Opens a session of a remote client, and returns its number. */
  open(number: number, home?: OpenSession['home']): number {
    const withThreeSessions = this.apply({
      kind: 'open',
      nonce: nonceOf(number),
      ttlMs: 10_000,
      home,
      label: `client ${number}`,
    });
    const [event] = withThreeSessions;
    if (event?.kind !== 'session-opened') throw new Error(`not opened: ${JSON.stringify(withThreeSessions)}`);
    return event.session;
  }

  /** Applies a request, and returns its answer. Events for other sessions are in `events`. */
  ask(command: SessionRequest): Answer {
    const answers = this.apply(command).filter(
      (event) => event.kind === 'answered' && event.session === command.session && event.sequence === command.sequence,
    );
    const [answered] = answers;
    if (answers.length !== 1 || answered?.kind !== 'answered') throw new Error(`${answers.length} answers`);
    return answered.answer;
  }

  checkpoint(countMax?: number): readonly RowTuple[] {
    const rows = this.table.takeChanges(countMax);
    for (const { key, value } of rows) {
      if (value === undefined) this.disk.delete(key);
      else this.disk.set(key, value);
    }
    return rows;
  }

  /** Restores the table from the rows on disk or from `rows`, as after a restart. */
  restart(rows: Iterable<RowTuple> = this.#diskRows()): void {
    this.table = restoreTable(rows, this.#limits);
  }

  #diskRows(): readonly RowTuple[] {
    this.checkpoint();
    return [...this.disk].map(([key, value]) => ({ key, value })).sort((a, b) => (a.key < b.key ? -1 : 1));
  }
}

/** A table with sessions 1 to 3. */
export const withThreeSessions = (): TableHarness => {
  const harness = new TableHarness();
  for (const number of [1, 2, 3]) harness.open(number);
  return harness;
};

export type Turn = readonly [session: number, sequence: number, mark?: number];

export const acquire = ([session, sequence, mark = 0]: Turn, name: string, waits = true): Acquire => ({
  kind: 'acquire',
  session,
  sequence,
  mark,
  name,
  mode: 'X',
  waits,
});

export const cancel = ([session, sequence, mark = 0]: Turn, target: number): Cancel => ({
  kind: 'cancel',
  session,
  sequence,
  mark,
  target,
});

export const release = ([session, sequence, mark = 0]: Turn, name: string, token: number): Release => ({
  kind: 'release',
  session,
  sequence,
  mark,
  name,
  token,
});

export const abandon = ([session, sequence, mark = 0]: Turn, { name, token }: HoldName): Abandon => ({
  kind: 'abandon',
  session,
  sequence,
  mark,
  name,
  token,
});

export const read = (name: string): Part => ({ name, mode: 'R', permits: 1, limit: 0 });

export const readUpgradeable = (name: string): Part => ({ name, mode: 'U', permits: 1, limit: 0 });

export const write = (name: string): Part => ({ name, mode: 'W', permits: 1, limit: 0 });

export const exclusive = (name: string): Part => ({ name, mode: 'X', permits: 1, limit: 0 });

export const permits = (name: string, count: number, limit: number): Part => ({
  name,
  mode: 'S',
  permits: count,
  limit,
});

export const acquireAll = (
  [session, sequence, mark = 0]: Turn,
  parts: readonly Part[] | Part,
  waits = true,
): AcquireAll => acquireFor(undefined, [session, sequence, mark], parts, waits);

export const acquireFor = (
  owner: string | undefined,
  [session, sequence, mark = 0]: Turn,
  parts: readonly Part[] | Part,
  waits = true,
  reenters = false,
): AcquireAll => ({
  kind: 'acquire-all',
  session,
  sequence,
  mark,
  parts: 'name' in parts ? [parts] : parts,
  waits,
  owner,
  reenters,
});

/** Like `acquireFor`, with options. */
export const acquireWith = (options: HoldOptions, ...request: Parameters<typeof acquireFor>): AcquireAll => ({
  ...acquireFor(...request),
  options,
});

interface HoldOf {
  readonly name: string;
  readonly token: number;
}

export const begun = ([session, sequence, mark = 0]: Turn, { name, token }: HoldOf): HoldStarted => ({
  kind: 'begun',
  session,
  sequence,
  mark,
  name,
  token,
});

export const overdue = (name: string, token: number): MaxHoldExpired => ({ kind: 'overdue', name, token });

export const delayOver = (name: string, token: number): LockDelayExpired => ({ kind: 'delay-over', name, token });

export const upgrade = ([session, sequence, mark = 0]: Turn, { name, token }: HoldOf, waits = true): Upgrade => ({
  kind: 'upgrade',
  session,
  sequence,
  mark,
  name,
  token,
  waits,
});

export const downgrade = ([session, sequence, mark = 0]: Turn, { name, token }: HoldOf, to: 'U' | 'R'): Downgrade => ({
  kind: 'downgrade',
  session,
  sequence,
  mark,
  name,
  token,
  to,
});

export const changeLimit = ([session, sequence, mark = 0]: Turn, name: string, limit: number): ChangeLimit => ({
  kind: 'limit',
  session,
  sequence,
  mark,
  name,
  limit,
});

export const proclaim = ([session, sequence, mark = 0]: Turn, { name, token }: HoldOf, metadata: string): Proclaim => ({
  kind: 'proclaim',
  session,
  sequence,
  mark,
  name,
  token,
  metadata,
});

export const guarded = (guard: HoldOf, request: PlainRequest | WriteRegister): Guarded => {
  const { session, sequence, mark } = request;
  return { kind: 'guarded', session, sequence, mark, guard, request };
};

/** Without `expected`, any version is replaced. */
export const writing = (
  [session, sequence, mark = 0]: Turn,
  register: string,
  value: string | null,
  expected?: number,
): WriteRegister => ({ kind: 'write', session, sequence, mark, register, value, expected });

/** The fencing token of a granted request. */
export function tokenOf(answer: Answer | undefined): number {
  if (answer?.kind !== 'granted') throw new Error(`not granted: ${JSON.stringify(answer)}`);
  return answer.token;
}

/** Restores a table from rows in key order. Throws a `MalformedRowError` if they are invalid. */
export function restoreTable(
  rows: Iterable<{ readonly key: string; readonly value: unknown }>,
  limits: TableLimits = defaultTableLimits,
): Table {
  const restoring = Table.restoring(limits);
  for (const row of rows) restoring.add(row);
  return restoring.finish();
}

export const rowsOf = (table: Table): readonly RowTuple[] => [...table.canonicalRows()];

/** A table with this number of sessions, numbered from 1. */
export const harnessWith = (sessions: number, limits: Partial<TableLimits> = {}): TableHarness => {
  const harness = new TableHarness(limits);
  for (let number = 1; number <= sessions; number += 1) harness.open(number);
  return harness;
};

/** The time limits that run in a table, each with what remained of it at the latest checkpoint. */
export const limitsOf = ({ timeLimits }: Pick<Table, 'timeLimits'>) =>
  Array.from(timeLimits.running, (limit) => {
    const { endedBy, name, token, ms } = limit;
    return { endedBy, name, token, ms, remainingMs: timeLimits.remainingMsOf(limit) };
  });

/** The holds whose maximum hold time has begun. */
export const boundsOf = (table: Pick<Table, 'timeLimits'>) =>
  limitsOf(table).flatMap(({ endedBy, name, token, ms }) =>
    endedBy === 'overdue' ? [{ name, token, holdMsMax: ms }] : [],
  );

export const delaysOf = (table: Pick<Table, 'timeLimits'>) =>
  limitsOf(table).flatMap(({ endedBy, name, token, ms }) =>
    endedBy === 'delay-over' ? [{ name, token, delayMs: ms }] : [],
  );
