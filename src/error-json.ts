/**
 * What `toJSON` of an error gives to serializers. Loggers print an error without calling the `toJSON` of anything in it, so
 * that is done here.
 */
import { inspect, types } from 'node:util';
import { partyFields } from './error-parties.ts';

type Name = string | symbol;

/** What is known of the objects in one attached value. */
interface Met {
  readonly mustBeCopied: Map<unknown, boolean>;
  readonly copies: Map<unknown, object>;
  /** Whether the present object is within a map or set. */
  readonly isEntry: boolean;
}

const standardFields = ['name', 'message', 'stack', 'code', 'cause', 'errors', 'error', 'suppressed'];

/** Limits the work for a cause, in objects. */
const causesMax = 100;

/** True while attached values are copied. They can lead back to their error. */
let isCopying = false;

/**
 * A view of an error that lacks the fields of `Parties`. It inherits from the error, because serializers test its class, and
 * read fields that are not enumerable.
 */
export function withoutParties(error: Error): Record<string, unknown> {
  const cover = Object.create(error);
  // With `toJSON`, some serializers would go on calling it for ever.
  for (const name of [...Object.keys(partyFields), 'toJSON']) Object.defineProperty(cover, name, { writable: true });
  // A program can add a covered field to the view again.
  const view = Object.create(cover);
  return withFields(view, error, namesOf(error, Reflect.ownKeys(error)).filter(isNoParty), (name) => {
    const value = Reflect.get(error, name);
    if (name === 'cause') return harmlessPartOf(value, new Set([error]));
    const met: Met = { mustBeCopied: new Map(), copies: new Map(), isEntry: false };
    if (isCopying) return mustBeCopied(value, met.mustBeCopied) ? harmlessPartOf(value, new Set([error])) : value;
    isCopying = true;
    try {
      return shownPartOf(value, name, met);
    } finally {
      isCopying = false;
    }
  });
}

const isObject = (value: unknown): value is object => Object(value) === value;

const hasToJson = (value: object): value is { toJSON(name: Name): unknown } =>
  typeof Reflect.get(value, 'toJSON') === 'function';

/** Whether a logger may show more of this object than JSON does, or than its fields tell. */
const hidesSomething = (value: object): boolean =>
  hasToJson(value) ||
  inspect.custom in value ||
  [types.isPromise, types.isMapIterator, types.isSetIterator].some((isKind) => isKind(value)) ||
  ('message' in value && [...Object.keys(value), 'cause', 'errors'].some((name) => mayBeGetter(value, name)));

/** Loggers take anything with a message for an error, and call its getters. */
const mayBeGetter = (value: object, name: string): boolean =>
  name in value && !('value' in (Object.getOwnPropertyDescriptor(value, name) ?? {}));

/** Whether the value is or contains an object that hides something. Adds to `known` the answers for all that it contains. */
function mustBeCopied(value: unknown, known: Map<unknown, boolean>): boolean {
  const containers = new Map<unknown, unknown[]>([[value, []]]);
  const found = new Set<unknown>();
  for (const each of containers.keys()) {
    if (!isObject(each) || types.isDate(each) || ArrayBuffer.isView(each) || known.get(each) === false) continue;
    if (known.get(each) || hidesSomething(each)) found.add(each);
    else for (const part of partsOf(each)) containers.getOrInsert(part, []).push(each);
  }
  for (const each of found) for (const container of containers.get(each) ?? []) found.add(container);
  for (const each of containers.keys()) known.set(each, found.has(each));
  return found.has(value);
}

function partsOf(value: object): readonly unknown[] {
  const fields = Reflect.ownKeys(value).map((name) => Object.getOwnPropertyDescriptor(value, name)?.value);
  return types.isMap(value) || types.isSet(value) ? [...fields, ...value] : fields;
}

/** The value with the result of each `toJSON` in it. What has none stays the same object. */
function shownPartOf(value: unknown, name: Name, met: Met): unknown {
  if (met.copies.has(value)) return met.copies.get(value);
  if (!isObject(value) || !mustBeCopied(value, met.mustBeCopied)) return value;
  const shown = hasToJson(value) ? value.toJSON(name) : value;
  if (!isObject(shown) || !mustBeCopied(shown, met.mustBeCopied)) return shown;
  if (typeof shown === 'function') return undefined;
  // JSON shows no entries, and the fields of this one may be what its inspector hides.
  if (met.isEntry && inspect.custom in shown) return '[Object]';

  const copy = emptyLike(shown);
  met.copies.set(value, copy);
  const entryOf = (each: unknown): unknown => shownPartOf(each, '', { ...met, isEntry: true });
  if (types.isMap(shown) && types.isMap(copy)) for (const [key, each] of shown) copy.set(entryOf(key), entryOf(each));
  if (types.isSet(shown) && types.isSet(copy)) for (const each of shown) copy.add(entryOf(each));
  const names = Error.isError(shown) ? namesOf(shown, Object.keys(shown)) : Object.keys(shown);
  return withFields(copy, shown, names, (key) => shownPartOf(Reflect.get(shown, key), key, met));
}

function emptyLike(value: object): object {
  if (types.isMap(value)) return new Map();
  if (types.isSet(value)) return new Set();
  if (Error.isError(value)) return Object.create(Error.prototype);
  return Array.isArray(value) ? new Array(value.length) : {};
}

/**
 * Loggers print causes too, and any object in a cause may hold an error with parties. So a copy keeps only simple values and
 * further errors, each of them once. An error with a `toJSON` keeps only the standard fields.
 */
function harmlessPartOf(value: unknown, seen: Set<object>): unknown {
  if (!isObject(value)) return value;
  if (seen.has(value) || seen.size >= causesMax) return undefined;
  seen.add(value);
  if (Array.isArray(value)) return value.slice(0, causesMax).map((each) => harmlessPartOf(each, seen));
  if (!Error.isError(value)) return undefined;
  const names = namesOf(value, hasToJson(value) ? [] : Object.keys(value)).filter(isNoParty);
  return withFields(Object.create(Error.prototype), value, names, (name) =>
    harmlessPartOf(Reflect.get(value, name), seen),
  );
}

const isNoParty = (name: Name): boolean => !Object.hasOwn(partyFields, name);

/** These names, and those of the standard fields that the error has. */
const namesOf = (error: Error, own: readonly Name[]): readonly Name[] => [
  ...new Set([...own, ...standardFields.filter((name) => name in error)]),
];

/** Gives the target these fields, enumerable where those of the source are. */
function withFields<T extends object>(
  target: T,
  source: object,
  names: readonly Name[],
  read: (name: Name) => unknown,
): T {
  for (const name of names.filter((each) => each !== 'toJSON')) {
    let value: unknown;
    try {
      value = read(name);
    } catch {
      // A getter of the program has thrown. The other fields must still reach the log.
    }
    const enumerable = Object.prototype.propertyIsEnumerable.call(source, name);
    Object.defineProperty(target, name, { value, enumerable, writable: true, configurable: true });
  }
  return target;
}
