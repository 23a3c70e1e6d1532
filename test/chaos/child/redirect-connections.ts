import { Socket } from 'node:net';

interface Target {
  host?: unknown;
  port?: unknown;
}

/**
 * Redirects all connections of this thread to the given addresses to local proxy ports. The library still sees the
 * original addresses.
 */
export function redirectConnections(ports: Readonly<Record<string, number>>): void {
  const direct: unknown = Reflect.get(Socket.prototype, 'connect');
  if (typeof direct !== 'function') throw new Error('this Node has no Socket.connect to wrap');
  Object.defineProperty(Socket.prototype, 'connect', {
    configurable: true,
    writable: true,
    value(this: Socket, ...args: readonly unknown[]): unknown {
      const target = targetOf(args[0]);
      const port = target && ports[`${target.host}:${target.port}`];
      if (target !== undefined && port !== undefined) target.port = port;
      return Reflect.apply(direct, this, args);
    },
  });
}

/** `net.connect` passes its options in an array, other callers pass them directly. */
function targetOf(first: unknown): Target | undefined {
  const options: unknown = Array.isArray(first) ? first[0] : first;
  return typeof options === 'object' && options !== null ? options : undefined;
}
