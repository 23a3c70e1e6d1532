import type { Mutant } from '../mutant.ts';

const inherited = { tests: ['test/api/inherited-options.test.ts'] };
const unreachable = { tests: ['test/api/provider/unreachable.long.test.ts'] };
const position = { tests: ['test/api/queries/event-position.test.ts'] };
const parties = { tests: ['test/api/error-parties.test.ts'] };

/** Bugs of errors that hide their cause or name others, and of options that users hand in. */
export const errorMutants: readonly Mutant[] = [
  {
    id: 'inherited-options-dropped',
    guard: 'an inherited timeout counts where options are copied',
    in: 'copyOptions',
    find: 'if (name in options && !Object.hasOwn(options, name))',
    plant: 'if (Object.hasOwn(options, name))',
    killer: inherited,
  },
  {
    id: 'inherited-web-lock-mode-dropped',
    guard: 'an inherited mode of a web lock counts',
    in: 'convertOptions',
    find: '= Object(options ?? {});',
    plant: '= { ...Object(options ?? {}) };',
    killer: inherited,
  },
  {
    id: 'outage-unheard',
    guard: 'a request without a timeout that waits for an unreachable cluster is reported',
    in: 'OutageWatch',
    find: 'if (found !== undefined && this.#wasOut && waits && this.#reported === undefined) {',
    plant: 'if (found === undefined && this.#wasOut && waits && this.#reported === undefined) {',
    killer: unreachable,
  },
  {
    id: 'position-of-another-cluster-believed',
    guard: 'a position that the log never reached is reported to the reader',
    in: 'assertInLog',
    find: "if (continuation === 'earlier') {",
    plant: "if (continuation === 'earlier' && end.appliedIndex < 0) {",
    killer: position,
  },
  {
    id: 'json-names-others',
    guard: 'the JSON of an error names no other holder and no administrator',
    in: 'withoutParties',
    find: "[...Object.keys(partyFields), 'toJSON']",
    plant: "['toJSON']",
    killer: parties,
  },
  {
    id: 'message-names-administrator',
    guard: 'the message of a forced loss names no administrator',
    in: 'byForce',
    find: '  by: { actor, reason },',
    plant: '  by: { actor, reason },\n  ...{ text: what + actor },',
    killer: parties,
  },
];
