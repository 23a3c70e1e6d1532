import { z } from 'zod';
import {
  comparedPart,
  type LockSummary,
  type LockView,
  listMax,
  type RegisterView,
  type ResultView,
  type SessionView,
} from '../../commands/index.ts';
import { defaultListLimit } from '../../defaults.ts';
import { outOfRange, wrongType } from '../../errors.ts';
import { type Consistency, decode, schemaOf } from '../../gateway/index.ts';
import { checkKeys, checkSignal, type SignalOptions } from '../arguments.ts';
import { checkComparedText } from './compared-text.ts';

/** Options of every read. */
export interface QueryOptions extends SignalOptions {
  /**
   * `linearizable` (default): a quorum confirms the answer, so it includes everything acknowledged before the call.
   * `local`: the serving node answers immediately from its own lock table, which may be older; `appliedIndex` says how
   * current it is.
   */
  readonly consistency?: Consistency | undefined;
}

/** Options of `provider.list`. */
export interface ListOptions extends QueryOptions {
  /** Only locks whose names start with this text. Default: all locks. */
  readonly prefix?: string | undefined;
  /**
   * Maximum number of locks, 1 to 10,000. Default 1,000. A remote client reads more than 1,000 in several pages. Each
   * page has the requested consistency, and `appliedIndex` is the lowest of all pages.
   */
  readonly limit?: number | undefined;
  /** Only names after this one, in code unit order. For the next page, pass the last name of the previous one. */
  readonly after?: string | undefined;
}

/** The log index at which an answer is valid. */
export interface AsOf {
  readonly appliedIndex: number;
}

/** The holders and waiters of one lock. */
export interface LockInspection extends Omit<LockView, 'kind'>, AsOf {
  /** Null if the name is neither held nor waited for. It can then be used as any kind of lock. */
  readonly kind: LockView['kind'] | null;
}

/** Locks that are held, sorted by name in code unit order. */
export interface LockList extends AsOf {
  readonly locks: readonly LockSummary[];
}

/** All sessions of the cluster, sorted by id. */
export interface SessionList extends AsOf {
  readonly sessions: readonly SessionView[];
}

/** The options of a read, with defaults. */
export interface CheckedQueryOptions {
  readonly consistency: Consistency;
  readonly signal: AbortSignal | undefined;
}

/** Throws a TypeError for invalid options. `others`: names of options beyond those of every read. */
export const checkQueryOptions = (options: QueryOptions, others: readonly string[] = []): CheckedQueryOptions => {
  checkKeys(options, ['consistency', ...others, 'signal']);
  const consistency = options.consistency ?? 'linearizable';
  const signal = checkSignal(options.signal);
  if (consistency === 'linearizable' || consistency === 'local') return { consistency, signal };
  throw wrongType(`consistency must be "linearizable" or "local", not ${JSON.stringify(consistency)}`);
};

/** Fills in the defaults. Throws a TypeError or RangeError for invalid options. */
export const checkListOptions = (
  options: ListOptions,
): CheckedQueryOptions & { readonly prefix: string; readonly limit: number; readonly after: string | undefined } => {
  const { consistency, signal } = checkQueryOptions(options, ['prefix', 'limit', 'after']);
  const { prefix = '', limit = defaultListLimit, after } = options;
  checkComparedText(prefix, 'prefix');
  if (after !== undefined) checkComparedText(after, 'after');
  if (typeof limit !== 'number') throw wrongType(`limit must be a number, not ${JSON.stringify(limit)}`);
  if (!Number.isInteger(limit) || limit < 1 || limit > listMax) {
    throw outOfRange(`limit must be a whole number from 1 to ${listMax}, not ${limit}`);
  }
  // A text of any length must fit into a message.
  return { prefix: comparedPart(prefix), limit, after: after && comparedPart(after), consistency, signal };
};

const who = {
  session: z.number(),
  firstSession: z.number().exactOptional(),
  label: z.string(),
  node: z.string().nullable(),
  mode: z.enum(['X', 'R', 'U', 'W', 'S']),
  permits: z.number(),
  owner: z.string().nullable(),
  metadata: z.string().nullable(),
  sticky: z.boolean(),
  since: z.number(),
};
const summary = {
  name: z.string(),
  kind: z.enum(['exclusive', 'reader-writer', 'semaphore']),
  limit: z.number().nullable(),
  holders: z.array(
    z.object({
      ...who,
      entries: z.number(),
      token: z.number(),
      lease: z.literal(true).exactOptional(),
      expiresIn: z.number().exactOptional(),
      lockDelay: z.number().exactOptional(),
    }),
  ),
  waiting: z.number(),
  lockDelay: z.number().nullable(),
};
const lockView = z.object({
  ...summary,
  queue: z.array(
    z.object({
      ...who,
      position: z.number(),
      sequence: z.number(),
      disconnected: z.enum(['keeps-turn', 'passed-over']).exactOptional(),
    }),
  ),
});
const sessionView = z.object({
  session: z.number(),
  label: z.string(),
  node: z.string().nullable(),
  ttlMs: z.number(),
  openedAt: z.number(),
  holds: z.number(),
  waiters: z.number(),
});
const registerView = z.object({ value: z.string(), version: z.number(), token: z.number() });
const resultView = z.object({ value: z.string(), token: z.number(), isKept: z.boolean() });

/** Building a schema costs much more than using it. */
const answers = {
  lock: schemaOf<LockView>()(lockView.nullable()),
  locks: schemaOf<LockSummary[]>()(z.array(z.object(summary))),
  sessions: schemaOf<SessionView[]>()(z.array(sessionView)),
  flag: z.boolean(),
  register: schemaOf<RegisterView>()(registerView.nullable()),
  result: schemaOf<ResultView>()(resultView.nullable()),
};

/** Returns undefined if the name is neither held nor waited for. */
export const decodeLock = (value: unknown): LockView | undefined => decode(answers.lock, value) ?? undefined;

export const decodeLocks = (value: unknown): readonly LockSummary[] => decode(answers.locks, value);

export const decodeSessions = (value: unknown): readonly SessionView[] => decode(answers.sessions, value);

export const decodeFlag = (value: unknown): boolean => decode(answers.flag, value);

export const decodeRegister = (value: unknown): RegisterView | null => decode(answers.register, value);

export const decodeResult = (value: unknown): ResultView | null => decode(answers.result, value);

/** The view of a name that is neither held nor waited for. */
export const noLock = (name: string): Omit<LockInspection, 'appliedIndex'> => ({
  name,
  kind: null,
  limit: null,
  holders: [],
  waiting: 0,
  lockDelay: null,
  queue: [],
});
