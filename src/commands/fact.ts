import * as field from './fields.ts';
import { FieldError } from './fields.ts';
import { type HoldOptions, optionCells, optionsField } from './hold-options.ts';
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
  const keys = new Keys(parsed(value, what), what);
  const fact = factIn(keys, what);
  keys.end();
  return fact;
};

function factIn(keys: Keys, what: string): Fact {
  const kind = keys.take('kind');
  switch (kind) {
    case 'counters': {
      const tokens = field.nonNegative(keys.take('tokens'), 'its token counter');
      const versions = field.nonNegative(keys.take('versions'), 'its counter of versions');
      return { kind, tokens, versions, succeeds: clusterIdsField(keys.take('succeeds'), 'its predecessors') };
    }
    case 'policy': {
      const hasAutoVoters = field.flag(keys.take('hasAutoVoters'), 'its choice of voters');
      const replacesDead = field.flag(keys.take('replacesDead'), 'its replacement of dead voters');
      return { kind, hasAutoVoters, replacesDead, deadAfterMs: field.positive(keys.take('deadAfterMs'), 'its time') };
    }
    case 'limit': {
      const name = field.lockName(keys.take('name'), 'its name');
      return { kind, name, limit: field.permits(keys.take('limit'), 'its limit') };
    }
    case 'register': {
      const name = field.lockName(keys.take('name'), 'its name');
      const text = field.registerValue(keys.take('value'), 'its value');
      const version = field.positive(keys.take('version'), 'its version');
      return { kind, name, value: text, version, token: field.positive(keys.take('token'), 'its token') };
    }
    case 'hold':
      return holdIn(keys);
    case 'lease': {
      const name = field.lockName(keys.take('name'), 'its name');
      const token = field.positive(keys.take('token'), 'its token');
      const id = field.owner(keys.take('id'), 'its id');
      return { kind, name, token, id, limitMs: field.positive(keys.take('limitMs'), 'its time') };
    }
    default:
      throw new FieldError(`${what} is of the kind ${field.shown(kind)}, which this version does not know`);
  }
}

function holdIn(keys: Keys): HoldFact {
  const name = field.lockName(keys.take('name'), 'its name');
  const token = field.positive(keys.take('token'), 'its token');
  const mode = modeField(keys.take('mode'), 'its mode');
  const permits = field.permits(keys.take('permits'), 'its permits');
  const limit = field.nonNegative(keys.take('limit'), 'its limit');
  const owner = keys.take('owner');
  const options = holdOptionsIn(keys.take('options'));
  const hasBegun = field.flag(keys.take('hasBegun'), 'its start');
  const isSemaphore = kindOf(mode) === 'semaphore';
  if (isSemaphore ? permits > limit : permits !== 1 || limit !== 0) {
    throw new FieldError(`it has ${permits} of ${limit} permits, which its mode ${mode} does not allow`);
  }
  if (options.sticky !== true) throw new FieldError('its hold is not sticky, so it ended with its session');
  if (hasBegun && options.holdMsMax === undefined) throw new FieldError('it has begun, but is not bounded');
  const by = owner === null ? null : field.owner(owner, 'its owner');
  const hold: HoldFact = { kind: 'hold', name, token, mode, permits, limit, owner: by, options, hasBegun };
  const limitMs = keys.takeIfThere('limitMs');
  if (limitMs === undefined) return hold;
  if (!hasBegun) throw new FieldError('it was extended, but has not begun');
  return { ...hold, limitMs: field.holdMs(limitMs, 'its time') };
}

function holdOptionsIn(value: unknown): HoldOptions {
  const keys = new Keys(value, 'the options of its hold');
  const given = {
    metadata: keys.takeIfThere('metadata'),
    queueLengthMax: keys.takeIfThere('queueLengthMax'),
    holdMsMax: keys.takeIfThere('holdMsMax'),
    delayMs: keys.takeIfThere('delayMs'),
    secret: keys.takeIfThere('secret'),
    sticky: keys.takeIfThere('sticky'),
  };
  keys.end();
  // The values are checked below, as those of any command.
  return optionsField(optionCells(given as HoldOptions), 'its options');
}

/** Ids of clusters, the latest first. */
export const clusterIdsField: field.Field<readonly string[]> = (value, what) => {
  const ids = field.tuple(value, what).map((id) => field.nonce(id, 'the id of a cluster'));
  if (ids.length <= predecessorsMax) return ids;
  throw new FieldError(`${what} are ${ids.length} clusters, expected at most ${predecessorsMax}`);
};

function parsed(text: string, what: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new FieldError(`${what} is not valid JSON`);
  }
}

/** The keys of an object of JSON. All must be taken. */
class Keys {
  readonly #left: Map<string, unknown>;
  readonly #what: string;

  constructor(value: unknown, what: string) {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) {
      throw new FieldError(`${what} is ${field.shown(value)}, expected an object`);
    }
    this.#left = new Map(Object.entries(value));
    this.#what = what;
  }

  take(key: string): unknown {
    if (!this.#left.has(key)) throw new FieldError(`${this.#what} has no ${field.shown(key)}`);
    return this.takeIfThere(key);
  }

  takeIfThere(key: string): unknown {
    const value = this.#left.get(key);
    this.#left.delete(key);
    return value;
  }

  end(): void {
    const [key] = this.#left.keys();
    if (key !== undefined)
      throw new FieldError(`${this.#what} has ${field.shown(key)}, which this version does not know`);
  }
}
