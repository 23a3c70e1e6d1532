import { createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { wrongType } from '../errors.ts';
import { RefusedRequest } from './refusal.ts';

/** Returns the given token, or a new secret. Throws a TypeError that does not contain the token. */
export function secretOf(token: unknown): string {
  if (token === undefined) return randomBytes(32).toString('base64url');
  // Browsers encode other characters differently.
  if (typeof token === 'string' && /^[\x21-\x7e]{16,256}$/.test(token)) return token;
  throw wrongType('serveUi({ token }): expected 16 to 256 printable ASCII characters, without spaces');
}

/**
 * Refuses a request that lacks the secret as the password of HTTP Basic. The page adds it to each question. A cookie would
 * not do, because browsers send it to all ports of a host.
 */
export function checkSecret(request: IncomingMessage, secret: string): void {
  if (isSame(passwordIn(request), secret)) return;
  throw new RefusedRequest(401, 'send the secret of the dashboard as the password, with any user name');
}

function passwordIn({ headers: { authorization = '' } }: IncomingMessage): string {
  const [scheme = '', credentials = ''] = authorization.split(' ', 2);
  if (scheme.toLowerCase() !== 'basic') return '';
  const text = Buffer.from(credentials, 'base64').toString('utf8');
  return text.slice(text.indexOf(':') + 1);
}

/** Takes equally long for every guess. */
const isSame = (given: string, expected: string): boolean => timingSafeEqual(digestOf(given), digestOf(expected));

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest();
