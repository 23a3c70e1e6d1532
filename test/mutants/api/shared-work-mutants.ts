import type { Mutant } from '../mutant.ts';

const table = { tests: ['test/table/results.test.ts'] };
const flight = { tests: ['test/api/single-flight/single-flight.long.test.ts'] };
const partitions = { tests: ['test/api/partitions/partitions.long.test.ts'] };
const badWorkers = { tests: ['test/api/partitions/bad-workers.long.test.ts'] };

/** Bugs of single flight and partitions. */
export const sharedWorkMutants: readonly Mutant[] = [
  {
    id: 'flight-published-without-the-lock',
    guard: 'a runner that has lost its lock cannot publish',
    in: 'Results',
    find: "if (hold === undefined) return answers.fenced(0);\n    if (hold.mode !== 'X')",
    plant: "if (hold !== undefined && hold.mode !== 'X')",
    killer: table,
  },
  {
    id: 'flight-result-ended-by-an-old-deadline',
    guard: 'the end of one result does not end a later one',
    in: 'Results',
    find: 'if (result?.token !== token) return;',
    plant: 'if (result === undefined) return;',
    killer: table,
  },
  {
    id: 'flight-result-removed-before-its-waiters',
    guard: 'a result stays for the waiters of its lock',
    in: 'Results',
    find: "if (locks.get(name)?.kind !== 'exclusive') this",
    plant: 'this',
    killer: table,
  },
  {
    id: 'flight-quota-ignored',
    guard: 'results beyond their quota are not kept',
    in: 'Results',
    find: 'hasRoom ? keepMs : 0',
    plant: 'keepMs',
    killer: table,
  },
  {
    id: 'flight-result-for-a-later-caller',
    guard: 'a caller gets no result whose time had ended before its call',
    in: 'Flight',
    find: 'result.token > (caller.seen ?? 0)',
    plant: 'result.token >= (caller.seen ?? 0)',
    killer: flight,
  },
  {
    id: 'flight-result-for-a-late-local-caller',
    guard: 'a caller that joins after the publication needs a read',
    in: 'Flight',
    find: 'this.#resolve(sharers, value)',
    plant: 'this.#resolve(this.#waiting, value)',
    killer: flight,
  },
  {
    id: 'flight-no-read-under-the-lock',
    guard: 'a waiter looks for a result when it has the lock',
    in: 'Flight',
    find: 'try {\n      await unlessAborted(signal, this.#readUnderLock());',
    plant: 'try {',
    killer: flight,
  },
  {
    id: 'partition-released-before-own-ends',
    guard: 'a planned move waits for own',
    in: 'Ownership',
    find: "if (this.#state === 'waiting') return this.#end();",
    plant: 'this.#end();',
    killer: partitions,
  },
  {
    id: 'partition-own-overlaps',
    guard: 'own never overlaps with itself in one process',
    in: 'Ownership',
    find: '(working.get(name) ?? Promise.resolve())',
    plant: 'Promise.resolve()',
    killer: partitions,
  },
  {
    id: 'partition-given-up-unasked',
    guard: 'an owner lets go only when its successor asks',
    in: 'Share',
    find: 'slot.whenContended(assignment.isWanted(index) ? () => this.#drop(slot) : undefined);',
    plant: 'this.#drop(slot);',
    killer: badWorkers,
  },
  {
    id: 'partition-own-begins-in-doubt',
    guard: 'own begins only while its partition is certainly held',
    in: 'Ownership',
    find: 'while (!hold.isHeld && ',
    plant: 'while (hold.isBounded && ',
    killer: partitions,
  },
  {
    id: 'partition-membership-ends-early',
    guard: 'a worker that leaves keeps out another count until its work has ended',
    in: 'Worker',
    find: 'if (this.#share.isIdle) this.#ended(failure);\n    else this.#proclaim(leaving);',
    plant: 'this.#ended(failure);',
    killer: partitions,
  },
];
