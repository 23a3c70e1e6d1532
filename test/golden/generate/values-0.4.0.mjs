// The values of the messages that came with release 0.4.0, after those of 0.3.0.
import { bulkFrames as formerFrames } from './values-0.2.0.mjs';
import { further as former } from './values-0.3.0.mjs';

const delays = ['healthy', 'steady', ...['disk', 'loop', 'links'].map((cause) => ({ cause, ms: 300 }))];

const adminRequests = [
  { kind: 'transfer', term: 3, to: 'b', cutOff: { nodeId: 'c', ms: 2_500 } },
  ...delays.map((delayMax) => ({ kind: 'can-lead', mayAvoid: false, delayMax })),
];

const losses = { kind: 'losses', prefix: 'x', limit: 200, consistency: 'local' };
const members = [{ id: 'a', address: '127.0.0.1:7411' }];
const lastView = { nodeId: 'a', role: 'stopped', isReady: true, isDiskLow: false, leader: 'b', members };

export const further = {
  ...former,
  clientMessages: [
    ...former.clientMessages,
    { kind: 'query', id: 1, query: { ...losses, isExact: true, withinMs: undefined } },
    { kind: 'query', id: 2, query: { ...losses, isExact: false, withinMs: 3_600_000 } },
  ],
  serverMessages: [
    ...former.serverMessages,
    { kind: 'cluster', view: { ...lastView, level: 5, isSealed: false, spreadMs: 4_000 } },
    // This id says why requests wait.
    { kind: 'failed', id: 2 ** 53 - 2, failure: { code: 'LIMIT_EXCEEDED', text: 'the disk of the leader is full' } },
  ],
  adminRequests: [...former.adminRequests, ...adminRequests],
  receipts: ['no-space'],
};

export function bulkFrames(code) {
  const packet = { kind: 'forward', isReply: false, body: ['commands', 1, former.forwarded.map(code.commandTuple)] };
  const bodies = [
    ['ping', code.capabilities],
    ['alive', code.capabilities],
    ['forward', code.encodeFrames([packet], 1024 * 1024).frames[0].bytes],
  ];
  return [
    ...formerFrames(code),
    ...bodies.map(([kind, body]) => ({ kind: 'bulk', value: { kind, body }, bytes: code.frameOf(kind, body) })),
  ];
}
