/** Calls `before` ahead of each call of the method. It can return other arguments for the call. */
export const intercepted = <F extends (...args: never) => unknown>(
  method: F,
  before: (args: readonly unknown[]) => readonly unknown[] | undefined,
): F => new Proxy(method, { apply: (target, receiver, args) => Reflect.apply(target, receiver, before(args) ?? args) });

/** Calls `after` with each value that is read from this getter of the object, if it has one. */
export function interceptGetter(object: object, name: string, after: (value: unknown) => void): void {
  const found = descriptorOf(object, name);
  const getter = found?.get;
  if (getter === undefined) return;
  const get = (): unknown => {
    const value: unknown = getter.call(object);
    after(value);
    return value;
  };
  Object.defineProperty(object, name, { ...found, get, configurable: true });
}

const descriptorOf = (object: object | null, name: string): PropertyDescriptor | undefined =>
  object === null
    ? undefined
    : (Object.getOwnPropertyDescriptor(object, name) ?? descriptorOf(Object.getPrototypeOf(object), name));
