import { createHash, randomBytes } from 'node:crypto';
import { validateText } from '../../commands/index.ts';
import { usageFailure } from '../output/exit-codes.ts';
import { print, printError, printJson } from '../output/output.ts';

export interface TokenFlags {
  readonly json?: boolean;
  /** Standard output has only the token, so that it can be redirected to a file for `--token-file`. */
  readonly quiet?: boolean;
}

const tokenBytes = 32;

/** Prints a token and its hash. Nothing is stored, so a lost token must be replaced by a new one. */
export function makeToken(name: string, { json, quiet }: TokenFlags): void {
  const wrong = name === '' ? 'empty' : validateText(name, 128);
  if (wrong !== undefined) throw usageFailure(`name: expected the name of a client, got one that is ${wrong}`);
  const token = randomBytes(tokenBytes).toString('base64url');
  const hash = `sha256:${createHash('sha256').update(token).digest('hex')}`;
  if (json === true) return printJson({ name, token, hash });
  const line = `its line for "tokens" in the --auth file:\n  ${JSON.stringify(name)}: ${JSON.stringify(hash)}`;
  if (quiet === true) {
    print(token);
    printError(line);
  } else print(`the secret token of ${name}, for HOLDFAST_TOKEN or --token-file:\n  ${token}\n${line}`);
}
