import type { Mutant } from '../mutant.ts';

const table = { tests: ['test/table'] };
const everywhere = { ...table, seeds: 100 };
const api = { tests: ['test/api/conformance/conformance.real.test.ts'] };

/** Bugs of hold options and queue limits. */
const asked: readonly Mutant[] = [
  {
    id: 'options-not-compared',
    guard: 'the same sequence with other options is another request',
    in: 'isSameBody',
    find: 'return field.areSameCells(bodyCells(one), bodyCells(other));',
    plant: 'return field.areSameCells(bodyCells(one).slice(0, 4), bodyCells(other).slice(0, 4));',
    killer: table,
  },
  {
    id: 'options-not-restored',
    guard: 'a restored hold keeps its options',
    in: 'detailsField',
    find: "options: options === undefined ? undefined : optionsField(options, 'its options'),",
    plant: 'options: undefined,',
    killer: table,
  },
  {
    id: 'option-of-a-later-version-ignored',
    guard: 'a node that does not know an option must not act as if it had not been given',
    in: 'optionsField',
    find: 'if (at < cells.length) {',
    plant: 'if (at < 0) {',
    killer: table,
  },
  {
    id: 'metadata-without-bound',
    guard: 'one hold cannot fill the table',
    in: 'validateMetadata',
    find: 'return validateText(metadata, metadataBytesMax, true);',
    plant: 'return validateText(metadata, metadataBytesMax * 2, true);',
    killer: table,
  },
  {
    id: 'queue-one-too-long',
    guard: 'a request is refused if the queue has reached its limit of waiters',
    in: 'Locks',
    find: 'queue.length ?? 0) >= max);',
    plant: 'queue.length ?? 0) > max);',
    killer: everywhere,
  },
  {
    id: 'queue-of-the-first-lock-alone',
    guard: 'the queues of all locks of a request count',
    in: 'Locks',
    find: 'const full = parts.find(',
    plant: 'const full = parts.slice(0, 1).find(',
    killer: table,
  },
  {
    id: 'queue-refuses-what-is-free',
    guard: 'only a request that would have to wait is refused',
    in: 'Requests',
    find: 'const full = isFree ? undefined : this.#locks.fullFor(command);',
    plant: 'const full = this.#locks.fullFor(command);',
    killer: table,
  },
  {
    id: 'place-counted-from-zero',
    guard: 'the first waiter has position 1',
    in: 'placeOf',
    find: '  let place = 1;\n',
    plant: '  let place = 0;\n',
    killer: table,
  },
  {
    id: 'place-told-though-granted',
    guard: 'a request that no longer waits has no position',
    in: 'TableReader',
    find: '    if (record === undefined) return null;\n',
    plant: '    if (record === undefined) return 1;\n',
    killer: table,
  },
  {
    id: 'metadata-not-carried',
    guard: 'the options reach the cluster',
    in: 'acquire',
    find: 'owner === undefined && options === undefined',
    plant: 'owner === undefined',
    killer: api,
  },
];

const ofTable = {
  tests: ['test/table/hold-options.test.ts', 'test/table/rows.test.ts', 'test/table/model/model.long.test.ts'],
};
const ofHolder = { tests: ['test/api/locks/max-hold.test.ts'] };

/** Bugs of the maximum hold time. */
const bounded: readonly Mutant[] = [
  {
    id: 'bound-not-kept-back',
    guard: 'the holder stops a margin before others can be granted the lock',
    in: 'Grant',
    find: ' - maxHoldMargin(limitMs, ttlMs);',
    plant: ';',
    killer: ofHolder,
  },
  {
    id: 'bound-trusts-timers',
    guard: 'after the event loop was blocked the clock counts, not the timer',
    in: 'HoldView',
    find: '    this.grant.checkDeadline();\n',
    plant: '',
    killer: ofHolder,
  },
  {
    id: 'bound-outlives-a-jump',
    guard: 'after a clock jump the elapsed hold time is unknown',
    in: 'Session',
    find: "grant.end(jumped, 'holder');",
    plant: 'grant.checkDeadline();',
    killer: ofHolder,
  },
  {
    id: 'bound-of-a-second-entry-is-none',
    guard: 'all reentries of a hold end with it',
    in: 'Grant',
    find: 'const lost = [...this.#held];',
    plant: 'const lost = [...this.#held].slice(0, 1);',
    killer: ofHolder,
  },
  {
    id: 'max-hold-ends-with-the-last-entry',
    guard: 'a reentry whose grant arrives after the others are gone has their deadline',
    in: 'Grant',
    find: 'this.#bounded === 0 && !Number.isFinite(this.#holdMsMax)',
    plant: 'this.#bounded === 0',
    killer: { tests: ['test/node/scenarios/reentrant-max-hold.long.test.ts'] },
  },
  {
    id: 'bound-outlives-release',
    guard: 'a released hold has no timer any more, and is not released again',
    in: 'Grant',
    find: '    this.remove(view);\n    if (this.conversions',
    plant: '    if (this.conversions',
    killer: ofHolder,
  },
  {
    id: 'bound-not-begun',
    guard: 'the leader learns of the hold, or it would never end if its holder hangs',
    in: 'Grant',
    find: '      if (Number.isFinite(this.#holdMsMax)) this.#reportStart();\n',
    plant: '',
    killer: ofHolder,
  },
  {
    id: 'bound-ends-before-it-has-begun',
    guard: 'a hold whose holder has not started its timer is not overdue',
    in: 'Requests',
    find: 'if (hold?.details?.timeLimit === undefined) return;',
    plant: 'if (hold === undefined) return;',
    killer: ofTable,
  },
  {
    id: 'bound-ends-another-hold',
    guard: 'overdue names one hold by its token',
    in: 'Requests',
    find: 'findHold(this.#state, { name, token })',
    plant: 'findHold(this.#state, { name, token }) ?? this.#state.locks.get(name)?.holders.head',
    killer: ofTable,
  },
  {
    id: 'bound-not-restored',
    guard: 'a restored table knows which holds had begun',
    in: 'TableRestorer',
    find: ' startMaxHold(this.#state, record, timeLimits.loggedFromField(last))',
    plant: '',
    killer: ofTable,
  },
  {
    id: 'bound-not-written-again',
    guard: 'the start of a hold is stored, even if its row was written before',
    in: 'Locks',
    find: '    startMaxHold(this.#state, hold);\n    this.#state.changes.holds.put(hold);\n',
    plant: '    startMaxHold(this.#state, hold);\n',
    killer: ofTable,
  },
  {
    id: 'bound-said-by-a-client',
    guard: 'only the leader declares a hold overdue',
    in: 'readRequest',
    find: 'return isSessionRequest(command) ?',
    plant: "return isSessionRequest(command) || command.kind === 'overdue' ?",
    killer: { tests: ['test/server/family-protocol.test.ts'] },
  },
];

export const holdOptionMutants: readonly Mutant[] = [...asked, ...bounded];
