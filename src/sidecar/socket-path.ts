import { isAbsolute } from 'node:path';
import { outOfRange, wrongType } from '../errors.ts';

/** Node.js silently cuts a longer path short. */
const pathBytesMax = process.platform === 'linux' ? 107 : 103;

/** Returns the path as Node.js needs it, which would take a number for a port. Throws a TypeError or RangeError. */
export function socketPath(given: string): string {
  if (process.platform === 'win32') throw wrongType('the sidecar needs a Unix socket, so it runs on Linux and macOS');
  if (given === '') throw wrongType('the path of the socket is empty');
  const path = isAbsolute(given) || given.startsWith('./') ? given : `./${given}`;
  const bytes = Buffer.byteLength(path);
  if (bytes <= pathBytesMax) return path;
  throw outOfRange(`the path of a socket can have at most ${pathBytesMax} bytes, not ${bytes}. Choose a shorter one`);
}
