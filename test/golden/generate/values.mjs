// The values of the samples. Numbers stand on both sides of the borders of their encodings.
const incarnation = (digit) => String(digit).repeat(32);
const big = 2 ** 40 + 1;
const hour = 3_600_000;

export const greetings = {
  peer: [
    { clusterId: undefined, nodeId: 'a', incarnation: incarnation(1), run: 1, boot: 'b0', configIndex: 0, membersHash: 'h4', address: '127.0.0.1:7411', genesis: [] },
    {
      clusterId: incarnation('c'), nodeId: 'b', incarnation: incarnation(2), run: 300, boot: 'b1', configIndex: 70_000,
      membersHash: '', address: '[::1]:7412', genesis: [['a', incarnation(1), '127.0.0.1:7411'], ['b', incarnation(2), '[::1]:7412']],
    },
  ],
  client: [
    { clusterId: undefined, label: 'client', requireLeader: true },
    { clusterId: incarnation('c'), label: 'K\u00f6ln', requireLeader: false },
  ],
  server: [
    { clusterId: undefined, nodeId: 'a' },
    { clusterId: incarnation('c'), nodeId: 'a' },
  ],
};

export const refusals = [
  'PROTOCOL', 'WRONG_CLUSTER', 'WRONG_NODE', 'UNKNOWN_MEMBER', 'OTHER_INCARNATION', 'OLD_RUN', 'MEMBERS_DIFFER',
  'QUARANTINED', 'NOT_READY', 'UNAUTHENTICATED', 'OVERLOADED', 'SHUTTING_DOWN',
].map((code) => ({ code, text: `because of ${code}` }));

const envelope = { from: 'a@1', to: 'b@2', term: 3 };
const entry = (index, kind, payload) => ({ index, term: 3, kind, payload: Uint8Array.from(payload), chain: 4_000_000_000 + index });

export const raftMessages = [
  { kind: 'pre-vote', ...envelope, lastIndex: 127, lastTerm: 2, configIndex: 128 },
  { kind: 'pre-vote-reply', ...envelope, granted: true },
  { kind: 'vote', ...envelope, lastIndex: big, lastTerm: 2, configIndex: 0, transfer: true },
  { kind: 'vote-reply', ...envelope, granted: false },
  { kind: 'append', ...envelope, request: 1, prevIndex: 0, prevTerm: 0, entries: [], commit: 0 },
  {
    kind: 'append', ...envelope, request: 2, prevIndex: 7, prevTerm: 3, commit: 7,
    entries: [entry(8, 'noop', []), entry(9, 'configuration', [1, 0, 0, 0]), entry(10, 'commands', [147, 1, 2, 144])],
  },
  { kind: 'append-reply', ...envelope, accepted: true, request: 1, match: 65_536 },
  { kind: 'append-reply', ...envelope, accepted: false, request: 1, prevIndex: 9, hintIndex: 7, hintTerm: 2, lastIndex: 8 },
  { kind: 'heartbeat', ...envelope, commit: 300, round: 0 },
  { kind: 'heartbeat-reply', ...envelope, round: 70_000 },
  { kind: 'timeout-now', ...envelope },
  { kind: 'read-request', ...envelope, read: 5 },
  { kind: 'read-reply', ...envelope, read: 5, index: 9 },
  { kind: 'read-reply', ...envelope, read: 6, index: undefined },
];

const member = (digit) => ({ id: `n${digit}@${incarnation(digit)}`, address: `127.0.0.1:741${digit}` });

/** Of entries of the log and of snapshots: plain, with a node that is to replace another, and while it does. */
export const configurations = [
  { voters: [member(1), member(2), member(3)], outgoing: [], learners: [] },
  { voters: [member(1), member(2)], outgoing: [], learners: [{ ...member(4), replaces: member(2).id }, { ...member(5), replaces: undefined }] },
  { voters: [member(1), member(4)], outgoing: [member(1), member(2)], learners: [] },
];

const turn = { session: 4, sequence: 9, mark: 7 };
const by = { actor: 'ann', reason: '' };
const part = (name, mode = 'X', permits = 1, limit = 0) => ({ name, mode, permits, limit });
const all = { kind: 'acquire-all', ...turn, waits: true, owner: undefined, reenters: false };
const options = { metadata: 'm', queueLengthMax: 0, holdMsMax: hour, delayMs: 5, secret: incarnation(3), sticky: true };
const acquire = { kind: 'acquire', ...turn, name: 'jobs/\u{1f512}', mode: 'X', waits: false };

/** Of sessions: what clients submit and nodes forward. */
const requests = [
  acquire,
  { ...all, parts: [part('x'), part('y', 'R'), part('z', 'S', 2, 5)] },
  { ...all, parts: [part('x')], owner: 'order/1', reenters: true },
  { ...all, parts: [part('x', 'U')], options },
  { ...all, parts: [part('x', 'W')], owner: 'order/1', options: { metadata: '' } },
  { kind: 'upgrade', ...turn, name: 'x', token: big, waits: true },
  { kind: 'downgrade', ...turn, name: 'x', token: 5, to: 'R' },
  { kind: 'limit', ...turn, name: 'x', limit: 7 },
  { kind: 'begun', ...turn, name: 'x', token: 5 },
  { kind: 'cancel', ...turn, target: 8 },
  { kind: 'release', ...turn, name: 'x', token: 5 },
  { kind: 'proclaim', ...turn, name: 'x', token: 5, metadata: 'host-3:8080' },
  { kind: 'take-over', ...turn, name: 'x', secret: incarnation(3), token: undefined },
  { kind: 'take-over', ...turn, name: 'x', secret: incarnation(3), token: 5 },
  { kind: 'force-release', ...turn, name: 'x', token: undefined, ...by },
  { kind: 'end-session', ...turn, target: 3, ...by },
  { kind: 'request-revoke', ...turn, name: 'x', token: 5, ...by },
  { kind: 'steal', ...turn, name: 'x', mode: 'W', ...by },
  { kind: 'guarded', ...turn, guard: { name: 'g', token: 2 }, request: acquire },
  {
    kind: 'guarded', ...turn, guard: { name: 'g', token: 2 },
    request: { kind: 'write', ...turn, register: 'r', value: 'v', expected: undefined },
  },
  {
    kind: 'guarded', ...turn, guard: { name: 'g', token: 2 },
    request: { kind: 'write', ...turn, register: 'r', value: null, expected: 3 },
  },
];

/** Of nodes as well. */
export const forwarded = [
  { kind: 'started', node: 'a', incarnation: incarnation(1), run: 2, boot: incarnation(4) },
  { kind: 'open', nonce: incarnation(5), ttlMs: 10_000, home: undefined, label: 'client' },
  { kind: 'open', nonce: incarnation(5), ttlMs: 10_000, home: { node: 'a', incarnation: incarnation(1), run: 2 }, label: 'a' },
  { kind: 'close', session: 4 },
  { kind: 'expire', session: 4, version: 0 },
  { kind: 'overdue', name: 'x', token: 5 },
  { kind: 'delay-over', name: 'x', token: 5 },
  ...requests,
];

const consistency = 'linearizable';
const queries = [
  { kind: 'inspect', name: 'x', consistency: 'local' },
  { kind: 'register', name: 'x', consistency },
  { kind: 'list', prefix: '', limit: 1_000, after: undefined, consistency },
  { kind: 'list', prefix: 'jobs/', limit: 1, after: 'jobs/1', consistency },
  { kind: 'sessions', consistency },
  { kind: 'verify', name: 'x', token: 5, consistency },
  { kind: 'events', prefix: '', after: undefined },
  { kind: 'events', prefix: 'jobs/', after: { index: 9, place: 2 } },
  { kind: 'status' },
  { kind: 'position', session: 4, sequence: 9, consistency },
];

export const clientMessages = [
  { kind: 'open', id: 1, nonce: incarnation(5), ttlMs: 10_000, label: 'client' },
  { kind: 'attach', session: 4, nonce: incarnation(5) },
  ...requests.map((request) => ({ kind: 'submit', request })),
  { kind: 'forget', session: 4, sequence: 9 },
  { kind: 'beat', session: 4, counter: big },
  { kind: 'end', session: 4 },
  ...queries.map((query, at) => ({ kind: 'query', id: at + 1, query })),
  { kind: 'replace', id: 1, nodeId: 'c' },
  { kind: 'ping', id: 1 },
  { kind: 'watch-hold', session: 4, hold: { name: 'x', token: 5 } },
  { kind: 'unwatch-hold', session: 4, hold: { name: 'x', token: 5 } },
];

const taken = { name: 'x', token: 5, by: { session: 3, ...by } };
const view = { nodeId: 'a', role: 'leader', isReady: true, isDiskLow: false, leader: 'a', members: [{ id: 'a', address: '127.0.0.1:7411' }] };

export const serverMessages = [
  { kind: 'opened', id: 1, session: 4 },
  { kind: 'failed', id: 1, failure: { code: 'OVERLOADED', text: 'too much' } },
  { kind: 'attached', session: 4 },
  { kind: 'later', session: 4, sequence: 9 },
  { kind: 'beat', session: 4, counter: 7 },
  { kind: 'taken', session: 4, taken },
  { kind: 'taken', session: 4, taken: { ...taken, isHandedOver: true } },
  { kind: 'revoke', session: 4, taken },
  { kind: 'contended', session: 4, hold: { name: 'x', token: 5 } },
  { kind: 'ended', session: 4, end: 'expired' },
  { kind: 'ended', session: 4, end: 'closed', by: { session: 3, ...by } },
  { kind: 'result', id: 1, json: '{"a":1}', appliedIndex: 9 },
  { kind: 'replaced', id: 1 },
  { kind: 'pong', id: 1 },
  { kind: 'cluster', view },
  { kind: 'cluster', view: { ...view, role: 'follower', isReady: false, leader: undefined } },
];

export const answers = [
  ...['queued', 'busy', 'cancelled', 'released', 'downgraded', 'limit-changed', 'proclaimed', 'begun', 'not-held', 'stale'].map((kind) => ({ kind })),
  ...['mismatch', 'session-expired', 'session-closed'].map((kind) => ({ kind })),
  { kind: 'granted', token: 5, grantedAt: 1_700_000_000_000 },
  { kind: 'granted', token: 5, grantedAt: 0, terms: { mode: 'S', permits: 2, owner: 'order/1', options } },
  { kind: 'already-granted', token: 5 },
  { kind: 'wrong-mode', mode: 'U' },
  { kind: 'kind-mismatch', name: 'x', is: 'reader-writer' },
  { kind: 'deadlock', cycle: [{ owner: 'ann', lock: 'x' }, { owner: null, lock: 'y' }] },
  { kind: 'semaphore-limit', name: 'x', limit: 5 },
  { kind: 'fenced', highest: 0 },
  { kind: 'written', version: 1 },
  { kind: 'version-mismatch', version: 2 },
  { kind: 'queue-full', name: 'x', max: 3 },
  { kind: 'limit-exceeded', limit: 'locks', max: 2_000_000 },
  { kind: 'force-released', count: 2, tokens: [5, 6] },
  { kind: 'not-closed', why: 'own' },
  { kind: 'revoke-requested', count: 1, tokens: [5] },
].map((answer) => ({ kind: 'answer', session: 4, sequence: 9, answer }));
