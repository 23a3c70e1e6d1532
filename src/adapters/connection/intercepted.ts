type Method = (...args: never) => unknown;
type Args = readonly unknown[];

/** Makes `call` the stand-in for a method, whose properties it inherits. A proxy would slow each small write down. */
export const inPlaceOf = <F extends Method>(method: F, call: (this: unknown, ...args: Args) => unknown): F =>
  Object.setPrototypeOf(call, method);

/** Calls `before` ahead of each call of the method. It can return other arguments for the call. */
export const intercepted = <F extends Method>(method: F, before: (args: Args) => Args | undefined): F =>
  inPlaceOf(method, function (...args) {
    return Reflect.apply(method, this, before(args) ?? args);
  });
