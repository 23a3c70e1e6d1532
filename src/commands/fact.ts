import * as field from './fields.ts';
import { FieldError } from './fields.ts';
import { type HoldOptions, optionCells, optionNames, optionsField } from './hold-options.ts';
import type { Mode } from './lock-mode.ts';
import { kindOf, modeField } from './modes.ts';

/**
 * One thing that a backup keeps of the lock table, and a restored cluster begins with. Sessions, their holds and their
 * queues are not among them: they end with the cluster.
 */
export type Fact = CountersFact | PolicyFact | LimitFact | RegisterFact | HoldFact | LeaseFact;

/**
 * The counters of the cluster that was backed up or, for a restore, above which the new cluster begins. It comes first.
 */
export interface CountersFact {
  readonly kind: 'counters';
  /** The highest fencing token. */
  readonly tokens: number;
  /** The highest version of any register, deleted ones included. */
  readonly versions: number;
  /** The ids of the clusters whose place the restored one takes, the latest first. */
  readonly succeeds: readonly string[];
}

/** How the leader changes the voters by itself. */
export interface PolicyFact {
  readonly kind: 'policy';
  readonly hasAutoVoters: boolean;
  readonly replacesDead: boolean;
  readonly deadAfterMs: number;
}

/** The limit of a semaphore, if it was set for good. */
export interface LimitFact {
  readonly kind: 'limit';
  readonly name: string;
  readonly limit: number;
}

export interface RegisterFact {
  readonly kind: 'register';
  readonly name: string;
  readonly value: string;
  readonly version: number;
  readonly token: number;
}

/** A sticky hold. The holds of one lock come in the order of their tokens. */
export interface HoldFact {
  readonly kind: 'hold';
  readonly name: string;
  readonly token: number;
  readonly mode: Mode;
  readonly permits: number;
  /** Total number of permits of the semaphore; 0 for other locks. */
  readonly limit: number;
  readonly owner: string | null;
  readonly options: HoldOptions;
  /** The time of a bounded hold has started. */
  readonly hasBegun: boolean;
  /** Its time limit, if that was extended. Needs level 6. */
  readonly limitMs?: number;
}

/** A lease. Needs level 6. */
export interface LeaseFact {
  readonly kind: 'lease';
  readonly name: string;
  readonly token: number;
  readonly id: string;
  /** Its time limit, with the margin. */
  readonly limitMs: number;
}

/** The most predecessors that a cluster remembers. */
export const predecessorsMax = 16;

/** The fact as one line of JSON. `factField` restores an equal fact. */
export const factText = (fact: Fact): string => JSON.stringify(fact);

/** Reads a fact from its line of JSON. Every key must be known, so nothing of a newer version is dropped unnoticed. */
export const factField: field.Field<Fact> = (value, what) => {
  if (typeof value !== 'string') throw new FieldError(`${what} is ${field.shown(value)}, expected a text`);
  const given = objectField(parsed(value, what), what);
  const { kind } = given;
  if (!isFactKind(kind)) {
    throw new FieldError(`${what} is of the kind ${field.shown(kind)}, which this version does not know`);
  }
  refuseOtherKeys(given, ['kind', ...Object.keys(formats[kind])], what);
  const read: Record<string, unknown> = { kind };
  for (const [key, readKey] of Object.entries<field.Field<unknown>>(formats[kind])) {
    if (Object.hasOwn(given, key)) read[key] = readKey(given[key], `its ${key}`);
    else if (kind !== 'hold' || key !== 'limitMs') throw new FieldError(`${what} has no ${field.shown(key)}`);
  }
  const fact = read as unknown as Fact;
  if (fact.kind === 'hold') checkHold(fact);
  return fact;
};

/** Ids of clusters, the latest first. */
export const clusterIdsField: field.Field<readonly string[]> = (value, what) => {
  const ids = field.tuple(value, what).map((id) => field.nonce(id, 'the id of a cluster'));
  if (ids.length <= predecessorsMax) return ids;
  throw new FieldError(`${what} are ${ids.length} clusters, expected at most ${predecessorsMax}`);
};

type Fields<Of> = { readonly [Key in Exclude<keyof Of, 'kind'>]: field.Field<Of[Key]> };

const lock = { name: field.lockName };

/** The keys of each kind. All are required, except for the `limitMs` of a hold. */
const formats: { readonly [Of in Fact as Of['kind']]: Fields<Of> } = {
  counters: { tokens: field.nonNegative, versions: field.nonNegative, succeeds: clusterIdsField },
  policy: { hasAutoVoters: field.flag, replacesDead: field.flag, deadAfterMs: field.positive },
  limit: { ...lock, limit: field.permits },
  register: { ...lock, value: field.registerValue, version: field.positive, token: field.positive },
  hold: {
    ...lock,
    token: field.positive,
    mode: modeField,
    permits: field.permits,
    limit: field.nonNegative,
    owner: field.orNull(field.owner),
    options: holdOptionsField,
    hasBegun: field.flag,
    limitMs: field.holdMs,
  },
  lease: { ...lock, token: field.positive, id: field.owner, limitMs: field.positive },
};

const isFactKind = (kind: unknown): kind is Fact['kind'] => typeof kind === 'string' && Object.hasOwn(formats, kind);

function checkHold({ mode, permits, limit, options, hasBegun, limitMs }: HoldFact): void {
  if (kindOf(mode) === 'semaphore' ? permits > limit : permits !== 1 || limit !== 0) {
    throw new FieldError(`it has ${permits} of ${limit} permits, which its mode ${mode} does not allow`);
  }
  if (options.sticky !== true) throw new FieldError('its hold is not sticky, so it ended with its session');
  if (hasBegun && options.holdMsMax === undefined) throw new FieldError('it has begun, but is not bounded');
  if (limitMs !== undefined && !hasBegun) throw new FieldError('it was extended, but has not begun');
}

function holdOptionsField(value: unknown, what: string): HoldOptions {
  const given = objectField(value, 'the options of its hold');
  refuseOtherKeys(given, optionNames, 'the options of its hold');
  // The values are checked as those of any command.
  return optionsField(optionCells(given), what);
}

function parsed(text: string, what: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new FieldError(`${what} is not valid JSON`);
  }
}

function objectField(value: unknown, what: string): Readonly<Record<string, unknown>> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return { ...value };
  throw new FieldError(`${what} is ${field.shown(value)}, expected an object`);
}

function refuseOtherKeys(given: object, known: readonly string[], what: string): void {
  const other = Object.keys(given).find((key) => !known.includes(key));
  if (other !== undefined) throw new FieldError(`${what} has ${field.shown(other)}, which this version does not know`);
}
