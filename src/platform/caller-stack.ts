/** The errors that `withoutStack` has made, until they get their lines. */
const bare = new WeakSet<object>();

/**
 * Adds the lines of the callers to the stack of an error, and returns it. An error that was made in a callback of a timer
 * or socket does not have them. Call it in a reaction of the promise that the caller awaits: only there V8 knows the
 * async functions that wait for it.
 */
export function withCallerStack<T>(error: T, below: (...args: never) => unknown = withCallerStack): T {
  if (!Error.isError(error)) return error;
  if (bare.delete(error) && !Object.isFrozen(error)) {
    Error.captureStackTrace(error, below);
    return error;
  }
  if (typeof error.stack !== 'string') return error;
  const here: { stack?: unknown } = {};
  Error.captureStackTrace(here, below);
  // A program can format stacks in its own way.
  if (typeof here.stack !== 'string') return error;
  const known = error.stack.split('\n');
  const callers = here.stack.split('\n').filter((line) => /^\s+at /.test(line) && !line.includes('(node:internal'));
  const missing = callers.filter((line) => !known.includes(line));
  // An assignment would throw if the error is frozen.
  if (missing.length > 0) Reflect.set(error, 'stack', [...known, ...missing].join('\n'));
  return error;
}

/**
 * Makes an error and its cause without lines in their stacks. Collecting those costs more than a successful call, and in a timer
 * they say nothing. Use it for errors that get the lines of the callers later.
 */
export function withoutStack<T extends Error>(make: () => T): T {
  const { stackTraceLimit } = Error;
  // An assignment would throw under `--frozen-intrinsics`.
  Reflect.set(Error, 'stackTraceLimit', 0);
  try {
    const error = make();
    bare.add(error);
    return error;
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  }
}

/** For the second argument of `then`: rejects with the same error, which then has the lines of the callers. */
export function rethrow(error: unknown): never {
  throw withCallerStack(error, rethrow);
}
