// The values of the messages that came with release 0.8.0, after those of 0.5.0.
import { further as former } from './values-0.5.0.mjs';

const turn = { session: 4, sequence: 300, mark: 7 };
const requests = [
  { kind: 'confirm', ...turn, upTo: 299, waiting: [8, 200], received: [3] },
  { kind: 'confirm', ...turn, upTo: 7, waiting: [], received: [] },
];

const id = '7'.repeat(32);
const commandsOfNodes = [
  { kind: 'begin-change', id, request: 'remove c', subjects: ['member c'], members: ['c/3'] },
  { kind: 'complete-change', id },
];

const call = { id, since: 70_000 };
const adminRequests = [
  { kind: 'add', nodeIds: ['d', 'e'], role: 'standby', call: { id, since: 0 } },
  { kind: 'remove', nodeIds: ['c'], force: true, call },
  { kind: 'resize', voters: 5, call },
  { kind: 'policy', hasAutoVoters: true, replacesDead: false, deadAfterMs: 120_000, call },
  { kind: 'transfer', term: 3, to: 'b', call },
  { kind: 'transfer', term: 3, to: 'b', cutOff: { nodeId: 'c', ms: 2_500, term: 4 } },
];

const failureOf = (kind) => ({ code: 'CONNECTION', text: 'the change was interrupted', kind });
const { view } = former.serverMessages.findLast(({ kind }) => kind === 'cluster');

export const further = {
  ...former,
  clientMessages: [
    ...former.clientMessages,
    ...requests.map((request) => ({ kind: 'submit', request })),
    ...adminRequests.map((request, at) => ({ kind: 'admin', id: at + 1, request })),
  ],
  serverMessages: [
    ...former.serverMessages,
    { kind: 'answer', session: 4, sequence: 300, answer: { kind: 'confirmed' } },
    ...['partly-done', 'outdated'].map((kind) => ({ kind: 'failed', id: 1, failure: failureOf(kind) })),
    { kind: 'cluster', view: { ...view, level: 7, lastChangeIndex: 70_000 } },
  ],
  forwarded: [...former.forwarded, ...requests, ...commandsOfNodes],
  adminRequests: [...former.adminRequests, ...adminRequests],
  /** How the leader answers a `resize` that has an identity. */
  changeFailure: failureOf('partly-done'),
};
