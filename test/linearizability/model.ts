import type { Holder, LockSettings, Mode } from './history.ts';

/** A hold of a lock in a possible order of events. */
export interface Hold {
  readonly client: string;
  readonly owner: string | undefined;
  /** Undefined if the history does not show it. */
  readonly token: number | undefined;
  readonly mode: Mode;
  /** The number of reentrant acquires or permits. */
  readonly count: number;
  /** How many of these the client has not received. They may end at any time, because the library releases them. */
  readonly loose: number;
  /** The limit of the semaphore in its request. */
  readonly limit: number | undefined;
  /** The hold is the result of an upgrade. */
  readonly isConverted?: boolean;
}

/** The state of a lock between two events. */
export interface LockState {
  readonly holds: readonly Hold[];
  /** The highest token so far, and the highest one that is not of a shared read. */
  readonly last: number;
  readonly lastWrite: number;
  /** The limit of the semaphore after its last change, and the time at which the change was certainly complete. */
  readonly limit: { readonly permits: number; readonly doneBy: number } | undefined;
}

/** A request for a lock. */
export interface LockRequest {
  readonly name: string;
  readonly client: string;
  readonly owner: string | undefined;
  readonly reenters: boolean;
  readonly mode: Mode;
  readonly permits: number;
  readonly limit: number | undefined;
  /** The time of the request. */
  readonly from: number;
  readonly waits: boolean;
}

interface GrantOf {
  readonly token: number | undefined;
  readonly isLoose: boolean;
}

export const unheld: LockState = { holds: [], last: -1, lastWrite: -1, limit: undefined };

/** Whether a request is compatible with the current holds. */
export function fits(settings: LockSettings, state: LockState, want: LockRequest): boolean {
  const { holds } = state;
  switch (settings.kind) {
    case 'mutex':
      return holds.length === 0;
    case 'rw':
      return want.mode === 'w' ? holds.length === 0 : holds.every(({ mode }) => areCompatible(mode, want.mode));
    case 'semaphore':
      return holds.reduce((sum, { count }) => sum + count, 0) + want.permits <= permitsOf(settings, state, want);
    default:
      return settings.kind satisfies never;
  }
}

/** Whether two modes of a reader-writer lock are compatible. */
export const areCompatible = (one: Mode, other: Mode): boolean =>
  one !== 'w' && other !== 'w' && (one === 'r' || other === 'r');

const permitsOf = (settings: LockSettings, { limit, holds }: LockState, want: LockRequest): number =>
  limit?.permits ?? holds[0]?.limit ?? want.limit ?? settings.permits;

/**
 * The state after a grant, or undefined if the rules do not allow it. An undefined token is higher than all earlier
 * ones.
 */
export function granted(settings: LockSettings, state: LockState, grant: LockRequest & GrantOf): LockState | undefined {
  const { client, owner, token, mode, permits, limit, isLoose } = grant;
  const own = ownHold(settings, state, grant);
  if (own !== undefined) return reentered(settings, state, grant, own);
  if (!fits(settings, state, grant) || !mayAskSo(state, grant)) return undefined;
  const isShared = settings.kind === 'rw' && settings.readTokens === 'shared' && mode === 'r';
  if (token !== undefined && token <= (isShared ? state.lastWrite : state.last)) return undefined;
  const count = settings.kind === 'semaphore' ? permits : 1;
  return {
    ...state,
    holds: [...state.holds, { client, owner, token, mode, count, loose: isLoose ? count : 0, limit }],
    last: Math.max(state.last, token ?? -1),
    lastWrite: isShared ? state.lastWrite : Math.max(state.lastWrite, token ?? -1),
  };
}

/** A request with an old limit can only be granted if it was sent before the limit changed. */
function mayAskSo({ limit, holds }: LockState, want: LockRequest): boolean {
  if (want.limit === undefined) return true;
  if (limit !== undefined) return want.limit === limit.permits || (want.waits && want.from < limit.doneBy);
  return holds.every((hold) => hold.limit === undefined || hold.limit === want.limit);
}

/** The hold that a reentrant request uses again. */
export function ownHold(settings: LockSettings, { holds }: LockState, want: LockRequest): Hold | undefined {
  if (settings.kind === 'semaphore' || (settings.reentrant === 'no' && !want.reenters)) return undefined;
  return holds.find(
    ({ client, mode, owner }) =>
      client === want.client && mode === want.mode && (settings.reentrant !== 'no' || owner === want.owner),
  );
}

function reentered(
  settings: LockSettings,
  state: LockState,
  grant: LockRequest & GrantOf,
  own: Hold,
): LockState | undefined {
  // The client has not received the token of such a hold, so it may be the one that it receives now.
  if (grant.token !== undefined && own.token !== undefined && own.token !== grant.token) return undefined;
  if (grant.token === undefined && settings.reentrant === 'idempotent') return undefined;
  const counts = settings.reentrant !== 'idempotent';
  const count = counts ? own.count + 1 : own.count;
  if (count > settings.maxCount) return undefined;
  if (own.token === undefined && grant.token !== undefined && grant.token <= state.last) return undefined;
  const loose = grant.isLoose ? own.loose + 1 : counts ? own.loose : 0;
  const token = own.token ?? grant.token;
  return {
    ...replaced(state, own, { ...own, token, count, loose }),
    last: Math.max(state.last, token ?? -1),
    lastWrite: Math.max(state.lastWrite, token ?? -1),
  };
}

/** The state after a release, or undefined if there is no such hold. */
export function released(
  settings: LockSettings,
  state: LockState,
  release: { readonly client: string; readonly token: number; readonly permits: number | undefined },
): LockState | undefined {
  const hold = holdOf(state, release);
  if (hold === undefined || (release.permits ?? 1) > hold.count) return undefined;
  const freed =
    settings.kind === 'semaphore'
      ? (release.permits ?? hold.count)
      : settings.reentrant === 'idempotent'
        ? hold.count
        : 1;
  return withReducedCount(state, hold, freed);
}

/** The state after an upgrade, or undefined if there is no upgradeable read or there are other holds. */
export function upgraded(
  state: LockState,
  upgrade: { readonly client: string; readonly token: number; readonly becomes: number | undefined },
): LockState | undefined {
  const { becomes } = upgrade;
  const hold = holdOf(state, upgrade);
  if (hold?.mode !== 'u' || state.holds.length !== 1 || (becomes !== undefined && becomes <= state.last)) {
    return undefined;
  }
  return {
    ...replaced(state, hold, { ...received(hold), mode: 'w', token: becomes, isConverted: true }),
    last: Math.max(state.last, becomes ?? -1),
    lastWrite: Math.max(state.lastWrite, becomes ?? -1),
  };
}

/** The state after a downgrade, or undefined if the hold is not stronger. The token stays the same. */
export function weakened(
  state: LockState,
  downgrade: { readonly client: string; readonly token: number; readonly to: 'u' | 'r' },
): LockState | undefined {
  const hold = holdOf(state, downgrade);
  const isStronger = hold?.mode === 'w' || (hold?.mode === 'u' && downgrade.to === 'r');
  return hold !== undefined && isStronger
    ? replaced(state, hold, { ...received(hold), mode: downgrade.to })
    : undefined;
}

/** A client that changes a hold knows of it, so the library does not release it. */
const received = (hold: Hold): Hold => ({ ...hold, loose: Math.min(hold.loose, hold.count - 1) });

/** The state after a change of the limit. */
export const limited = (state: LockState, limit: NonNullable<LockState['limit']>): LockState => ({ ...state, limit });

/** Whether a request may have been refused with `limit` as the actual limit. */
export function isLimitedTo(state: LockState, limit: number): boolean {
  if (state.limit !== undefined) return state.limit.permits === limit;
  return state.holds.some((hold) => hold.limit === limit);
}

/** The state without the part of a hold that its client has not received. */
export const dropped = (state: LockState, hold: Hold): LockState => withReducedCount(state, hold, hold.loose);

/** The state without a hold. */
export const lost = (state: LockState, hold: Hold): LockState => withReducedCount(state, hold, hold.count);

/** The library reverts an upgrade without a known result. Returns undefined if the hold is not one. */
export const putBack = (state: LockState, hold: Hold): LockState | undefined =>
  hold.token === undefined && hold.mode === 'w' && hold.isConverted
    ? replaced(state, hold, { ...hold, mode: 'u' })
    : undefined;

export const cleared = (state: LockState): LockState => ({ ...state, holds: [] });

/** Removes the holds of a client. */
export const withoutClient = (state: LockState, client: string): LockState => ({
  ...state,
  holds: state.holds.filter((hold) => hold.client !== client),
});

export const holdOf = (
  { holds }: LockState,
  { client, token }: { readonly client: string; readonly token: number },
): Hold | undefined => holds.find((hold) => hold.client === client && hold.token === token);

/** Whether a read with these holders is correct in this state. */
export function shows({ holds }: LockState, holders: readonly Holder[]): boolean {
  if (holds.length !== holders.length) return false;
  const left = [...holders];
  return holds.every((hold) => {
    const at = left.findIndex(
      ({ client, token, count, mode }) =>
        client === hold.client &&
        token === hold.token &&
        (count === undefined || count === hold.count) &&
        (mode === undefined || mode === hold.mode),
    );
    if (at >= 0) left.splice(at, 1);
    return at >= 0;
  });
}

const replaced = (state: LockState, hold: Hold, by: Hold): LockState => ({
  ...state,
  holds: state.holds.map((each) => (each === hold ? by : each)),
});

function withReducedCount(state: LockState, hold: Hold, by: number): LockState {
  const count = hold.count - by;
  const holds = state.holds.flatMap((each) => {
    if (each !== hold) return [each];
    return count <= 0 ? [] : [{ ...hold, count, loose: Math.min(hold.loose, count) }];
  });
  return { ...state, holds };
}
