import type { Mutant } from './mutant.ts';

const learnedBySnapshot = { tests: ['test/node/learned-by-snapshot.test.ts'] };
const lateStreams = { tests: ['test/node/late-streams.test.ts'] };
const clients = { tests: ['test/node/clients.test.ts'] };
const pool = { tests: ['test/api/session-pool.test.ts'] };

/** Bugs on the way of a session's requests and answers, from its process through a stream to the node that serves it. */
export const sessionMutants: readonly Mutant[] = [
  {
    id: 'late-end-detaches',
    guard: 'the end of a former stream, noticed late, does not detach the one that took its place',
    in: 'PendingRequests',
    find: 'if (attachment === undefined || attachment.listener !== listener) return;',
    plant: 'if (attachment === undefined) return;',
    killer: lateStreams,
  },
  {
    id: 'former-stream-kept',
    guard: 'a reattached session is answered on the newer stream',
    in: 'PendingRequests',
    find: '    known.listener = listener;\n',
    plant: '',
    killer: lateStreams,
  },
  {
    id: 'answered-takes-room',
    guard: 'a request that has its answer takes no room any more',
    in: 'PendingRequests',
    find: '      attachment.open.delete(sequence);\n      this.#openCount -= 1;\n',
    plant: '      attachment.open.delete(sequence);\n',
    killer: clients,
  },
  {
    id: 'opening-not-settled',
    guard: 'an open request that was decided inside an installed snapshot is answered from it',
    in: 'PendingRequests',
    find: '      if (opened !== undefined) this.#opened(nonce, opened.session);\n',
    plant: '',
    killer: learnedBySnapshot,
  },
  {
    id: 'end-not-settled',
    guard: 'a session that ended inside an installed snapshot is notified',
    in: 'PendingRequests',
    find: "        this.#ended(session, 'unknown');\n        continue;\n",
    plant: '        continue;\n',
    killer: learnedBySnapshot,
  },
  {
    id: 'failing-node-ends-sessions',
    guard: 'a node that stops sends its clients to another one, instead of telling them that their sessions ended',
    in: 'ClientStream',
    find: "    if (end === 'unknown') {\n      this.#batcher.flush();\n      return this.#deps.channel.close();\n    }\n",
    plant: '',
    killer: clients,
  },
  {
    id: 'unknown-without-barrier',
    guard: 'a session is reported as ended only from a table that a quorum has confirmed as current',
    in: 'ClientStream',
    find: '    this.#attaching.add(session);\n    this.#tryAttach(session, nonce, false);\n',
    plant: '    this.#attaching.add(session);\n    this.#tryAttach(session, nonce, true);\n',
    killer: { tests: ['test/node/lagging-streams.test.ts'] },
  },
  {
    id: 'deadline-without-timer',
    guard: 'a holder is notified at its deadline, not at the next heartbeat or check',
    in: 'Session',
    find: '    this.#armDeadline();\n    return hold;\n',
    plant: '    return hold;\n',
    killer: pool,
  },
  {
    id: 'parked-grant-kept',
    guard: 'a grant that could not be claimed yet is released when it is given up',
    in: 'Acquisition',
    find: '        session?.unpark(this);\n        this.#putBack();\n',
    plant: '        session?.unpark(this);\n',
    killer: pool,
  },
  {
    id: 'cancelled-grant-kept',
    guard: 'a grant that is reported by the answer to a cancel is released',
    in: 'Acquisition',
    find: '    this.#token = token;\n    this.#putBack();\n',
    plant: '    this.#token = token;\n',
    killer: { tests: ['test/api/cancel-answer.test.ts'] },
  },
];
