/**
 * What errors know about other holders and administrators. Frameworks send the message or the JSON of an error to any HTTP
 * caller, so these facts are only in fields, which logs show.
 */

/** A holder of a lock that a call has waited for. */
export interface LockHolder {
  /** The name of the lock. */
  readonly lock: string;
  /** The node id, or the label of a client. */
  readonly label: string;
  /** The node in which the holder is embedded; null for a client. */
  readonly node: string | null;
  /** Null if the holder has named none. */
  readonly owner: string | null;
  /** The fencing token of the hold. */
  readonly token: number;
  /** Time of the grant in milliseconds since 1970, by the clock of the leader. */
  readonly since: number;
}

/** A call that times out asks for only this many holders of each lock, so there may be more. */
export const holdersOfErrorMax = 16;

/** Who ended or requested the end of another session's hold, and why. */
export interface ForcedBy {
  /** The person or program, as given by the caller. */
  readonly actor: string;
  /** Free text; may be empty. */
  readonly reason: string;
}

/**
 * One step of a deadlock: `owner` waits for `lock`, which the owner of the next step holds or waits for. The last step
 * leads back to the first.
 */
export interface DeadlockStep {
  /** Null if the request has no owner. */
  readonly owner: string | null;
  /** The name of the lock. */
  readonly lock: string;
}

/** The fields of errors that name another holder or an administrator. */
export interface Parties {
  readonly holders?: readonly LockHolder[] | undefined;
  readonly by?: ForcedBy | undefined;
  readonly attachedBy?: string | undefined;
  readonly cycle?: readonly DeadlockStep[] | undefined;
  readonly highestSeen?: number | undefined;
}

export const partyFields: Readonly<Record<keyof Parties, true>> = {
  holders: true,
  by: true,
  attachedBy: true,
  cycle: true,
  highestSeen: true,
};

/** Names the parties for operators, as text that follows a message. Empty if there are none. Never put it into an error. */
export function partiesText(parties: Parties & object): string {
  const { holders = [], by, attachedBy, cycle = [], highestSeen } = parties;
  if (holders.length > 0) return `; held by ${holdersText(holders)}`;
  if (by !== undefined) return `. Ended by ${quoted(by.actor)}${by.reason === '' ? '' : `: ${quoted(by.reason)}`}`;
  if (attachedBy !== undefined) return `. Attached by ${quoted(attachedBy)}`;
  if (cycle.length > 0)
    return `; owners: ${cycle.map(({ owner }) => (owner === null ? 'none' : quoted(owner))).join(', ')}`;
  return highestSeen === undefined ? '' : `; the highest token is ${highestSeen}`;
}

/** The most holders that a text names. */
const namedMax = 3;

function holdersText(holders: readonly LockHolder[]): string {
  const named = holders.slice(0, namedMax).map(({ label, owner, token }) => {
    // Leases have no label, and neither have sticky holds whose session has ended.
    const who = label === '' ? 'a holder without a label' : quoted(label);
    return `${who}${owner === null ? '' : ` for ${quoted(owner)}`} (token ${token})`;
  });
  const others = holders.length - named.length;
  if (others === 0) return named.join(' and ');
  const mayBeMore = Map.groupBy(holders, ({ lock }) => lock)
    .values()
    .some(({ length }) => length >= holdersOfErrorMax);
  return `${named.join(', ')} and ${mayBeMore ? 'at least ' : ''}${others} more`;
}

const quoted = (text: string): string => JSON.stringify(text);
