import { types } from 'node:util';
import type { FastifyReply } from 'fastify';
import { afterEffect, type LockHandle } from '../api/locks/index.ts';
import { LockLostError } from '../errors.ts';
import { WatchedAnswer } from './fastify-answer.ts';
import { fieldOf } from './name-template.ts';
import { neutralError, neutralized } from './neutral-error.ts';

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
    if (loss === undefined || isReported) return neutralized(error, chosenStatus(error, reply));
    if (error === loss) return asAnswer(loss);
    isReported = fieldOf(error, 'cause') === loss;
    return neutralized(error, chosenStatus(error, reply));
  };
  const answer: WatchedAnswer = new WatchedAnswer(reply, (payload) => {
    if (types.isNativeError(payload)) return asError(payload);
    const loss = answer.hasBegun || isOver ? undefined : lossOf(handle);
    return loss === undefined ? payload : asAnswer(loss);
  });

  let isOver = false;
  const [outcome] = await Promise.allSettled([answer.run(handler)]);
  // Only the first release rejects, and the handler may have made that one.
  const loss = afterEffect(await release(handle, reply)) ?? lossOf(handle);
  isOver = true;
  const failure = outcome.status === 'rejected' ? { error: asError(afterEffect(outcome.reason)) } : undefined;
  if (loss !== undefined && !isReported) {
    if (failure === undefined && !answer.hasBegun) throw asAnswer(loss);
    isReported = true;
    reply.log.error({ err: loss, lock: handle.name }, 'the lock of this request was lost while its handler ran');
  }
  if (failure !== undefined) throw failure.error;
  return outcome.status === 'fulfilled' ? outcome.value : undefined;
}

/** The status that the application has set for an error, as Fastify finds it. */
const chosenStatus = (error: unknown, reply: FastifyReply): number | undefined =>
  [fieldOf(error, 'statusCode'), fieldOf(error, 'status'), reply.statusCode].find(
    (status): status is number => typeof status === 'number' && status >= 400 && status <= 599,
  );

/** Reading `isHeld` compares the clocks, and so notices a deadline that has passed while the event loop was blocked. */
function lossOf(handle: LockHandle): LockLostError | undefined {
  if (handle.isHeld) return undefined;
  const { reason } = handle.signal;
  return reason instanceof LockLostError ? afterEffect(reason) : undefined;
}

/** Resolves with the loss if the lock was lost. */
async function release(handle: LockHandle, { log }: FastifyReply): Promise<LockLostError | undefined> {
  try {
    await handle.release();
  } catch (error) {
    if (error instanceof LockLostError) return error;
    log.warn({ err: error, lock: handle.name }, 'the release of a lock is not confirmed yet');
  }
  return undefined;
}
