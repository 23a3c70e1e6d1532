import { expect, it } from 'vitest';
import { type Command, commandTuple } from '../../../src/commands/index.ts';
import { batchNamesMax, type ForwardedMessage, parseForwarded } from '../../../src/node/forwarding/messages.ts';
import type { Value } from '../../../src/transport/index.ts';

const open: Command = { kind: 'open', nonce: 'a'.repeat(32), ttlMs: 10_000, home: undefined, label: 'worker' };
const hold = { session: 1, mark: 0, name: 'k', token: 3 };
const publish: Command = { kind: 'publish', ...hold, sequence: 1, value: '1', keepMs: 0 };
const release = { kind: 'release', ...hold, sequence: 2 } as const;

it.each<[Value]>([['text'], [[[1, commandTuple(release)]]], [[[0, commandTuple(open)]]], [[7]]])(
  'refuses commands that carry %j',
  (rows) => expect(parseForwarded(['commands', 1, [commandTuple(publish)], rows]).kind).toBe('malformed'),
);

it.each<[readonly Value[], ForwardedMessage]>([
  [
    ['commands', 1, [commandTuple(open), commandTuple(publish)], [[1, commandTuple(release)]]],
    { kind: 'commands', id: 1, commands: [open, publish], carried: new Map([[publish, release]]) },
  ],
  [['beats', [[2, 3]]], { kind: 'beats', beats: [{ session: 2, counter: 3, revokedUntil: 0 }] }],
  [['beat-acks', [[2, 3, 4, 'extra']]], { kind: 'beat-acks', beats: [{ session: 2, counter: 3, revokedUntil: 4 }] }],
  [['receipt', 1, 2], { kind: 'receipt', id: 1, receipt: 'slow-down' }],
  [['receipt', 1, 2, 'no-space'], { kind: 'receipt', id: 1, receipt: 'no-space' }],
  [['replace', 1, 'b'], { kind: 'admin', id: 1, request: { kind: 'replace', nodeId: 'b' } }],
  [['admin', 1, ['level']], { kind: 'admin', id: 1, request: { kind: 'level' } }],
  [['replaced', 1, true, '', null], { kind: 'admin-answer', id: 1, outcome: { ok: true } }],
  [
    ['replaced', 1, false, 'no', 'NEWER_CODE'],
    { kind: 'admin-answer', id: 1, outcome: { ok: false, failure: { code: 'INVALID_ARGUMENT', text: 'no' } } },
  ],
  [['address', 'b', 2, 'b:7400'], { kind: 'address', process: { member: 'b', run: 2, address: 'b:7400' } }],
  [['overdue', 5], { kind: 'overdue', index: 5 }],
  [['disconnects', [[2, 1]]], { kind: 'disconnects', disconnects: [[2, 1]] }],
])('decodes %j, also with an extra field', (body, message) => {
  expect(parseForwarded(body)).toEqual(message);
  expect(parseForwarded([...body, 'extra'])).toEqual(message);
});

it.each<[string, Value]>([
  ['it is not a tuple', 'commands'],
  ['its kind is newer', ['newer']],
  ['its commands are not a batch', ['commands', 1, Array(batchNamesMax + 1).fill(commandTuple(open))]],
  ['it raises the level', ['commands', 1, [commandTuple(open), commandTuple({ kind: 'raise-level', level: 2 })]]],
  ['its heartbeats are not a list', ['beats']],
  ['a heartbeat in it is not a pair', ['beats', [[2, 3], 4]]],
  ['a heartbeat in it has no session or counter', ['beats', [[2, 0]]]],
  ['a heartbeat in it has an invalid index', ['beat-acks', [[2, 3, null]]]],
  ['it is not a receipt', ['receipt', 1, 3]],
  ['its request is unknown', ['admin', 1, ['newer']]],
  ['it is not an answer', ['replaced', 1, true]],
  ['it is not an address', ['address', 'b', 1.5, 'b:7400']],
  ['its index is invalid', ['overdue', 2 ** 53]],
  ['its sessions or members are invalid', ['disconnects', [[-1, 1]]]],
])('calls a message malformed if %s', (reason, body) => {
  expect(parseForwarded(body)).toEqual({ kind: 'malformed', reason });
});
