import type { Answer, LimitName } from '../../commands/index.ts';

/**
 * Says which limit of the lock table has refused a request, why, and what to do. The table stores the name of the limit in
 * its answers, so the explanation is added here. A limit that this release does not know is only named.
 */
export function limitText({ limit, max }: Answer & { readonly kind: 'limit-exceeded' }): string {
  const bound = `at most ${max} ${limit} are allowed`;
  return isExplained(limit) ? `${explanations[limit](bound, max)}. See docs/limits.md` : bound;
}

/** A result that the table refuses still reaches its callers, and causes no error. */
type ExplainedLimit = Exclude<LimitName, 'results' | 'bytes of results'>;

const isExplained = (limit: string): limit is ExplainedLimit => Object.hasOwn(explanations, limit);

const explanations: Readonly<Record<ExplainedLimit, (bound: string, max: number) => string>> = {
  'holds per session': (bound) =>
    `${bound}, and this node or client holds too many locks. Look for handles that it never releases, take fewer ` +
    'locks at once, or spread them over several clients',
  'waiters per session': (bound) =>
    `${bound}, and too many requests of this node or client are waiting for locks. Limit their waits with timeout or ` +
    'maxQueueLength, or spread them over several clients',
  'answers per session': () =>
    'the limit of answers per session is reached. Releases still work. The cluster keeps the answers to all calls after an ' +
    'unanswered one, so make fewer calls at once.',
  locks: (bound) =>
    `${bound} in the cluster, and too many are in use. Find those that pile up with "holdfast locks" and ` +
    '"holdfast sessions", and release them. A semaphore whose limit was changed counts even while it is free',
  'sticky holds': (bound) =>
    `${bound} in the cluster, and they outlive their processes. Find forgotten ones with "holdfast locks", and end them ` +
    'with "holdfast release NAME --force"',
  leases: (bound) =>
    `${bound} in the cluster, and each lasts until it runs out, even if its process ends. Release leases when you are ` +
    'done or make them shorter, and end leaked ones with "holdfast release NAME --force"',
  registers: (bound) =>
    `${bound} in the cluster, and registers never expire. Delete those that your programs no longer need`,
  'bytes of registers': (bound) =>
    `${bound} in the cluster, and registers never expire. Delete those that your programs no longer need, or store ` +
    'smaller values',
  'ms of session TTL under its maxHold': (_, max) =>
    'the maxHold of this hold is too short for the sessionTtl of this node or client. Attach it with one whose ' +
    `sessionTtl is at most ${max} ms, or acquire it with a longer maxHold`,
};
