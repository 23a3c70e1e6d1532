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

/**
 * A view of an error that lacks the fields of `Parties`. It inherits from the error, because serializers test its class, and
 * read fields that are not enumerable. Loggers print causes too, so those that lead to an error that `hasParties` are views.
 */
export function withoutParties(error: object, hasParties: (error: object) => boolean): Record<string, unknown> {
  const views = new Map<object, Record<string, unknown>>();
  const leadsToParties = (value: unknown, seen = new Set<unknown>()): value is object => {
    if (seen.has(value) || !(Array.isArray(value) || isPlain(value) || isError(value))) return false;
    seen.add(value);
    return hasParties(value) || fieldsOf(value).some((name) => leadsToParties(Reflect.get(value, name), seen));
  };
  const viewOf = (source: object): Record<string, unknown> => {
    const known = views.get(source);
    if (known !== undefined) return known;
    const view = Array.isArray(source) ? [] : isError(source) ? Object.create(source) : {};
    views.set(source, view);
    // With `toJSON`, some serializers would go on calling it for ever.
    const hidden = hasParties(source) ? [...Object.keys(partyFields), 'toJSON'] : [];
    for (const name of hidden) Object.defineProperty(view, name, { value: undefined });
    for (const name of fieldsOf(source).filter((each) => !hidden.includes(each))) {
      const field = Reflect.get(source, name);
      const value = leadsToParties(field) ? viewOf(field) : field;
      const enumerable = Object.prototype.propertyIsEnumerable.call(source, name);
      Object.defineProperty(view, name, { value, enumerable, writable: true, configurable: true });
    }
    return view;
  };
  return viewOf(error);
}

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

/** Also true for an error of another VM context, and for an object that inherits from an error. */
const isError = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && 'stack' in value && 'message' in value;

const isPlain = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && [null, Object.prototype].includes(Object.getPrototypeOf(value));

/** The getters of a `DOMException` do not work for a view, so it needs their values. */
const standardFields = ['name', 'message', 'stack', 'code', 'cause', 'errors', 'error', 'suppressed'];

const fieldsOf = (error: object): readonly string[] => [
  ...new Set([...Object.keys(error), ...standardFields.filter((name) => name in error)]),
];

const partyFields: Readonly<Record<keyof Parties, true>> = {
  holders: true,
  by: true,
  attachedBy: true,
  cycle: true,
  highestSeen: true,
};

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
