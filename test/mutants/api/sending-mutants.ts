import type { Mutant } from '../mutant.ts';

const queue = { tests: ['test/session/sending/send-queue.long.test.ts'] };
const reentry = { tests: ['test/session/reentry.test.ts'] };
const lead = { tests: ['test/session/sending/early-withdrawal.test.ts'] };

/** Bugs of requests that wait in their process, or are withdrawn early. */
export const sendingMutants: readonly Mutant[] = [
  {
    id: 'unsent-request-stays',
    guard: 'a request that is given up in its process is never sent',
    in: 'SendQueue',
    find: 'if (inFlight === undefined) this.remove(request);',
    plant: 'if (inFlight === undefined) this.wake();',
    killer: queue,
  },
  {
    id: 'sent-during-outage',
    guard: 'no request leaves without a route',
    in: 'SendQueue',
    find: "return false;\n    if (this.#deps.gateway.route === 'down') return false;\n    return",
    plant: 'return false;\n    return',
    killer: queue,
  },
  {
    id: 'release-overtakes-write',
    guard: 'a release does not overtake a write under its guard',
    in: 'Session',
    find: 'this.#termination !== undefined || !sends.isAnyAhead({ body, owner })',
    plant: 'sends.size >= 0',
    killer: queue,
  },
  {
    id: 'guard-has-no-order',
    guard: 'a guarded request is ordered by the hold of its guard',
    in: 'keysOfBody',
    find: ', holdKey(body.guard)]',
    plant: ']',
    killer: queue,
  },
  {
    id: 'release-overtakes-reentry',
    guard: 'a release does not overtake a reentry of its hold',
    in: 'keysOf',
    find: 'if (enters !== undefined) keys.push(holdKey(enters));',
    plant: '',
    killer: queue,
  },
  {
    id: 'reentry-takes-new-hold',
    guard: 'a reentry gives back a grant that is not its hold',
    in: 'Acquisition',
    find: 'this.#reentries[0]?.grant !== enters || ',
    plant: '',
    killer: reentry,
  },
  {
    id: 'reentry-changes-session',
    guard: 'a reentry ends with the session of its hold',
    in: 'Acquisition',
    find: 'this.session = this.enters?.session;',
    plant: '',
    killer: reentry,
  },
  {
    id: 'waiting-release-dropped',
    guard: 'a release that waits is sent before its session ends',
    in: 'Session',
    find: 'this.deps.sends.sessionEnds(this);',
    plant: '',
    killer: queue,
  },
  {
    id: 'close-drops-writes',
    guard: 'close sends the writes that wait',
    in: 'SessionPool',
    find: "if (reason === 'closed') this.#sendLast",
    plant: "if (reason === 'failed') this.#sendLast",
    killer: queue,
  },
  {
    id: 'late-grant-unchecked',
    guard: 'a grant that the answer to a cancel brings is handed over only in a live session',
    in: 'Session',
    find: "if (answer.kind === 'already-granted') this.check(uptimeEveryMsAtGrant);",
    plant: '',
    killer: lead,
  },
  {
    id: 'withdrawn-request-unparked',
    guard: 'a withdrawn request still ends with its session',
    in: 'GrantRequest',
    find: 'return session.park(this);',
    plant: 'return;',
    killer: lead,
  },
];
