import type { Attribution, HoldName, HoldOptions, Part } from '../src/commands/index.ts';
import type { AcquireParams } from '../src/session/acquire/acquisition.ts';
import type { AcquireRequest } from '../src/session/requests/acquire-request.ts';

/** An acquire in few words; without `parts` of the exclusive lock `name`. */
export interface AcquireSpec extends Omit<AcquireParams, 'request'> {
  readonly name: string;
  readonly guard?: HoldName | undefined;
  readonly parts?: readonly Part[] | undefined;
  readonly owner?: string | undefined;
  readonly reenters?: boolean | undefined;
  readonly options?: HoldOptions | undefined;
  readonly steals?: Attribution | undefined;
  readonly takesOver?: { readonly secret: string; readonly token: number | undefined } | undefined;
  readonly waits: boolean;
}

export const acquireParams = (wanted: AcquireSpec): AcquireParams => {
  const { guard, onQueued, limitMs } = wanted;
  return { request: requestOf(wanted), guard, onQueued, limitMs };
};

export function requestOf(wanted: Omit<AcquireSpec, 'limitMs'>): AcquireRequest {
  const { name, parts, waits, owner, reenters = false, options, steals, takesOver } = wanted;
  if (takesOver !== undefined) return { kind: 'take-over', name, ...takesOver };
  if (steals !== undefined) return { kind: 'steal', name, mode: parts === undefined ? 'X' : 'W', ...steals };
  if (parts === undefined) return { kind: 'acquire', name, mode: 'X', waits };
  return { kind: 'acquire-all', parts, waits, owner, reenters, options };
}
