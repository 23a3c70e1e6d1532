import { types } from 'node:util';
import type { FastifyReply } from 'fastify';
import { afterEffect, type LockHandle } from '../api/locks/index.ts';
import type { LockLostError } from '../errors.ts';
import { WatchedAnswer } from './fastify-answer.ts';
import { fieldOf } from './name-template.ts';
import { neutralError, neutralized } from './neutral-error.ts';
import { chosenStatus, lossOf, lostText, release } from './route-lock.ts';

/**
 * Calls the handler of a route, and releases its lock when its work has ended. Resolves with what Fastify must still send.
 * A lost lock is reported once: as the answer if that is still possible, otherwise in the log of the request.
 */
export async function runHandler(handler: () => unknown, handle: LockHandle, reply: FastifyReply): Promise<unknown> {
  let isReported = false;
  const asAnswer = (loss: LockLostError): Error => {
    isReported = true;
    // Fastify would keep a status such as 201 that the handler has set.
    void reply.code(500);
    return neutralError(loss);
  };
  const asError = (error: unknown): unknown => {
    const loss = lossOf(handle);
    if (loss === undefined || isReported) return neutralized(error, chosenStatus(error, reply.statusCode));
    if (error === loss) return asAnswer(loss);
    isReported = fieldOf(error, 'cause') === loss;
    return neutralized(error, chosenStatus(error, reply.statusCode));
  };
  const answer: WatchedAnswer = new WatchedAnswer(reply, (payload) => {
    if (types.isNativeError(payload)) return asError(payload);
    const loss = answer.hasBegun || isOver ? undefined : lossOf(handle);
    return loss === undefined ? payload : asAnswer(loss);
  });

  let isOver = false;
  const [outcome] = await Promise.allSettled([answer.run(handler)]);
  const loss = await release(handle, (text, err) => reply.log.warn({ err, lock: handle.name }, text));
  isOver = true;
  const failure = outcome.status === 'rejected' ? { error: asError(afterEffect(outcome.reason)) } : undefined;
  if (loss !== undefined && !isReported) {
    if (failure === undefined && !answer.hasBegun) throw asAnswer(loss);
    isReported = true;
    reply.log.error({ err: loss, lock: handle.name }, lostText);
  }
  if (failure !== undefined) throw failure.error;
  return outcome.status === 'fulfilled' ? outcome.value : undefined;
}
