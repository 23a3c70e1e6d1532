import {
  answerCells,
  bodyCells,
  field,
  homeCodec,
  type LockKind,
  type Mode,
  optionCells,
  parseBody,
  type RowCell,
} from '../commands/index.ts';
import type { NodeRun } from './cluster/node-runs.ts';
import type { Lock, LockDelay, LockRecord, RequestFingerprint, RequestRecord, Revocation, Session } from './records.ts';
import type { RowForm, RowValue } from './row-format/changed-rows.ts';
import { keyOf, nameInKey, nameKey } from './row-format/row-keys.ts';
import { countCells, loggedFromCells } from './time-limits.ts';

/**
 * The first letters of the keys of stored rows. Each hold, waiter and answer is a separate row, so one change in a
 * queue of ten thousand waiters writes one row. The letters determine the order in which rows are restored: each row
 * comes after those that it refers to. Numbers in keys have a fixed width, so keys sort by number.
 */
export const rowLetters = {
  level: 'l',
  counters: 'm',
  run: 'n',
  founders: 'o',
  limit: 'p',
  register: 'q',
  seal: 'r',
  session: 's',
  hold: 't',
  loss: 'u',
  delay: 'v',
  waiter: 'w',
  request: 'x',
  memberSettings: 'y',
  result: 'z',
} as const;

/** The version of all row formats. It is stored in the row of counters, and readers refuse unknown versions. */
export const rowsVersion = 1;

export const runForm: RowForm<NodeRun> = {
  key: ({ node }) => rowLetters.run + node,
  value: ({ incarnation, run, boot, retired }) => [incarnation, run, boot, [...retired]],
};

export const sessionForm: RowForm<Session> = {
  key: ({ id }) => keyOf(rowLetters.session, id),
  value: ({ nonce, ttlMs, home, label, openedAt, version, mark, presence, host }) => [
    nonce,
    ttlMs,
    label,
    homeCodec.flatCells(home),
    openedAt,
    version,
    mark,
    // Only commands of level 6 add these cells.
    ...(presence === 'present' && host === undefined ? [] : [presence, homeCodec.flatCells(host)]),
  ],
};

export const limitForm: RowForm<Lock> = {
  key: ({ name }) => nameKey(rowLetters.limit, name),
  value: ({ limit }) => [limit],
};

/**
 * The number of cells in the row of a lock record, which identifies its format. `plain` is a plain exclusive acquire.
 * The owner may be null only in a row with options. `begun` is a bounded hold whose time has started, and `logged`
 * one that has also had a time record or an extension.
 */
export const claimWidths = {
  plain: 5,
  lease: 7,
  withDetails: 8,
  withOwner: 10,
  withOptions: 11,
  begun: 12,
  logged: 13,
} as const;

function claimValue({ lock, session, sequence, mode, since, details }: LockRecord): RowValue {
  const cells: (RowCell | readonly RowCell[])[] = [lock.name, session.id, sequence, mode, since];
  if (details === undefined) return cells;
  const { leaseId, timeLimit } = details;
  if (leaseId !== undefined && timeLimit !== undefined) return [...cells, leaseId, countCells(timeLimit)];
  cells.push(details.permits, details.limit, details.upgrades?.token ?? 0);
  const { owner, reentries, options } = details;
  if (options !== undefined) cells.push(owner ?? null, reentries, optionCells(options));
  if (timeLimit !== undefined) {
    cells.push(true, ...(timeLimit.extensions > 0 ? [countCells(timeLimit)] : loggedFromCells(timeLimit)));
  }
  if (options === undefined && owner !== undefined) cells.push(owner, reentries);
  return cells;
}

export const claimForms: { readonly hold: RowForm<LockRecord>; readonly waiter: RowForm<LockRecord> } = {
  hold: { key: ({ token }) => keyOf(rowLetters.hold, token), value: claimValue },
  waiter: { key: ({ arrival }) => keyOf(rowLetters.waiter, arrival), value: claimValue },
};

export const lossForm: RowForm<Revocation> = {
  key: ({ token }) => keyOf(rowLetters.loss, token),
  value: ({ session, name, by, isHandedOver }) => [
    session.id,
    name,
    by.session,
    by.actor,
    by.reason,
    ...(isHandedOver ? [true] : []),
  ],
};

export const requestForm: RowForm<RequestRecord> = {
  key: ({ session, sequence }) => keyOf(rowLetters.request, session.id, sequence),
  value: (request) => [askedCells(request.asked), answerCells(request.answer)],
};

/** Identifies a withdrawn request. The other numbers are those of `bodyCells`. */
const withdrawnLayout = 0;

/** The content of a request, as it is stored with its answer. */
const askedCells = (asked: RequestFingerprint): readonly RowCell[] =>
  asked.kind === 'withdrawn' ? [withdrawnLayout] : bodyCells(asked);

/** The inverse of `askedCells`. */
export const fingerprintField: field.Field<RequestFingerprint> = (value, what) => {
  const cells = field.tuple(value, what);
  if (cells[0] !== withdrawnLayout) return parseBody(cells);
  field.tupleOf(cells, what, 1);
  return { kind: 'withdrawn' };
};

/** The mode that represents each kind of lock in the row of a delay. */
const modeOf: Readonly<Record<LockKind, Mode>> = { exclusive: 'X', 'reader-writer': 'W', semaphore: 'S' };

export const delayForm: RowForm<LockDelay> = {
  key: ({ lock }) => nameKey(rowLetters.delay, lock.name),
  value: ({ lock, token, ms, timeLimit }) => [modeOf[lock.kind], lock.limit, token, ms, ...loggedFromCells(timeLimit)],
};

interface DelayRow {
  readonly name: string;
  readonly mode: Mode;
  readonly limit: number;
  readonly token: number;
  readonly ms: number;
}

/** Reads one row. `modeField` reads its mode. */
export function delayField(key: string, value: unknown, modeField: field.Field<Mode>): DelayRow {
  const [mode, limit, token, ms] = field.tupleOf(value, 'it', 4);
  return {
    name: field.lockName(nameInKey(key), 'its name'),
    mode: modeField(mode, 'its mode'),
    limit: field.nonNegative(limit, 'its limit'),
    token: field.positive(token, 'its token'),
    ms: field.delayMs(ms, 'its delay'),
  };
}
