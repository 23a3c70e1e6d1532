import { secretBytesAt, textIn } from '../../platform/files/index.ts';
import { messageOf } from '../../platform/index.ts';
import { usageFailure } from '../output/exit-codes.ts';

/** The longest token fits in many times. */
const bytesMax = 64 * 1024;

/** Reads a secret from a file of one line. `where`: the flag or variable that names the file, for messages. */
export function tokenIn(path: string, where: string): string {
  try {
    const token = textIn(secretBytesAt(path, bytesMax), path).trim();
    if (/^[\x21-\x7e]+$/.test(token)) return token;
  } catch (error) {
    throw usageFailure(`${where}: ${messageOf(error)}`);
  }
  throw usageFailure(`${where}: expected one line with a token in ${path}`);
}
