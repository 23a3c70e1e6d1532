import type { Mutant } from '../mutant.ts';

/** Nothing but the checker of histories looks, at what whole nodes tell under random commands and faults. */
const byHistory = { tests: ['test/linearizability/scenarios/simulated-mixed.long.test.ts'] };

/** Bugs of conversions, composites, owners and limits that clients can see, without a look at the table. */
export const conversionAndOwnerMutants: readonly Mutant[] = [
  {
    id: 'upgrade-tells-old-token',
    guard: 'an upgrade that need not wait is answered with its new token',
    in: 'Requests',
    find: '      this.#grants.convert(hold, sequence, emit);\n      return grantOf(hold);\n',
    plant:
      '      const before = grantOf(hold);\n      this.#grants.convert(hold, sequence, emit);\n      return before;\n',
    killer: byHistory,
  },
  {
    id: 'downgrade-too-far',
    guard: 'a write lock that is downgraded to an upgradeable read excludes other upgradeable reads',
    in: 'Requests',
    find: 'this.#locks.downgrade(hold, to);',
    plant: "this.#locks.downgrade(hold, to === 'U' ? 'R' : to);",
    killer: byHistory,
  },
  {
    id: 'composite-tokens-exchanged',
    guard: 'the tokens of several locks follow one another in the order of the request',
    in: 'Locks',
    find: '    return parts.map((part) => {\n',
    plant: '    return [...parts].reverse().map((part) => {\n',
    killer: byHistory,
  },
  {
    id: 'composite-takes-the-first',
    guard: 'several locks are granted at once only if all of them are free',
    in: 'Requests',
    find: 'isFree &&= ',
    plant: 'isFree = ',
    killer: { tests: ['test/table/composite.test.ts'] },
  },
  {
    id: 'reentry-not-counted',
    guard: 'a reentered hold stays until it is released as often as it was acquired',
    in: 'Requests',
    find: '    this.#locks.enter(hold, 1);\n    return grantOf(hold);\n',
    plant: '    return grantOf(hold);\n',
    killer: byHistory,
  },
  {
    id: 'reenters-other-owner',
    guard: 'a hold is reentered only by its own owner, not by another owner in the session',
    in: 'Requests',
    find: 'if (hold === undefined || hold.session !== session || hold.details?.owner !== owner) return undefined;',
    plant: 'if (hold === undefined || hold.session !== session || owner === undefined) return undefined;',
    killer: byHistory,
  },
  {
    id: 'deadlock-without-circle',
    guard: 'a request that waits for another owner is refused only if that owner waits for the requester',
    in: 'isSameParty',
    find: 'return owner === other.details?.owner;',
    plant: 'return owner !== undefined && other.details?.owner !== undefined;',
    killer: byHistory,
  },
  {
    id: 'limit-never-lowered',
    guard: 'a lowered limit applies from its position in the log',
    in: 'Locks',
    find: '    lock.limit = limit;\n    lock.isKept = true;\n',
    plant: '    lock.limit = Math.max(lock.limit, limit);\n    lock.isKept = true;\n',
    killer: { tests: ['test/table/semaphore.test.ts'] },
  },
  {
    id: 'hold-keeps-old-token',
    guard: 'a handle uses the new token after an upgrade',
    in: 'Upgrade',
    find: "    if (answer.kind === 'granted') this.#grant.moveTo(answer.token);\n",
    plant: '',
    killer: byHistory,
  },
];
