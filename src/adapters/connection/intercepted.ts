/** Calls `before` ahead of each call of the method. It can return other arguments for the call. */
export const intercepted = <F extends (...args: never) => unknown>(
  method: F,
  before: (args: readonly unknown[]) => readonly unknown[] | undefined,
): F => new Proxy(method, { apply: (target, receiver, args) => Reflect.apply(target, receiver, before(args) ?? args) });
