/**
 * Begins the nonce of a session that lapses: in a cluster with founders, its process ends it after the longest session TTL
 * without an acknowledged heartbeat, even if it holds nothing. A stored session without this mark makes no such promise.
 *
 * The nonce carries this promise because nodes store it with the session, so each later leader knows it.
 */
const lapsingMark = '1a95ed00';

/** The nonce of a session that lapses. It keeps 96 of the 128 random bits in `randomHex`. */
export const lapsingNonce = (randomHex: string): string => lapsingMark + randomHex.slice(0, -lapsingMark.length);

/** Whether the session with this nonce lapses. */
export const isLapsing = (nonce: string): boolean => nonce.startsWith(lapsingMark);

const counterDigits = 8;

/**
 * The nonce of a further session of the same node or client. Its last digits count on from the previous nonce, so it is
 * unique and just as hard to guess, and the table can tell which sessions belong together.
 */
export function nextNonce(previous: string): string {
  const counter = (Number.parseInt(previous.slice(-counterDigits), 16) + 1) % 16 ** counterDigits;
  return previous.slice(0, -counterDigits) + counter.toString(16).padStart(counterDigits, '0');
}

/** What the nonces of one node or client have in common. It is as secret as they are. */
export const sharedPartOf = (nonce: string): string => (isLapsing(nonce) ? nonce.slice(0, -counterDigits) : nonce);
