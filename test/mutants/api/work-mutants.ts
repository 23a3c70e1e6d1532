import type { Mutant } from '../mutant.ts';

const close = { tests: ['test/testing/work/close.test.ts'] };
const disposal = { tests: ['test/testing/disposal.test.ts'] };
const generators = { tests: ['test/testing/work/generators.test.ts'] };
const reentry = { tests: ['test/testing/stale-reentry.test.ts'] };
const stops = { tests: ['test/testing/work/random-stops.long.test.ts'] };

/** Bugs by which a lock passes on while its work still runs, or by which that work does not learn of a loss. */
export const workMutants: readonly Mutant[] = [
  {
    id: 'close-ignores-work',
    guard: 'close waits for the work under its locks',
    in: 'Shutdown',
    find: 'if (hasWork) await this.#awaitWork();',
    plant: '',
    killer: stops,
  },
  {
    id: 'close-releases-work',
    guard: 'close keeps a lock whose work still runs',
    in: 'HoldView',
    find: 'if (this.isWorking) this.#deps.kept.add(this);\n    else this.#giveBack();',
    plant: 'this.#giveBack();',
    killer: stops,
  },
  {
    id: 'unfinished-work-skips-delay',
    guard: 'work that outlasts close starts its lock delay',
    in: 'Session',
    find: ' || this.grants.haveWork',
    plant: '',
    killer: close,
  },
  {
    id: 'close-grants-while-work-ends',
    guard: 'no lock is granted while close waits for work',
    in: 'SessionPool',
    find: 'this.#isInterrupted = true;',
    plant: '',
    killer: close,
  },
  {
    id: 'close-keeps-waiters',
    guard: 'close withdraws the waiting acquires before it waits for work',
    in: 'Session',
    find: 'if (each instanceof Acquisition) each.withdraw(refuse);',
    plant: 'void each;',
    killer: close,
  },
  {
    id: 'close-releases-sticky-beside-work',
    guard: 'a sticky hold outlives a close that waits for work',
    in: 'HoldView',
    find: 'if (this.options?.sticky === true) this.grant.remove(this);\n    else this.grant.release(this);',
    plant: 'this.grant.release(this);',
    killer: close,
  },
  {
    id: 'close-grants-sticky-beside-work',
    guard: 'sticky requests leave their queues before close frees a lock',
    in: 'SessionPool',
    find: 'withdrawSticky([...this.#known]);',
    plant: '',
    killer: close,
  },
  {
    id: 'close-ignores-lead',
    guard: 'close waits for lead and own',
    in: 'CampaignLoop',
    find: 'hold.beginWork();',
    plant: '',
    killer: close,
  },
  {
    id: 'close-ignores-flight',
    guard: 'close waits for the work of a single flight',
    in: 'Flight',
    find: 'const endWork = beginWork(handle);',
    plant: 'const endWork = (): void => undefined;',
    killer: close,
  },
  {
    id: 'closing-partition-given-up',
    guard: 'a short session TTL does not cut the wait of close for own',
    in: 'Ownership',
    find: 'if (this.#hold.isKept) return this.#afterTtl(() => this.#giveUpOnWork());',
    plant: '',
    killer: { tests: ['test/api/partitions/ownership.test.ts'] },
  },
  {
    id: 'aborted-job-recorded',
    guard: 'a job that close has aborted is not recorded as done',
    in: 'oncePerTick',
    find: 'if (handle.loss !== undefined) throw handle.loss;',
    plant: '',
    killer: close,
  },
  {
    id: 'returned-generator-accepted',
    guard: 'work must not return a generator',
    in: 'checkWorkResult',
    find: 'types.isGeneratorObject(result)',
    plant: 'false',
    killer: generators,
  },
  {
    id: 'disposal-hides-loss',
    guard: 'the disposal of a lost handle rejects',
    in: 'LockHandle',
    find: '!this.isLossThrown && this.loss !== undefined',
    plant: 'false',
    killer: disposal,
  },
  {
    id: 'composite-disposal-hides-loss',
    guard: 'the disposal of several locks rejects if one is lost',
    in: 'CompositeHandle',
    find: '!this.#isLossThrown && loss !== undefined',
    plant: 'false',
    killer: disposal,
  },
  {
    id: 'stale-reentry-granted',
    guard: 'a reentry after a loss gets no new hold',
    in: 'OwnerHolds',
    find: 'return loss?.refusal();',
    plant: 'return undefined;',
    killer: reentry,
  },
  {
    id: 'stale-reentry-granted-at-second-try',
    guard: 'reentries fail for as long as the work of the lost hold runs',
    in: 'OwnerHolds',
    find: 'loss.isWorking ? this.#lostUnderWork : this.#lostHandles',
    plant: 'this.#lostHandles',
    killer: reentry,
  },
];
