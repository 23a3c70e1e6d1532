/** How programs recognize our errors: classes by their names, and wrong arguments by a code. */

type ErrorClass = abstract new (...args: never[]) => Error;

/**
 * Gives each class its key as a name, which minifiers leave alone, and lets `instanceof` accept the errors of the same class
 * in another copy of this package. A shared symbol would not do, because the errors of earlier releases have none.
 * Subclasses of an application keep their own names and the ordinary `instanceof`.
 */
export function identifyByName(classes: { readonly LockError: ErrorClass; readonly [name: string]: ErrorClass }): void {
  for (const [value, type] of Object.entries(classes)) Object.defineProperty(type, 'name', { value });

  function hasInstance(this: ErrorClass, value: unknown): boolean {
    if (inherits(value, classes.LockError)) return inherits(value, this);
    if (classes[this.name] !== this || !hasOurFields(value)) return false;
    const names = classNamesOf(value);
    return names.includes('LockError') && names.includes(this.name);
  }
  Object.defineProperty(classes.LockError, Symbol.hasInstance, { value: hasInstance, configurable: true });
}

const inherits = (value: unknown, type: ErrorClass): boolean =>
  Function.prototype[Symbol.hasInstance].call(type, value);

/** Other libraries have a `LockError` too. */
const hasOurFields = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && 'code' in value && 'outcome' in value && 'retryable' in value;

function classNamesOf(value: object): readonly unknown[] {
  const parent = Reflect.getPrototypeOf(value);
  return parent === null ? [] : [parent.constructor?.name, ...classNamesOf(parent)];
}

/** Marks the TypeErrors and RangeErrors that this package throws for invalid arguments. */
export interface InvalidArgument {
  readonly code: 'INVALID_ARGUMENT';
}

const invalidArgument: InvalidArgument = { code: 'INVALID_ARGUMENT' };

/** Makes the error for an argument of the wrong type, an unknown option or a malformed text. */
export const wrongType = (message: string, options?: ErrorOptions): TypeError & InvalidArgument =>
  Object.assign(new TypeError(message, options), invalidArgument);

/** Makes the error for a number out of range. */
export const outOfRange = (message: string): RangeError & InvalidArgument =>
  Object.assign(new RangeError(message), invalidArgument);
