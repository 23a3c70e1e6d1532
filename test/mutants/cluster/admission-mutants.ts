import type { Mutant } from '../mutant.ts';

/** Bugs in how a node joins a cluster, and in how it learns that it has left. */
export const admissionMutants: readonly Mutant[] = [
  {
    id: 'learner-retires-voter',
    guard: 'a replacement records its start only after the former incarnation has lost its vote',
    in: 'hasOwnPlace',
    find: 'id !== self && nodeIdOf(id) === node',
    plant: "id !== self && nodeIdOf(id) === ''",
    killer: { tests: ['test/node/own-start.test.ts'] },
  },
  {
    id: 'replacement-frees-locks',
    guard: 'a replacement does not end sessions whose holder may still rely on them (G8)',
    in: 'recordStart',
    find: '!table.views.isHeldAtOtherIncarnation(node, incarnation)',
    plant: "!table.views.isHeldAtOtherIncarnation('', incarnation)",
    killer: { tests: ['test/node/own-start.test.ts'] },
  },
  {
    id: 'no-row-no-member',
    guard: 'a node works although the table has no room for its id',
    in: 'recordStart',
    find: 'done(true);',
    plant: 'done(isCurrent);',
    killer: { tests: ['test/node/own-start.test.ts'] },
  },
  {
    id: 'lost-configuration-trusted',
    guard: 'a peer that is no member is refused, also if its newest configuration was lost',
    in: 'PeerRegistry',
    find: '<= this.#deps.commitIndex();',
    plant: '<= Math.min(this.#deps.commitIndex(), this.#deps.configuration()?.index ?? 0);',
    killer: { tests: ['test/node/membership/membership-verdicts.test.ts'] },
  },
  {
    id: 'uncommitted-configuration-judges',
    guard: 'a configuration that may be lost refuses no peer',
    in: 'PeerRegistry',
    find: 'Math.max(configIndex, this.#deps.configuration()?.index ?? 0)',
    plant: 'configIndex',
    killer: { tests: ['test/node/membership/membership-verdicts.test.ts'] },
  },
];
