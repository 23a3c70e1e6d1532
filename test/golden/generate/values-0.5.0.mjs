// The values of the messages that came with release 0.5.0, after those of 0.4.0.
import { further as former } from './values-0.4.0.mjs';

const turn = { session: 4, sequence: 9, mark: 7 };
const lease = { ...turn, name: 'x', id: 'order/\u{1f512}' };
const requests = [
  { kind: 'extend', ...turn, name: 'x', token: 2 ** 47, ms: 60_000 },
  { kind: 'take-lease', ...lease, ttlMs: 86_400_000 },
  { kind: 'extend-lease', ...lease, ttlMs: 70_000 },
  { kind: 'extend-lease', ...lease, ttlMs: 0 },
  { kind: 'release-lease', ...lease, token: 5, extensions: 0 },
  { kind: 'release-lease', ...lease, token: 2 ** 47, extensions: 300 },
];

const commandsOfNodes = [
  { kind: 'time-passed', fromMs: 0, ms: 1_000 },
  { kind: 'time-passed', fromMs: 2 ** 40, ms: 180_000 },
  ...['disconnected', 'absent', 'returned'].map((kind) => ({ kind, sessions: [4, 70_000] })),
  { kind: 'hosted', session: 4, host: { node: 'a', incarnation: '1'.repeat(32), run: 2 } },
  { kind: 'hosted', session: 4, host: undefined },
  { kind: 'overdue', name: 'x', token: 5, extensions: 2 },
];

const options = { holdMsMax: 60_000, secret: '3'.repeat(32), sticky: true };
const facts = [
  { kind: 'lease', name: 'x', token: 5, id: 'order/1', limitMs: 70_000 },
  { kind: 'hold', name: 'y', token: 6, mode: 'X', permits: 1, limit: 0, owner: null, options, hasBegun: true, limitMs: 90_000 },
];

const adminRequests = [
  { kind: 'can-stop', nodeId: 'c' },
  { kind: 'can-lead', mayAvoid: true, without: 'c' },
  { kind: 'restore', restore: '6'.repeat(32), part: 1, parts: 2, facts },
];

const events = { kind: 'events', prefix: 'jobs/', after: { index: 9, place: 2 } };
const answers = [
  { kind: 'extended' },
  { kind: 'unbounded' },
  { kind: 'leased', token: 5, extensions: 0 },
  { kind: 'leased', token: 2 ** 47, extensions: 300 },
  { kind: 'limit-exceeded', limit: 'leases', max: 100_000 },
];
const disconnects = [[4, 1], [70_000, 300]];

/** This release calls the `failed` that says why requests wait `blocked`. */
const renamed = (message) => (message.id === 2 ** 53 - 2 ? { kind: 'blocked', failure: message.failure } : message);

export const further = {
  ...former,
  clientMessages: [
    ...former.clientMessages,
    ...requests.map((request) => ({ kind: 'submit', request })),
    ...adminRequests.map((request, at) => ({ kind: 'admin', id: at + 1, request })),
    { kind: 'query', id: 1, query: { kind: 'result', name: 'x', consistency: 'linearizable', isUrgent: true } },
    { kind: 'query', id: 2, query: { kind: 'register', name: 'x', consistency: 'local' }, answerBytesMax: 4_096 },
    { kind: 'query', id: 3, query: { ...events, waitMs: 0 } },
    { kind: 'query', id: 4, query: { ...events, waitMs: 500 }, answerBytesMax: 70_000 },
  ],
  serverMessages: [
    ...former.serverMessages.map(renamed),
    ...answers.map((answer) => ({ kind: 'answer', session: 4, sequence: 9, answer })),
  ],
  forwarded: [...former.forwarded, ...requests, ...commandsOfNodes],
  // Between nodes, a raise of the tokens above 1 asks whether a member serves all sessions.
  adminRequests: [...former.adminRequests, ...adminRequests, { kind: 'tokens', above: 1 }],
  overdueIndex: 70_000,
  presence: [
    { kind: 'disconnects', disconnects },
    { kind: 'disconnect-acks', disconnects },
    { kind: 'roll-call', id: 7, sessions: [4, 70_000] },
    { kind: 'roll-call-reply', id: 7, attached: [4], linked: ['a/1', 'c/3'] },
    { kind: 'roll-call-reply', id: 300, attached: [], linked: [] },
  ],
};
