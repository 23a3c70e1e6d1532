/** The kind of a lock, which determines how many holds it can have. */
export type LockKind = 'mutex' | 'rw' | 'semaphore';

/** The mode of a hold: read, upgradeable read or write. Exclusive locks and semaphores always have `w`. */
export type Mode = 'r' | 'u' | 'w';

/** The settings of a lock, from the first line of the history. */
export interface LockSettings {
  readonly kind: LockKind;
  /** The permits of a semaphore, or 1 for other locks. */
  readonly permits: number;
  /**
   * `idempotent`: a repeated acquire returns the same token, and one release is enough. `count`: each acquire needs a
   * release.
   */
  readonly reentrant: 'no' | 'idempotent' | 'count';
  readonly maxCount: number;
  /** A fair lock may refuse a request because another one waits. */
  readonly fair: boolean;
  /**
   * `unique`: each grant has a higher token. `shared`: the token of a read is only higher than those of earlier writes.
   */
  readonly readTokens: 'unique' | 'shared';
}

/** The first line of a history. */
export interface Meta {
  /**
   * `strict`: each client has one session, which ends once and not before its TTL. `any`: a hold may end at any time.
   * `none`: no hold ends by itself.
   */
  readonly sessions: 'strict' | 'any' | 'none';
  readonly ttlMs: number;
  /** How much earlier a session may end because of different clock rates. */
  readonly ttlSlackMs: number;
  readonly tokens: 'per-lock' | 'global';
  readonly default: LockSettings;
  readonly locks: ReadonlyMap<string, LockSettings>;
  /** The settings of other locks, by the prefix of their names. */
  readonly prefixes: ReadonlyMap<string, LockSettings>;
}

/**
 * Why a request was not granted. `held`, `deadlock`, `wrong-limit` and `gone` must have been true at some moment of the
 * call; with `gone`, the hold to upgrade did not exist. `session` is final. The others only say that the request was
 * not granted.
 */
export type Refusal = PlainRefusal | 'deadlock' | 'wrong-limit';

/** Reasons without further information. */
export type PlainRefusal = 'held' | 'timeout' | 'cancelled' | 'limit' | 'session' | 'gone' | 'mode';

/** One wait of a deadlock: this owner waits at the lock for the next one, and the last owner waits for the first. */
export interface CycleStep {
  /** Null for a request without an owner. */
  readonly owner: string | null;
  readonly lock: string;
}

/** A holder in the result of a read. */
export interface Holder {
  readonly client: string;
  readonly token: number;
  /** The number of reentrant acquires or permits. */
  readonly count?: number | undefined;
  readonly mode?: Mode | undefined;
}

/** One lock of a request. */
export interface Part {
  readonly name: string;
  readonly mode: Mode;
  readonly permits: number;
  /** The limit of the semaphore that the client expects, if it sends one. */
  readonly limit?: number | undefined;
}

interface Requester {
  readonly client: string;
  /** The owner for deadlock detection. Without it, each request is independent. */
  readonly owner?: string | undefined;
  readonly wait_ms?: number | undefined;
}

/** With `reenters`, a lock that the owner already holds in this session is granted again with the same token. */
type AcquireFields = Part & Requester & { readonly reenters?: boolean | undefined };

/** All locks are granted at once, or none. */
interface AcquireAllFields extends Requester {
  readonly parts: readonly Part[];
}

interface OfHold {
  readonly name: string;
  readonly client: string;
  readonly token: number;
}

/** The arguments of each operation. */
export interface Calls {
  readonly open: { readonly client: string; readonly ttl_ms?: number | undefined };
  readonly keepalive: { readonly client: string };
  readonly close: { readonly client: string };
  readonly acquire: AcquireFields;
  readonly tryAcquire: AcquireFields;
  readonly acquireAll: AcquireAllFields;
  readonly tryAcquireAll: AcquireAllFields;
  /** Upgrades an upgradeable read to a write, which gets a new token. */
  readonly upgrade: OfHold & { readonly wait_ms?: number | undefined };
  /** The token stays the same. */
  readonly downgrade: OfHold & { readonly to: 'u' | 'r' };
  /** Changes the limit of a semaphore. */
  readonly setLimit: { readonly name: string; readonly client: string; readonly permits: number };
  /** Without `permits`, releases the whole hold, or one of its reentrant acquires. */
  readonly release: OfHold & { readonly permits?: number | undefined };
  readonly validate: OfHold;
  readonly holder: { readonly name: string; readonly consistency: 'linearizable' | 'stale' };
  readonly forceRelease: { readonly name: string };
  readonly guard: OfHold;
}

type Granting =
  /** The token of the first lock. The other locks have the following tokens. */
  | { readonly granted: true; readonly token: number }
  | { readonly granted: false; readonly reason: PlainRefusal }
  | { readonly granted: false; readonly reason: 'deadlock'; readonly cycle: readonly CycleStep[] }
  /** `limit` is the actual limit. */
  | { readonly granted: false; readonly reason: 'wrong-limit'; readonly limit: number };

interface Done {
  readonly done: boolean;
  readonly reason?: string | undefined;
}

/** The result of each operation. */
export interface Results {
  readonly open: { readonly client?: string | undefined };
  readonly keepalive: { readonly reason?: 'session' | undefined };
  readonly close: Readonly<Record<never, never>>;
  readonly acquire: Granting;
  readonly tryAcquire: Granting;
  readonly acquireAll: Granting;
  readonly tryAcquireAll: Granting;
  readonly upgrade: Granting;
  readonly downgrade: Done;
  readonly setLimit: Done;
  readonly release: { readonly released: boolean; readonly reason?: string | undefined };
  readonly validate: { readonly held: boolean };
  /** `limit` is the limit of the semaphore. */
  readonly holder: { readonly holders: readonly Holder[]; readonly limit?: number | undefined };
  readonly forceRelease: Readonly<Record<never, never>>;
  readonly guard: { readonly accepted: boolean };
}

/** The name of an operation. */
export type F = keyof Calls;

/** `fail`: the call certainly had no effect. `unknown`: it may have an effect once, at any time after the call. */
export type Outcome<R> =
  | { readonly kind: 'ok'; readonly result: R; readonly at: bigint }
  | { readonly kind: 'fail' }
  | { readonly kind: 'unknown' };

interface OperationOf<N extends F> {
  readonly f: N;
  readonly call: Calls[N];
  readonly outcome: Outcome<Results[N]>;
  readonly process: number;
  readonly invokedAt: bigint;
  /** The line of the call, counted from 1. */
  readonly line: number;
}

/** A call of a process and its outcome. */
export type Operation<N extends F = F> = { readonly [Each in N]: OperationOf<Each> }[N];

/** The cluster reported that the session has ended. */
export interface Notice {
  readonly client: string;
  readonly at: bigint;
  readonly line: number;
}

/** The start or the end of a fault. */
export interface Nemesis {
  readonly f: string;
  readonly phase?: string | undefined;
  readonly node?: string | undefined;
  readonly at: bigint;
}

export interface Mark {
  readonly mark: string;
  readonly at: bigint;
}

/** A recorded run. */
export interface History {
  readonly meta: Meta;
  /** In the order of their calls. */
  readonly operations: readonly Operation[];
  readonly notices: readonly Notice[];
  readonly nemeses: readonly Nemesis[];
  readonly marks: readonly Mark[];
}

/** The settings of a lock. */
export function settingsOf(meta: Meta, name: string): LockSettings {
  const own = meta.locks.get(name);
  if (own !== undefined) return own;
  for (const [prefix, settings] of meta.prefixes) if (name.startsWith(prefix)) return settings;
  return meta.default;
}

/** The locks of an operation. */
export function namesIn({ call }: Operation): readonly string[] {
  if ('parts' in call) return call.parts.map(({ name }) => name);
  return 'name' in call ? [call.name] : [];
}

/** The operations with these names. */
export const only = <N extends F>(
  operations: readonly Operation[],
  ...names: readonly N[]
): readonly Extract<Operation, { readonly f: N }>[] =>
  operations.filter((operation): operation is Extract<Operation, { readonly f: N }> =>
    names.some((name) => name === operation.f),
  );
