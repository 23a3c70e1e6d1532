import { expect, it } from 'vitest';
import { parsePresence, presencePacket } from '../../../src/node/presence/messages.ts';

it.each([
  { isReply: false, body: ['disconnects', [[7, 1]]] },
  { isReply: true, body: ['disconnect-acks', [[7, 1]]] },
  { isReply: false, body: ['roll-call', 3, [7, 8]] },
  { isReply: true, body: ['roll-call-reply', 3, [8], ['a/1']] },
])('reads and writes $body', (packet) => {
  const message = parsePresence(packet.body);
  expect(message && presencePacket(message)).toEqual({ kind: 'forward', ...packet });
});

it.each([
  [['disconnects', [7]]],
  [['disconnects', [[7]]]],
  [['disconnect-acks', [[0, 1]]]],
  [['roll-call', 3, [1.5]]],
  [['roll-call', '3', []]],
  [['roll-call-reply', 3, [8]]],
  [['roll-call-reply', 3, [8], [1]]],
])('refuses %j', (body) => {
  expect(parsePresence(body)).toBeUndefined();
});
