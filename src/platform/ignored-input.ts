// Warnings of arguments that have no effect, in calls that must go on accepting them. They are process warnings, because
// they concern the program's text: `node --trace-warnings` shows the line. `holdfast/fencing` loads this file, so it has no imports.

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
  if (!isLiteral(options)) return;
  const unknown = Object.keys(options).filter((key) => !known.includes(key) && options[key] !== undefined);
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

/** Undefined for what can be options, which includes instances of the program's own classes. */
function bareKindOf(value: unknown): string | undefined {
  if (value === undefined || value === null || isLiteral(value)) return undefined;
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (isBuiltIn(value, 'AbortSignal')) return 'a signal';
  if (isBuiltIn(value, 'Promise')) return 'a promise';
  if (isBuiltIn(value, 'Date')) return 'a date';
  return Symbol.iterator in value ? 'a collection' : undefined;
}

const isBuiltIn = (value: unknown, name: string): boolean =>
  typeof value === 'object' && Object.prototype.toString.call(value) === `[object ${name}]`;
