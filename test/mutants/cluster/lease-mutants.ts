import type { Mutant } from '../mutant.ts';

const model = { tests: ['test/table/model/model.long.test.ts'] };
const deadlines = { tests: ['test/node/leader/limit-deadlines.long.test.ts'] };
const calls = { tests: ['test/testing/leases.long.test.ts', 'test/testing/extensions.test.ts'] };

/** Bugs in leases, and in extensions of time limits. */
export const leaseMutants: readonly Mutant[] = [
  {
    id: 'lease-released-after-an-extension',
    guard: 'a delayed release does not end a lease that was extended since',
    in: 'Leases',
    find: 'extensionsOf(hold) !== request.extensions',
    plant: 'false',
    killer: model,
  },
  {
    id: 'lease-of-another-id',
    guard: 'only its id extends or releases a lease',
    in: 'Leases',
    find: 'hold.terms?.leaseId !== request.id',
    plant: '!hold.isLease',
    killer: model,
  },
  {
    id: 'lease-released-under-any-token',
    guard: 'a delayed release does not end a later lease',
    in: 'Leases',
    find: 'if (hold.token !== request.token) return answers.notHeld;',
    plant: '',
    killer: model,
  },
  {
    id: 'lease-passes-a-waiter',
    guard: 'a lease passes only absent waiters',
    in: 'Leases',
    find: ' || nextInTurn(lock, owners) !== undefined',
    plant: '',
    killer: { tests: ['test/table/leases.test.ts'] },
  },
  {
    id: 'lease-without-margin',
    guard: 'the cluster adds the margin to a lease',
    in: 'Leases',
    find: 'limitMs: leaseLimitMs(ttlMs)',
    plant: 'limitMs: ttlMs',
    killer: model,
  },
  {
    id: 'lease-ignores-a-suspend',
    guard: 'nothing remains of a term after a suspend',
    in: 'Countdown',
    find: 'this.#ms = 0;',
    plant: 'this.#ms += 0;',
    killer: calls,
  },
  {
    id: 'extension-loses-to-an-earlier-expiry',
    guard: 'an expiry that was proposed before an extension has no effect',
    in: 'Requests',
    find: 'if (hold.terms.timeLimit.extensions !== extensions) return;',
    plant: '',
    killer: deadlines,
  },
  {
    id: 'extension-shortens-a-limit',
    guard: 'an extension never shortens a limit',
    in: 'TimeLimits',
    find: 'ms >= Math.max(this.remainingMsOf(limit) ?? limit.ms, limit.extensionMs)',
    plant: 'ms > 0',
    killer: deadlines,
  },
  {
    id: 'extension-lost-at-a-checkpoint',
    guard: 'a checkpoint includes the extensions before it',
    in: 'TimeLimits',
    find: 'limit.ms - limit.extensionMs',
    plant: 'limit.ms',
    killer: { tests: ['test/table/leases.test.ts'] },
  },
  {
    id: 'extension-not-counted-by-the-leader',
    guard: 'the leader waits for a short extension too',
    in: 'LimitClock',
    find: 'Math.max(startedAt + limit.ms, endAt)',
    plant: 'startedAt + limit.ms',
    killer: deadlines,
  },
  {
    id: 'extension-counted-from-its-answer',
    guard: 'a holder counts an extension from when it was sent',
    in: 'Extension',
    find: 'extend(this.#sentAt,',
    plant: 'extend(hold.grant.session.deps.clock.now(),',
    killer: calls,
  },
  {
    id: 'extension-shortens-a-deadline',
    guard: 'an extension never moves the deadline of a holder back',
    in: 'Grant',
    find: ' || deadline <= this.#deadline',
    plant: '',
    killer: calls,
  },
];
