import type { Mutant } from '../mutant.ts';

const waits = { tests: ['test/session/passed-waits.test.ts'] };
const room = { tests: ['test/session/answer-room.test.ts'] };
const table = { tests: ['test/table/confirm.test.ts'] };

/** Waits that the mark passes, and the room that a session keeps for giving things up. */
export const waitMutants: readonly Mutant[] = [
  {
    id: 'wait-grant-forgotten-by-confirm',
    guard: 'a grant that commits just before the mark passes it is kept',
    in: 'Sessions',
    find: ' || awaited?.has(request.sequence) === true',
    plant: '',
    killer: waits,
  },
  {
    id: 'wait-answer-forgotten-below-mark',
    guard: 'at level 7, the answer of a passed wait stays until it is confirmed',
    in: 'Sessions',
    find: 'sequence <= session.mark && this.#state.level < confirmLevel',
    plant: 'sequence <= session.mark',
    killer: waits,
  },
  {
    id: 'wait-confirm-deletes-above-mark',
    guard: 'no answer above the mark is deleted, or its request could be executed again',
    in: 'Sessions',
    find: 'if (sequence <= session.mark) this.#forgetKnown',
    plant: 'this.#forgetKnown',
    killer: table,
  },
  {
    id: 'wait-passed-before-confirmed',
    guard: 'other requests carry the new mark only after the confirm is answered',
    in: 'SequenceTracker',
    find: '    for (const sequence of waiting) this.#passed.add(sequence);\n',
    plant: '    for (const sequence of waiting) this.#passed.add(sequence);\n    this.#raiseMark(upTo);\n',
    killer: waits,
  },
  {
    id: 'wait-passes-unanswered-request',
    guard: 'a confirm passes only requests that are known to wait',
    in: 'SequenceTracker',
    find: '      else if (this.#open.has(upTo + 1)) break;\n',
    plant: '',
    killer: waits,
  },
  {
    id: 'wait-revocation-forgotten',
    guard: 'a revocation is remembered while a passed wait may still get its token',
    in: 'RememberedGrants',
    find: 'waits === undefined || oldestOf(waits) > last',
    plant: 'waits === undefined || oldestOf(waits) > 0',
    killer: waits,
  },
  {
    id: 'room-refused-release-forgotten',
    guard: 'a release that the table refuses for its limit is repeated',
    in: 'OpenRequests',
    find: 'else this.#refused.add(sequence);',
    plant: 'else this.#deliver(sequence, refusal);',
    killer: room,
  },
  {
    id: 'room-refusal-taken-as-final',
    guard: 'an acquire that is refused for lack of room is never granted later',
    in: 'OpenRequests',
    find: 'this.#void(sequence, refusal, noEffect);',
    plant: 'this.#deliver(sequence, refusal);',
    killer: room,
  },
  {
    id: 'room-faster-copy-ignored',
    guard: 'an acquire whose copy has found room is not reported as refused',
    in: 'OpenRequests',
    find: "if (answer.kind === 'mismatch') this.#void(sequence, refusal, sent === noEffect ? undefined : noEffect);",
    plant: "if (answer.kind === 'mismatch' && sent === noEffect) this.#deliver(sequence, refusal);",
    killer: room,
  },
  {
    id: 'room-filled-by-later-requests',
    guard: 'later requests leave room for a release that is delayed',
    in: 'OpenRequests',
    find: "body.kind !== 'confirm' && !this.room.fits(sequence)",
    plant: 'sequence < 0',
    killer: room,
  },
];
