import type { LockSettings } from './history.ts';
import { granted, type LockRequest, type LockState, unheld, withoutClient } from './model.ts';

/** The state of locks that are requested together. */
export interface GroupState {
  /** The locks that have been used. */
  readonly locks: ReadonlyMap<string, LockState>;
  /** The highest token of all locks. */
  readonly last: number;
}

/** The settings of the locks in a group. */
export interface GroupSettings {
  readonly of: (name: string) => LockSettings;
  /** Whether all locks use one sequence of tokens. */
  readonly isGlobal: boolean;
}

export const untouched: GroupState = { locks: new Map(), last: -1 };

export const lockIn = ({ locks }: GroupState, name: string): LockState => locks.get(name) ?? unheld;

/** Changes the state of one lock. Returns undefined if the rules do not allow that. */
export function withLock(
  group: GroupState,
  name: string,
  lock: LockState | undefined,
  token?: number,
): GroupState | undefined {
  if (lock === undefined) return undefined;
  return { locks: new Map([...group.locks, [name, lock]]), last: Math.max(group.last, token ?? -1) };
}

/** Grants all locks in one step with consecutive tokens. Returns undefined if the rules do not allow that. */
export function grantedAll(
  settings: GroupSettings,
  group: GroupState,
  grant: { readonly wants: readonly LockRequest[]; readonly token: number | undefined; readonly isLoose: boolean },
): GroupState | undefined {
  let state: GroupState | undefined = group;
  for (const [at, want] of grant.wants.entries()) {
    if (state === undefined) return undefined;
    const token: number | undefined = grant.token === undefined ? undefined : grant.token + at;
    const before = lockIn(state, want.name);
    const after = granted(settings.of(want.name), before, { ...want, token, isLoose: grant.isLoose });
    if (settings.isGlobal && after !== undefined && after.last > before.last && after.last <= state.last) {
      return undefined;
    }
    state = withLock(state, want.name, after, token);
  }
  return state;
}

/** Removes all holds of a client. */
export const withoutClientInGroup = ({ locks, last }: GroupState, client: string): GroupState => ({
  locks: new Map([...locks].map(([name, lock]) => [name, withoutClient(lock, client)])),
  last,
});

export const isAnyHeld = ({ locks }: GroupState): boolean => {
  for (const { holds } of locks.values()) if (holds.length > 0) return true;
  return false;
};

/** A key that is the same for equal states. */
export function keyOf(state: GroupState): string {
  const locks = [...state.locks].map(([name, { holds, last, lastWrite, limit }]) => {
    const held = holds.map(
      ({ client, token, mode, count, loose }) => `${token ?? '?'}${mode}${count}.${loose}${client}`,
    );
    return [name, last, lastWrite, limit?.permits, limit?.doneBy, ...held.sort()];
  });
  return JSON.stringify(locks.sort(([a], [b]) => (`${a}` < `${b}` ? -1 : 1)));
}
