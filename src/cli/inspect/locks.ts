import type { HoldfastClient } from '../../api/provider/index.ts';
import { continuing } from '../../api/queries/index.ts';
import {
  type HolderView,
  type LockSummary,
  type LockView,
  partitionCountAt,
  partitionsText,
  type SessionView,
} from '../../commands/index.ts';
import { type ClientFlags, connectToRead } from '../common/connect.ts';
import { columns } from '../output/columns.ts';
import { holderText } from '../output/holder-text.ts';
import { print, printError, printJson, printTable } from '../output/output.ts';
import { ago, lasting } from '../output/times.ts';
import { visible } from '../output/visible.ts';
import { lossesOfLock, lossesText } from './lock-losses.ts';

export interface LocksFlags extends ClientFlags {
  readonly json?: boolean;
  /** Answers from the lock table of the connected node, without a quorum. */
  readonly local?: boolean;
  readonly prefix?: string;
  /** Only locks that others wait for, with the longest wait first. */
  readonly waiting?: boolean;
  readonly after?: string;
  readonly limit: number;
}

const consistencyOf = (flags: { readonly local?: boolean }): 'local' | 'linearizable' =>
  flags.local === true ? 'local' : 'linearizable';

/** Prints the held locks by name. With a name, prints that lock, its queue and its losses. */
export async function showLocks(name: string | undefined, flags: LocksFlags): Promise<void> {
  await using client = await connectToRead(flags);
  const consistency = consistencyOf(flags);
  if (name !== undefined) {
    const lock = await client.inspect(name, { consistency });
    const losses = await lossesOfLock(client, name, flags);
    if (flags.json === true) return printJson({ ...lock, ...losses });
    const present = isFree(lock) ? `nobody holds ${visible(JSON.stringify(name))}` : lockText(lock);
    return print(`${present}\n\n${lossesText(losses)}`);
  }
  if (flags.waiting === true) return await showWaits(client, flags);
  const { prefix = '', limit, after } = flags;
  const list = await client.list({ prefix, limit, after, consistency });
  if (flags.json === true) printJson(list);
  else {
    const empty = prefix === '' && after === undefined ? 'no locks held' : 'no such locks held';
    printTable(lockTable(list.locks), { isEmpty: list.locks.length === 0, empty });
  }
  // If the page is full, there may be more locks.
  if (list.locks.length === limit) printError(`only the first ${limit} locks are shown; see --limit and --after`);
}

/** Prints the sessions of the cluster. */
export async function showSessions(flags: Omit<LocksFlags, 'prefix' | 'limit' | 'after'>): Promise<void> {
  await using client = await connectToRead(flags);
  const list = await client.sessions({ consistency: consistencyOf(flags) });
  if (flags.json === true) printJson(list);
  else {
    const table = columns(
      ['SESSION', 'LABEL', 'NODE', 'TTL', 'OPENED', 'HOLDS', 'WAITS'],
      list.sessions.map(sessionRow),
    );
    printTable(table, { isEmpty: list.sessions.length === 0, empty: 'no open sessions' });
  }
}

const lockHead = ['LOCK', 'MODE', 'HOLDER', 'NODE', 'TOKEN', 'SINCE', 'WAITING'] as const;

/** A table whose rows can have metadata after the columns of `head`. That column appears only if it has any text. */
const withMetadata = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  columns(rows.some((row) => (row[head.length] ?? '') !== '') ? [...head, 'METADATA'] : head, rows);

/** The column of time limits appears only if a holder has one. */
function lockTable(locks: readonly Omit<LockSummary, 'kind'>[]): string {
  const rows = locks.flatMap(rowsOf);
  if (rows.some((row) => (row[lockHead.length] ?? '') !== '')) return withMetadata([...lockHead, 'EXPIRES'], rows);
  return withMetadata(
    lockHead,
    rows.map((row) => row.toSpliced(lockHead.length, 1)),
  );
}

/** The metadata of a worker of partitions is an encoding, which means nothing to people. */
const metadataText = ({ metadata }: Pick<HolderView, 'metadata'>, limit: number | null): string =>
  partitionCountAt(limit) === undefined ? (metadata ?? '') : '';

const isFree = ({ holders, waiting, lockDelay }: Omit<LockView, 'kind'>): boolean =>
  holders.length + waiting === 0 && lockDelay === null;

function rowsOf(lock: Omit<LockSummary, 'kind'>): readonly (readonly string[])[] {
  const { name, holders, waiting, lockDelay } = lock;
  if (lockDelay !== null) return [...holderRows(lock), delayRow(lock)];
  return holders.length === 0 && waiting > 0
    ? [[name, 'free', 'nobody', '', '', '', String(waiting)]]
    : holderRows(lock);
}

/** The row for a name whose lock delay has not passed yet. */
const delayRow = ({ name, lockDelay, waiting }: Omit<LockSummary, 'kind'>): readonly string[] => [
  name,
  'in delay',
  `nobody for ${lockDelay} ms`,
  '',
  '',
  '',
  String(waiting),
];

const holderRows = ({ name, limit, holders, waiting }: Omit<LockSummary, 'kind'>): readonly (readonly string[])[] =>
  holders.map(({ label, session, node, token, since, ...how }) => [
    name,
    modeText(how, limit),
    holderText({ label, session, ...how }),
    node ?? '',
    String(token),
    ago(since),
    String(waiting),
    how.expiresIn === undefined ? '' : `in ${lasting(how.expiresIn)}`,
    metadataText(how, limit),
  ]);

function lockText(lock: Omit<LockView, 'kind'>): string {
  const held = lockTable([lock]);
  if (lock.queue.length === 0) return held;
  const hasRemarks = lock.queue.some(({ disconnected }) => disconnected !== undefined);
  const waiters = lock.queue.map(({ position, label, session, node, since, disconnected, ...how }) => [
    String(position),
    modeText(how, lock.limit),
    holderText({ label, session }),
    node ?? '',
    ago(since),
    ...(hasRemarks ? [disconnected === undefined ? '' : disconnectedWords[disconnected]] : []),
    metadataText(how, lock.limit),
  ]);
  const head = ['POSITION', 'MODE', 'WAITER', 'NODE', 'SINCE', ...(hasRemarks ? ['REMARK'] : [])];
  return `${held}\n\n${withMetadata(head, waiters)}`;
}

const disconnectedWords = {
  'keeps-turn': 'disconnected, keeps its turn',
  'passed-over': 'disconnected, passed over',
} as const;

/** Describes the mode or the permits of a hold or waiter. */
function modeText({ mode, permits }: Pick<HolderView, 'mode' | 'permits'>, limit: number | null): string {
  if (mode !== 'S') return modeWords[mode];
  const count = partitionCountAt(limit);
  return count === undefined ? `${permits} of ${limit}` : `worker of ${partitionsText(count)}`;
}

const modeWords = { X: 'exclusive', R: 'read', U: 'upgradeable', W: 'write' } as const;

const sessionRow = ({ session, label, node, ttlMs, openedAt, holds, waiters }: SessionView): readonly string[] => [
  String(session),
  label,
  node ?? '',
  `${ttlMs / 1_000} s`,
  ago(openedAt),
  String(holds),
  String(waiters),
];

/** As many locks as a node lists at once. */
const pageLocksMax = 10_000;

/** Of more locks with waiting requests, only those with the most of them are looked at. */
const inspectedMax = 200;

/** Prints the locks that others wait for, with the longest wait first. */
async function showWaits(client: HoldfastClient, flags: LocksFlags): Promise<void> {
  const consistency = consistencyOf(flags);
  const awaited: Omit<LockSummary, 'kind'>[] = [];
  let first: object | undefined;
  for (let { after } = flags; ;) {
    const page = await client.list({ prefix: flags.prefix ?? '', limit: pageLocksMax, after, consistency });
    first ??= page;
    const { locks } = continuing(first, page);
    awaited.push(...locks.filter(({ waiting }) => waiting > 0));
    after = locks.at(-1)?.name;
    if (locks.length < pageLocksMax) break;
  }
  awaited.sort((one, other) => other.waiting - one.waiting);
  const looked = await Promise.all(
    awaited.slice(0, inspectedMax).map(({ name }) => client.inspect(name, { consistency })),
  );
  const waits = looked
    .flatMap(({ name, holders, waiting, queue: [first] }) =>
      first === undefined
        ? []
        : [{ name, waiting, since: first.since, waiter: first.label, disconnected: first.disconnected, holders }],
    )
    .sort((one, other) => one.since - other.since)
    .slice(0, flags.limit);
  if (flags.json === true) return printJson({ waits });
  const limits = new Map(looked.map(({ name, limit }) => [name, limit]));
  const rows = waits.map(({ name, waiting, since, disconnected, holders }) => {
    const [holder] = holders;
    const others = holders.length > 1 ? ` and ${holders.length - 1} more` : '';
    const held =
      holder === undefined
        ? ['nobody', '']
        : [`${holderText(holder)}${others}`, ago(holder.since), metadataText(holder, limits.get(name) ?? null)];
    return [name, `${ago(since)}${disconnected === undefined ? '' : ', disconnected'}`, String(waiting), ...held];
  });
  const table = withMetadata(['LOCK', 'FIRST WAITS SINCE', 'WAITING', 'HOLDER', 'HOLDS SINCE'], rows);
  printTable(table, { isEmpty: rows.length === 0, empty: 'nobody waits for a lock' });
}
