import { types } from 'node:util';
import { afterEffect } from '../../api/locks/index.ts';
import type { LockLostError } from '../../errors.ts';
import { errorsIn, fieldOf } from '../../platform/index.ts';
import { chosenStatus, neutralError, neutralized } from '../refusals/neutral-error.ts';
import { type LockedRequest, WatchedAnswer } from './answer.ts';

/**
 * Calls the handler of a route, and releases its lock when its work has ended. Resolves with what Fastify must still send.
 * A lost lock is reported once: as the answer if that is still possible, otherwise in the log of the request.
 */
export async function runHandler(handler: () => unknown, request: LockedRequest): Promise<unknown> {
  const { reply, lock } = request;
  let isReported = false;
  const asAnswer = (loss: LockLostError, thrown: unknown = loss): Error => {
    isReported = true;
    // Fastify would keep a status such as 201 that the handler has set.
    void reply.code(500);
    return neutralError(loss, 500, thrown);
  };
  const asError = (error: unknown): unknown => {
    const { loss } = lock;
    if (loss !== undefined && !isReported && errorsIn(error).includes(loss)) return asAnswer(loss, error);
    isReported ||= loss !== undefined && fieldOf(error, 'cause') === loss;
    return neutralized(error, chosenStatus(error, reply.statusCode));
  };
  const answer: WatchedAnswer = new WatchedAnswer(request, (payload) => {
    if (types.isNativeError(payload)) return asError(payload);
    const loss = answer.hasBegun || isOver ? undefined : lock.loss;
    return loss === undefined ? payload : asAnswer(loss);
  });

  let isOver = false;
  const [outcome] = await Promise.allSettled([answer.run(handler)]);
  const loss = await lock.end();
  isOver = true;
  const failure = outcome.status === 'rejected' ? { error: asError(afterEffect(outcome.reason)) } : undefined;
  if (loss !== undefined && !isReported) {
    if (failure === undefined && !answer.hasBegun) throw asAnswer(loss);
    isReported = true;
    lock.logLoss(loss);
  }
  if (failure !== undefined) throw failure.error;
  const value = outcome.status === 'fulfilled' ? outcome.value : undefined;
  // While hooks defer an answer, Fastify would send a second, empty one.
  if (value === undefined && answer.hasBegun) await answer.delivered();
  return value;
}
