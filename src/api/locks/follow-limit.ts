import { SemaphoreLimitError } from '../../errors.ts';
import {
  type AbandonReason,
  type AcquireOutcome,
  type AcquireParams,
  type AcquireRequest,
  type SessionPool,
  semaphoreBehind,
} from '../../session/index.ts';

interface Following {
  readonly pool: SessionPool;
  readonly now: () => number;
  /** The names of the semaphores with `followLimit`. */
  readonly followed?: readonly string[] | undefined;
}

interface Started {
  giveUp(why: AbandonReason): void;
}

/**
 * Like `SessionPool.acquire`. But a request that is refused for the limit of a followed semaphore is made again with
 * the limit in that refusal, within the time of the first. A refused request has had no effect.
 *
 * The limit is not remembered for later calls. They would set it again for an unused semaphore, long after the last
 * process with that `maxCount` has gone.
 */
export function acquireFollowing(
  { pool, now, followed = [] }: Following,
  params: AcquireParams,
  done: (outcome: AcquireOutcome) => void,
  startedAt: number,
): Started {
  let latest: Started | undefined;
  let abandoned: AbandonReason | undefined;
  const ask = (request: AcquireRequest, limitMs: number | undefined): void => {
    const answered = (outcome: AcquireOutcome): void => {
      const next = outcome.kind === 'failed' ? withActualLimit(request, outcome.error, followed) : undefined;
      if (next === undefined) return done(outcome);
      if (next instanceof SemaphoreLimitError) return done({ kind: 'failed', error: next });
      const leftMs = params.limitMs === undefined ? undefined : startedAt + params.limitMs - now();
      if (abandoned === undefined && (leftMs === undefined || leftMs > 0)) return ask(next, leftMs);
      done({ kind: 'given-up', why: abandoned ?? { kind: 'timeout' }, outcome: 'not-applied', isUnanswered: true });
    };
    latest = pool.acquire({ ...params, request, limitMs }, answered, startedAt);
  };
  ask(params.request, params.limitMs);
  return {
    giveUp(why) {
      abandoned ??= why;
      latest?.giveUp(why);
    },
  };
}

/** Undefined if the error is not about a followed limit. Another error if the request exceeds that limit. */
function withActualLimit(
  request: AcquireRequest,
  error: Error,
  followed: readonly string[],
): AcquireRequest | SemaphoreLimitError | undefined {
  if (!(error instanceof SemaphoreLimitError) || request.kind !== 'acquire-all') return undefined;
  const { wanted, actual } = error;
  const semaphore = semaphoreBehind(error);
  const refused = request.parts.find(({ name }) => name === semaphore);
  if (refused === undefined || !followed.includes(refused.name)) return undefined;
  if (refused.permits > actual) {
    const text = `semaphore ${JSON.stringify(semaphore)} has ${actual} permits in total, and the call needs ${refused.permits}`;
    return new SemaphoreLimitError(`${text}: ask for fewer, or see changeSemaphoreLimit`, { wanted, actual });
  }
  return { ...request, parts: request.parts.map((part) => (part === refused ? { ...part, limit: actual } : part)) };
}
