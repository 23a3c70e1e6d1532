import type { Mutant } from '../mutant.ts';

const table = { tests: ['test/table/proclaim.test.ts'] };

/** Bugs of proclaimed values. */
const proclaiming: readonly Mutant[] = [
  {
    id: 'proclaim-elsewhere',
    guard: 'a value is given to the hold of that name alone',
    in: 'Requests',
    find: '    if (hold?.lock.name !== name) return answers.notHeld;\n    this.#locks.label(hold, metadata);',
    plant: '    if (hold === undefined) return answers.notHeld;\n    this.#locks.label(hold, metadata);',
    killer: table,
  },
  {
    id: 'proclaim-unwritten',
    guard: 'a value is part of the next checkpoint',
    in: 'Locks',
    find: 'hold.details.options, metadata };\n    this.#state.changes.holds.put(hold);\n',
    plant: 'hold.details.options, metadata };\n',
    killer: table,
  },
  {
    id: 'proclaim-for-all-parts',
    guard: 'a value belongs to one hold, even if its request was granted several',
    in: 'Locks',
    find: 'hold.details.options = { ...hold.details.options, metadata };',
    plant: 'hold.details.options = Object.assign(hold.details.options ?? {}, { metadata });',
    killer: table,
  },
  {
    id: 'proclaim-repeated',
    guard: 'the same sequence with another value is another request',
    in: 'isSameBody',
    find: 'return field.areSameCells(bodyCells(one), bodyCells(other));',
    plant: 'return field.areSameCells(bodyCells(one).slice(0, 3), bodyCells(other).slice(0, 3));',
    killer: table,
  },
  {
    id: 'proclaim-unbounded',
    guard: 'a value that is too long or not a string is refused before it enters the log',
    in: 'plainFormats',
    find: 'metadata: field.metadata',
    plant: 'metadata: String',
    killer: table,
  },
  {
    id: 'proclaims-at-once',
    guard: 'only one value is in flight, or a later one could be applied first',
    in: 'Proclamations',
    find: 'this.#underWay !== undefined || this.#unsent.size === 0',
    plant: 'this.#unsent.size === 0',
    killer: { tests: ['test/session/proclamations.test.ts'] },
  },
  {
    id: 'proclaim-surely-not',
    guard: 'what was sent without an answer may be applied',
    in: 'Proclamations',
    find: "{ outcome: 'unknown' }",
    plant: "{ outcome: 'not-applied' }",
    killer: { tests: ['test/session/proclamations.test.ts'] },
  },
];

const candidacy = { tests: ['test/api/election/campaign-loop.test.ts'] };

/** Bugs of campaigns. */
const campaigning: readonly Mutant[] = [
  {
    id: 'resigns-before-the-end',
    guard: 'nobody else is elected while anything of a term still runs',
    in: 'CampaignLoop',
    find: '    this.#candidate.leads(hold, (failure) => {',
    plant: '    this.#clock.after(20, () => hold.release(() => {}));\n    this.#candidate.leads(hold, (failure) => {',
    killer: { ...candidacy, seeds: 150 },
  },
  {
    id: 'campaign-not-given-up',
    guard: 'a campaign is given up when it is stopped',
    in: 'CampaignLoop',
    find: "    if (this.#state === 'campaigning') this.#campaign?.giveUp({ kind: 'abort', reason: undefined });\n",
    plant: '',
    killer: candidacy,
  },
  {
    id: 'begins-what-is-lost',
    guard: 'the work does not start if the leadership is already lost',
    in: 'LeaderWork',
    find: 'return isOver ?',
    plant: 'return false ?',
    killer: { tests: ['test/api/election/leader-work.test.ts'] },
  },
  {
    id: 'leads-on-when-lost',
    guard: 'the work is told to stop when the leadership is lost',
    in: 'LeaderWork',
    find: "    else signal.addEventListener('abort', stop, { once: true });\n",
    plant: '',
    killer: { tests: ['test/api/election/leader-work.test.ts'] },
  },
];

const watch = { tests: ['test/api/election/leader-watch.test.ts'] };

/** Bugs of observers. */
const observing: readonly Mutant[] = [
  {
    id: 'observer-asks-anybody',
    guard: 'what an observer is shown is confirmed by a quorum',
    in: 'LeaderWatch',
    find: "consistency: 'linearizable' } as const;",
    plant: "consistency: 'local' } as const;",
    killer: { ...watch, seeds: 150 },
  },
  {
    id: 'observer-goes-back',
    guard: 'an observer ignores an answer that is older than its last state',
    in: 'LeaderWatch',
    find: "if (this.#continuationAt(position) === 'earlier') return this.#later(() => this.#readState());",
    plant: '',
    killer: watch,
  },
  {
    id: 'observer-misses-the-lost',
    guard: 'an observer queries again when events were lost',
    in: 'LeaderWatch',
    find: "if ('firstIndex' in answer || answer.events.some((event) => this.#concerns(event))) return this.#readState();",
    plant:
      "if ('firstIndex' in answer) return this.#listen();\n" +
      '      if (answer.events.some((event) => this.#concerns(event))) return this.#readState();',
    killer: watch,
  },
];

/** Bugs of elections. */
export const electionMutants: readonly Mutant[] = [...proclaiming, ...campaigning, ...observing];
