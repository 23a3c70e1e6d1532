import type { Answer } from '../../commands/index.ts';
import { unsentText } from '../../gateway/index.ts';
import { withCallerStack } from '../../platform/index.ts';
import type { ImmediateOutcome, SessionPool } from '../../session/index.ts';
import { cancellable } from '../arguments.ts';

/**
 * Sends a request that never waits in a queue, and resolves to its answer. Rejects after its time limit at the latest,
 * or when the signal aborts; a request that has not been sent by then never is. `what` names the request in the
 * message of a `CancelledError`.
 */
export function answerTo(
  pool: SessionPool,
  params: Parameters<SessionPool['run']>[0],
  { signal, what }: { readonly signal: AbortSignal | undefined; readonly what: string },
): Promise<Answer> {
  let request: ReturnType<SessionPool['run']> | undefined;
  const isPatient = signal === undefined && (params.timeoutMs ?? params.limitMs ?? pool.ttlMs) >= pool.ttlMs;
  const withdraw = (): string | undefined => unsentText(request?.withdraw());
  return cancellable({ signal, what, outcome: 'unknown', withdraw }, async () => {
    const outcome = await new Promise<ImmediateOutcome>((resolve) => {
      request = pool.run({ ...params, isPatient }, resolve);
    });
    if (outcome.ok) return outcome.answer;
    throw withCallerStack(outcome.error);
  });
}
