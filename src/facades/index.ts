/**
 * Distributed locks behind the interfaces of in-process locks: the Web Locks API and async-mutex. Each facade is a package
 * entry of its own.
 */

export {};
