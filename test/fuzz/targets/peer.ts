import { ConfigurationError, decodeConfiguration } from '../../../raft/index.ts';
import { Forwarder } from '../../../src/node/forwarding/forwarder.ts';
import { IncomingSnapshot } from '../../../src/node/snapshots/receiver.ts';
import { systemClock } from '../../../src/platform/index.ts';
import { decodeFrame, type Route } from '../../../src/transport/codec/frame-codec.ts';
import {
  decodeAnswer,
  decodeLeader,
  decodePeerHello,
  decodeQuestion,
  encodeAnswer,
  encodeLeader,
  encodeQuestion,
} from '../../../src/transport/codec/handshake.ts';
import type { PeerTransport, Value } from '../../../src/transport/index.ts';
import { defaultTransportLimits } from '../../../src/transport/limits.ts';
import { MemoryDisk, MemoryStore } from '../../../storage/index.ts';
import { idleHandlers } from '../../node/forwarding/forward-handlers.ts';
import { joined, piecesOf, type Target, unless, wireSeeds } from '../parser.ts';
import { assertSurvivesLog } from './commands.ts';

const raftRoutes: readonly Route[] = (['control', 'append'] as const).flatMap((streamClass) =>
  [false, true].map((isReply) => ({ streamClass, isReply })),
);

const ignore = (): void => undefined;
const transport: PeerTransport = { setPeers: ignore, disconnect: ignore, send: ignore, ask: ignore };

function bodiesIn(bytes: Buffer, streamClass: 'forward' | 'snapshot'): readonly Value[] | undefined {
  const frame = decodeFrame(bytes, { streamClass, isReply: false }, defaultTransportLimits);
  return frame.ok ? frame.value.flatMap((packet) => (packet.kind === 'raft' ? [] : [packet.body])) : undefined;
}

function acceptsForwarded(bytes: Buffer): boolean {
  const bodies = bodiesIn(bytes, 'forward');
  const refusals: string[] = [];
  const forwarder = new Forwarder(transport, systemClock, {
    ...idleHandlers,
    proposals: {
      take: ({ commands, carried }) => [...commands, ...(carried?.values() ?? [])].forEach(assertSurvivesLog),
    },
    malformed: (_from, reason) => refusals.push(reason),
  });
  for (const body of bodies ?? []) forwarder.receive('a@1', body);
  return bodies !== undefined && refusals.length === 0;
}

/** Each piece is a frame of one transfer. */
function acceptsSnapshot(bytes: Buffer): boolean {
  const store = new MemoryStore(new MemoryDisk(), { nodeId: 'b', incarnation: '2' });
  store.open(ignore, ignore);
  store.form({ clusterId: 'c'.repeat(32), configuration: { voters: [], outgoing: [], learners: [] } }, ignore);
  let isReceived = false;
  const received = (): void => {
    isReceived = true;
  };
  const snapshot = new IncomingSnapshot({ store, transport, term: () => 1, received, refusedOne: ignore });
  for (const body of piecesOf(bytes).flatMap((piece) => bodiesIn(piece, 'snapshot') ?? [])) {
    if (Array.isArray(body)) snapshot.receive('a@1', body);
  }
  return isReceived;
}

/** What nodes send each other. */
export const peer: Target = {
  isAsync: false,
  files: /codec\/(handshake|raft-messages|message-fields)|config-codec|command-tuple|snapshots\/receiver/,
  parsers: {
    greetings: {
      seeds: () => wireSeeds('peer-hello', 'refusal'),
      accepts: (bytes) => decodePeerHello(bytes).kind !== 'bad',
    },
    questions: {
      seeds: () =>
        wireSeeds('peer-hello')
          .map((bytes) => decodePeerHello(bytes))
          .flatMap((read) =>
            read.kind === 'hello' ? encodeQuestion({ about: 'original', to: 'a', from: read.hello }) : [],
          ),
      accepts: (bytes) => decodeQuestion(bytes).kind !== 'bad',
    },
    'answers to questions': {
      seeds: () => [encodeAnswer({ runsAt: '[::1]:7411', isLeader: true })],
      accepts: (bytes) => decodeAnswer(bytes).kind !== 'bad',
    },
    'names of leaders': {
      seeds: () => [encodeLeader({ nodeId: 'a', address: '[::1]:7411' })],
      accepts: (bytes) => decodeLeader(bytes) !== undefined,
    },
    'Raft messages': {
      seeds: () => wireSeeds('raft').map((message) => Buffer.concat([Buffer.of(0x91), message])),
      accepts: (bytes) => raftRoutes.some((route) => decodeFrame(bytes, route, defaultTransportLimits).ok),
    },
    configurations: {
      seeds: () => wireSeeds('configuration'),
      accepts: (bytes) =>
        unless(
          (error) => error instanceof ConfigurationError,
          () => decodeConfiguration(bytes),
        ),
    },
    'forwarded messages': { seeds: () => wireSeeds('forward', 'forward-reply'), accepts: acceptsForwarded },
    'snapshot transfers': {
      seeds: () => [joined(wireSeeds('snapshot'))],
      accepts: acceptsSnapshot,
    },
  },
};
