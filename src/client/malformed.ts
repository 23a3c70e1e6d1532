import type { Answer, SessionRequest } from '../commands/index.ts';
import type { Failure } from '../gateway/index.ts';
import { type ClientMessage, whyMalformed } from '../protocol/index.ts';

// A node ends the stream at a malformed message. If the client repeated that message on each new stream, its heartbeats
// would not arrive, and it would lose all its locks. The API checks all arguments, so this is the second line of defence.

/** The failure of a query or administrative request that must not be sent; undefined if it may be. */
export function failureOfMalformed(message: ClientMessage): Failure | undefined {
  const why = whyMalformed(message);
  return why === undefined ? undefined : { code: 'INVALID_ARGUMENT', text: `no node would accept this call: ${why}` };
}

/**
 * The answer to a request that must not be sent again; undefined if it may be. No node has executed such a request. It is
 * not checked when it is sent first, because that would slow down every acquire.
 */
export function answerToMalformed(request: SessionRequest): Answer | undefined {
  const failure = failureOfMalformed({ kind: 'submit', request });
  return failure && { kind: 'denied', text: failure.text };
}
