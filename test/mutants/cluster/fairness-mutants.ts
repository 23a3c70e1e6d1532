import type { Mutant } from '../mutant.ts';

const lanes = { tests: ['test/node/requests/request-lanes.test.ts'] };
const bursts = { tests: ['test/node/requests/bursts.test.ts'] };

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
    in: 'PendingRequests',
    find: '{ command: request, due: Number.POSITIVE_INFINITY, attempts: 0 }',
    plant: '{ command: request, due: 0, attempts: 0 }',
    killer: lanes,
  },
  {
    id: 'lane-overtaken-by-close',
    guard: 'releases and writes that wait in a lane are sent before the close of their session',
    in: 'PendingRequests',
    find: '      if (!isAcquire(pending.command)) this.#resend(pending);\n',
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
  {
    id: 'lane-for-all-connections',
    guard: 'each connection has a lane of its own',
    in: 'ClientStream',
    find: 'node.submit(request, this);',
    plant: 'node.submit(request);',
    killer: bursts,
  },
  {
    id: 'lane-idles-when-alone',
    guard: 'a burst in a quiet cluster has the higher bound from its start',
    in: 'RequestLanes',
    find: '#servedAt = Number.NEGATIVE_INFINITY;',
    plant: '#servedAt = Number.POSITIVE_INFINITY;',
    killer: bursts,
  },
  {
    id: 'window-never-shrinks',
    guard: 'late answers shrink the window of a burst',
    in: 'BurstWindow',
    find: 'fitting < count ? fitting : Math.max(fitting, this.size)',
    plant: 'Math.max(fitting, this.size)',
    killer: lanes,
  },
  {
    id: 'window-feeds-itself',
    guard: 'the delay that a burst causes does not become the base time',
    in: 'BurstWindow',
    find: ' && !isBesideBurst && this.size === 0',
    plant: '',
    killer: lanes,
  },
  {
    id: 'slice-wait-times-out',
    guard: 'a query does not time out while it waits for its turn',
    in: 'Queries',
    find: '      asked.timer.cancel();\n      if (this.#open.has(asked))',
    plant: '      if (this.#open.has(asked))',
    killer: bursts,
  },
];
