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
 * read fields that are not enumerable.
 */
export function withoutParties(error: Error): Record<string, unknown> {
  const view = Object.create(error);
  // With `toJSON`, some serializers would go on calling it for ever.
  for (const name of [...Object.keys(partyFields), 'toJSON']) Object.defineProperty(view, name, { value: undefined });
  return withFieldsOf(error, view, Reflect.ownKeys(error), (name) => {
    const value = Reflect.get(error, name);
    return name === 'cause' ? harmlessPartOf(value, new Set([error])) : copyOf(value, new Map());
  });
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

/**
 * A copy of a value that a program has attached to an error. Loggers do not call the `toJSON` of errors within it, so those
 * are copied as causes are. `copies` has the objects that were met before.
 */
function copyOf(value: unknown, copies: Map<object, unknown>): unknown {
  if (value === null || typeof value !== 'object' || Error.isError(value)) return harmlessPartOf(value, new Set());
  if (ArrayBuffer.isView(value)) return value;
  if (copies.has(value)) return copies.get(value);
  const copy = (each: unknown): unknown => copyOf(each, copies);
  const shown = 'toJSON' in value && typeof value.toJSON === 'function' ? value.toJSON() : value;
  if (shown === null || typeof shown !== 'object' || Error.isError(shown)) return copy(shown);

  const target = shown instanceof Map ? new Map() : shown instanceof Set ? new Set() : Array.isArray(shown) ? [] : {};
  copies.set(value, target);
  if (target instanceof Map) for (const [key, each] of shown) target.set(copy(key), copy(each));
  if (target instanceof Set) for (const each of shown) target.add(copy(each));
  for (const name of Object.keys(shown)) setField(target, name, true, () => copy(shown[name]));
  return target;
}

/**
 * Loggers print causes too, and any object in a cause may hold an error with parties. So a copy keeps only simple values and
 * further errors, each of them once.
 */
function harmlessPartOf(value: unknown, seen: Set<object>): unknown {
  if (value === null || (typeof value !== 'object' && typeof value !== 'function')) return value;
  if (seen.has(value) || seen.size >= causesMax) return undefined;
  seen.add(value);
  if (Array.isArray(value)) return value.slice(0, causesMax).map((each) => harmlessPartOf(each, seen));
  if (!Error.isError(value)) return undefined;
  const read = (name: string | symbol): unknown => harmlessPartOf(Reflect.get(value, name), seen);
  return withFieldsOf(value, Object.create(Error.prototype), Object.keys(value), read);
}

/** Limits the work for a cause, in objects. */
const causesMax = 100;

/** Gives the target these fields of an error and the standard ones, but not those of `Parties`. */
function withFieldsOf(
  error: Error,
  target: Record<string, unknown>,
  ownNames: readonly (string | symbol)[],
  read: (name: string | symbol) => unknown,
): Record<string, unknown> {
  const names = new Set([...ownNames, ...standardFields.filter((name) => name in error)]);
  for (const name of names.values().filter((each) => !Object.hasOwn(partyFields, each) && each !== 'toJSON')) {
    setField(target, name, Object.prototype.propertyIsEnumerable.call(error, name), () => read(name));
  }
  return target;
}

function setField(target: object, name: string | symbol, enumerable: boolean, read: () => unknown): void {
  let value: unknown;
  try {
    value = read();
  } catch {
    // A getter of the program has thrown. The other fields must still reach the log.
  }
  Object.defineProperty(target, name, { value, enumerable, writable: true, configurable: true });
}

const standardFields = ['name', 'message', 'stack', 'code', 'cause', 'errors', 'error', 'suppressed'];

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
