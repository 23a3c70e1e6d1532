import { validateActor, validateReason } from '../commands/index.ts';
import type { Done } from './answers.ts';
import { hasUnknownOutcome } from './error-codes.ts';
import { RefusedRequest, refusalOf } from './refusal.ts';
import type { WatchedProvider } from './watched-provider.ts';

type Body = Readonly<Record<string, unknown>>;

/** Executes a change that an operator has confirmed. The provider checks its name, token and session. */
export async function operate(provider: WatchedProvider, operation: string, body: Body): Promise<Done> {
  try {
    return await execute(provider, operation, body);
  } catch (error) {
    if (!hasUnknownOutcome(error)) throw error;
    const { status, text } = refusalOf(error);
    throw new RefusedRequest(status, `${text}. The change may have happened, or may still`);
  }
}

async function execute(provider: WatchedProvider, operation: string, body: Body): Promise<Done> {
  const by = { actor: wordsIn(body, 'actor'), reason: wordsIn(body, 'reason') };
  checkWords('your name', validateActor(by.actor));
  checkWords('the reason', validateReason(by.reason));
  switch (operation) {
    case 'release': {
      const { count } = await provider.forceRelease(textIn(body, 'name'), { token: numberIn(body, 'token'), ...by });
      return { text: count === 0 ? gone : `Released.${await sequelOf(provider, textIn(body, 'name'))}` };
    }
    case 'ask': {
      const [name, token] = [textIn(body, 'name'), numberIn(body, 'token')];
      const { holders } = await provider.inspect(name);
      if (holders.some((holder) => holder.token === token && holder.session === 0)) {
        return { text: 'This hold has no process that could be asked. Nothing has changed.' };
      }
      const { count } = await provider.requestRevoke(name, { token, ...by });
      return { text: count === 0 ? gone : 'The holder was asked to release the lock.' };
    }
    case 'close-session': {
      const isClosed = await provider.closeSession(numberIn(body, 'session'), by);
      return { text: isClosed ? 'The session is closed.' : 'The session had already ended. Nothing has changed.' };
    }
    default:
      throw new RefusedRequest(404, 'there is no such operation');
  }
}

const gone = 'This hold had already ended. Nothing has changed.';

/** How long a release waits to learn what became of the lock, in milliseconds. */
const sequelMsMax = 1_000;

/** A sentence about a lock that has just been released; empty if the cluster does not answer. */
async function sequelOf(provider: WatchedProvider, name: string): Promise<string> {
  const lock = await provider.inspect(name, { signal: AbortSignal.timeout(sequelMsMax) }).catch(() => undefined);
  if (lock === undefined) return '';
  if (lock.lockDelay !== null)
    return ` Nobody gets the lock until its delay of ${lock.lockDelay / 1_000} s has passed.`;
  if (lock.holders.length > 0) return ' The lock has another holder.';
  return lock.waiting === 0 ? ' The lock is free.' : ' Nobody holds the lock yet.';
}

function wordsIn(body: Body, key: string): string {
  const words = textIn(body, key).trim();
  if (words !== '') return words;
  throw new RefusedRequest(400, `${key} must be more than spaces`);
}

/** `field`: as the dialog calls it. */
function checkWords(field: string, fault: string | undefined): void {
  if (fault !== undefined) throw new RefusedRequest(400, `${field} is ${fault}`);
}

function textIn(body: Body, key: string): string {
  const value = body[key];
  if (typeof value === 'string') return value;
  throw new RefusedRequest(400, `the text "${key}" is missing`);
}

function numberIn(body: Body, key: string): number {
  const value = body[key];
  if (typeof value === 'number') return value;
  throw new RefusedRequest(400, `the number "${key}" is missing`);
}
