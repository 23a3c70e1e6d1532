// Finds arguments that have no effect. Calls that must go on accepting them give a process warning, because it concerns the
// program's text: `node --trace-warnings` shows the line. `holdfast/fencing` loads this file, so it has no imports.

/** Emits a process warning, unless it has been emitted before. */
export function warnOnce(text: string): void {
  if (emitted.has(text) || emitted.size >= warningsMax) return;
  emitted.add(text);
  // Fences also run where there is no `process`.
  globalThis.process?.emitWarning?.(text, { type: 'HoldfastWarning' });
}

/** Warns of options that are not `known`, and of a value that stands in place of the options. */
export function warnOfUnknownOptions(call: string, options: unknown, known: readonly string[]): void {
  warnOfBareValue(call, options, known);
  const unknown = unknownOptionsIn(options, known);
  if (unknown.length === 0) return;
  const names = unknown.map((key) => JSON.stringify(key)).join(', ');
  const limit = unknown.includes('timeout') && known.includes('signal') ? timeoutAdvice : '';
  warnOnce(`${call} ignores the option ${names}: it takes only ${known.join(', ')}${limit}`);
}

/** Warns of a value in place of the options, as in `acquire(signal)` for `acquire({ signal })`. */
export function warnOfBareValue(call: string, options: unknown, known: readonly string[]): void {
  const kind = bareKindOf(options);
  if (kind === undefined) return;
  const wanted = isBuiltIn(options, 'AbortSignal') && known.includes('signal') ? 'signal' : known.join(', ');
  warnOnce(`${call} ignores ${kind} in place of its options: pass an object, { ${wanted} }`);
}

/** Warns of an argument after the `declared` ones. */
export function warnOfSurplus(call: string, given: ArrayLike<unknown>, declared: number, remedy: string): void {
  // `names.map(call)` passes an index and the array.
  if (given.length <= declared || Array.isArray(given[declared + 1])) return;
  if (given[declared] === undefined || given[declared] === null) return;
  warnOnce(`${call} ignores its argument ${declared + 1}: ${remedy}`);
}

/**
 * Whether a signal, or an object that sets one of the `known` options, follows the `declared` arguments. If an index comes next, it
 * is an element that `map` passes to its callback.
 */
export function hasSurplusOptions(given: ArrayLike<unknown>, declared: number, known: readonly string[]): boolean {
  if (given.length <= declared || typeof given[declared + 1] === 'number') return false;
  return isBuiltIn(given[declared], 'AbortSignal') || keysSetIn(given[declared]).some((key) => known.includes(key));
}

/** Like `hasSurplusOptions`, for a call that is no callback of a promise or an event. So any key of an object counts too. */
export function hasSurplusObject(given: ArrayLike<unknown>, declared: number): boolean {
  const surplus = given[declared];
  return hasSurplusOptions(given, declared, bareKindOf(surplus) === undefined ? keysSetIn(surplus) : []);
}

/** The reason to refuse a call for which `hasSurplusOptions` holds. */
export const surplusOptionsText = (call: string, declared: number, remedy: string): string =>
  `${call} takes no options as argument ${declared + 1}: ${remedy}`;

/**
 * Names what a call has got in place of the `known` options: a value such as "a signal", or an unknown option.
 * Undefined if it has got nothing else, or what `condition && options` leaves.
 */
export function foreignInputIn(options: unknown, known: readonly string[]): string | undefined {
  if (!options) return undefined;
  const key = keysSetIn(options).find((each) => !known.includes(each));
  return bareKindOf(options) ?? (key === undefined ? undefined : `the option ${JSON.stringify(key)}`);
}

/** Whether it is an object with one of the `known` options. It may also have the settings of a whole program. */
export const hasKnownOption = (options: unknown, known: readonly string[]): boolean =>
  typeof options === 'object' && options !== null && known.some((key) => key in options);

/** Names a value that cannot be options, such as "a date". Instances of the program's own classes can. */
export function bareKindOf(value: unknown): string | undefined {
  if (value === undefined || value === null || isLiteral(value)) return undefined;
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (isBuiltIn(value, 'AbortSignal')) return 'a signal';
  if (isBuiltIn(value, 'Promise')) return 'a promise';
  if (isBuiltIn(value, 'Date')) return 'a date';
  return Symbol.iterator in value ? 'a collection' : undefined;
}

/**
 * Whether a value looks like options, a signal or a time. A call that serves as a callback gets other values, which nobody
 * has written: an event, an error, the name of a process signal, or an exit code.
 */
export const isMeantAsOptions = (value: unknown): boolean =>
  isLiteral(value) ||
  isBuiltIn(value, 'AbortSignal') ||
  (typeof value === 'number' && value > exitCodeMax) ||
  (typeof value === 'string' && /^\d+\s*m?s?$/.test(value));

/** For tests that share a process. */
export const forgetWarnings = (): void => emitted.clear();

const exitCodeMax = 255;

const emitted = new Set<string>();

/** Names of options can come from data, and then never repeat. */
const warningsMax = 100;

const timeoutAdvice = '. For a time limit, pass { signal: AbortSignal.timeout(ms) }';

/** Also true for an object of another realm, as under Jest. */
function isLiteral(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

const unknownOptionsIn = (options: unknown, known: readonly string[]): readonly string[] =>
  isLiteral(options) ? keysSetIn(options).filter((key) => !known.includes(key)) : [];

/** Only own keys count: a handle or a request has a `signal` too. */
const keysSetIn = (value: unknown): readonly string[] =>
  typeof value === 'object' && value !== null
    ? Object.keys(value).filter((key) => Reflect.get(value, key) !== undefined)
    : [];

const isBuiltIn = (value: unknown, name: string): boolean =>
  typeof value === 'object' && Object.prototype.toString.call(value) === `[object ${name}]`;
