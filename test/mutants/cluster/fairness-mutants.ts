import type { Mutant } from '../mutant.ts';

const lanes = { tests: ['test/node/requests/request-lanes.test.ts'] };
const bursts = { tests: ['test/node/requests/bursts.long.test.ts'] };

/** Bugs of a node that lets requests and queries wait for their turn. */
export const fairnessMutants: readonly Mutant[] = [
  {
    id: 'lane-overtaken',
    guard: 'a new request does not overtake those that wait in its lane',
    in: 'RequestLanes',
    find: '    if (state.waiting.size === 0) {\n',
    plant: '    if (state.waiting.size === 0 || state.inProgressWeight < this.#deps.inProgressMax) {\n',
    killer: lanes,
  },
  {
    id: 'lane-counts-waiters',
    guard: 'a request that waits for a lock does not count towards the bound',
    in: 'PendingRequests',
    find: "    attachment.lane?.remove(pending);\n    if (answer.kind === 'queued') {",
    plant: "    if (answer.kind !== 'queued') attachment.lane?.remove(pending);\n    if (answer.kind === 'queued') {",
    killer: bursts,
  },
  {
    id: 'lane-waits-for-ever',
    guard: 'requests without an answer do not keep a release from being sent',
    in: 'RequestLanes',
    find: 'const isOverdue = now - addedAt >= waitMsMax;',
    plant: 'const isOverdue = now - addedAt >= waitMsMax && state.inProgressWeight === 0;',
    killer: lanes,
  },
  {
    id: 'lane-changed-with-backlog',
    guard: 'the open requests of a session are all in one lane',
    in: 'PendingRequests',
    find: 'if (attachment.lane === undefined || attachment.open.size === 0) attachment.lane =',
    plant: 'attachment.lane =',
    killer: lanes,
  },
  {
    id: 'lane-skipped-by-repetition',
    guard: 'a request that waits in its lane is not sent early to a new leader',
    in: 'pendingOf',
    find: 'due: Number.POSITIVE_INFINITY,\n  attempts: 0,',
    plant: 'due: 0,\n  attempts: 0,',
    killer: lanes,
  },
  {
    id: 'lane-overtaken-by-close',
    guard: 'releases and writes that wait in a lane are sent before the close of their session',
    in: 'PendingRequests',
    find: '      if (!isAcquire(pending.command)) this.#resendInOrder(pending);\n',
    plant: '',
    killer: lanes,
  },
  {
    id: 'lane-outlives-connection',
    guard: 'the requests of an ended connection leave its lane',
    in: 'PendingRequests',
    find: '    for (const pending of open.values()) lane?.remove(pending);\n',
    plant: '',
    killer: lanes,
  },
];
