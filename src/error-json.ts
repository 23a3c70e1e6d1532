/**
 * What `toJSON` of an error gives to serializers. Loggers print an error without calling the `toJSON` of anything in it, so
 * that is done here.
 */
import { types } from 'node:util';
import { partyFields } from './error-parties.ts';

type Name = string | symbol;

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
  const view = Object.create(error);
  // With `toJSON`, some serializers would go on calling it for ever.
  for (const name of [...Object.keys(partyFields), 'toJSON']) Object.defineProperty(view, name, { value: undefined });
  return withFieldsOf(error, view, Reflect.ownKeys(error), (name) => {
    const value = Reflect.get(error, name);
    if (name !== 'cause' && !mayHideSomething(value)) return value;
    if (name === 'cause' || isCopying) return harmlessPartOf(value, new Set([error]));
    isCopying = true;
    try {
      return copyOf(value, new Map());
    } finally {
      isCopying = false;
    }
  });
}

const isObject = (value: unknown): value is object => Object(value) === value;

/** Dates and bytes hide nothing. */
const isPlainData = (value: object): boolean => types.isDate(value) || ArrayBuffer.isView(value);

const hasToJson = (value: object): value is { toJSON(): unknown } => typeof Reflect.get(value, 'toJSON') === 'function';

/** Whether anything in the value has a `toJSON`, or is a promise, whose result only `inspect` can see. */
function mayHideSomething(value: unknown): boolean {
  const met = new Set([value]);
  for (const each of met) {
    if (!isObject(each) || isPlainData(each)) continue;
    if (hasToJson(each) || types.isPromise(each)) return true;
    if (types.isMap(each) || types.isSet(each)) for (const entry of each) met.add(entry);
    for (const name of Reflect.ownKeys(each)) met.add(Object.getOwnPropertyDescriptor(each, name)?.value);
  }
  return false;
}

/** A copy with the result of each `toJSON`. Errors without one are copied as causes are. `copies` has the objects met before. */
function copyOf(value: unknown, copies: Map<object, unknown>): unknown {
  if (!isObject(value) || isPlainData(value)) return value;
  if (copies.has(value)) return copies.get(value);
  const shown = hasToJson(value) ? value.toJSON() : value;
  if (typeof shown !== 'object' || shown === null || Error.isError(shown)) return harmlessPartOf(shown, new Set());

  const copy = (each: unknown): unknown => copyOf(each, copies);
  const target = Array.isArray(shown) ? [] : {};
  copies.set(value, target);
  for (const name of Object.keys(shown)) setField(target, name, true, () => copy(Reflect.get(shown, name)));
  return target;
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
  const read = (name: Name): unknown => harmlessPartOf(Reflect.get(value, name), seen);
  return withFieldsOf(value, Object.create(Error.prototype), hasToJson(value) ? [] : Object.keys(value), read);
}

/** Gives the target these fields of an error and the standard ones, but not those of `Parties`. */
function withFieldsOf(
  error: Error,
  target: Record<string, unknown>,
  ownNames: readonly Name[],
  read: (name: Name) => unknown,
): Record<string, unknown> {
  const names = new Set([...ownNames, ...standardFields.filter((name) => name in error)]);
  for (const name of names.values().filter((each) => !Object.hasOwn(partyFields, each) && each !== 'toJSON')) {
    setField(target, name, Object.prototype.propertyIsEnumerable.call(error, name), () => read(name));
  }
  return target;
}

function setField(target: object, name: Name, enumerable: boolean, read: () => unknown): void {
  let value: unknown;
  try {
    value = read();
  } catch {
    // A getter of the program has thrown. The other fields must still reach the log.
  }
  Object.defineProperty(target, name, { value, enumerable, writable: true, configurable: true });
}
