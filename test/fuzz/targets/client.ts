import { messagesOf, parseClientMessage, parseServerMessage, whyMalformed } from '../../../src/protocol/index.ts';
import { decodeClientHello, decodeServerHello } from '../../../src/transport/codec/handshake.ts';
import { decodeValue } from '../../../src/transport/codec/msgpack.ts';
import type { Value } from '../../../src/transport/index.ts';
import { type Parser, type Target, wireSeeds } from '../parser.ts';
import { assertSurvivesLog } from './commands.ts';

const arrayOfOne = Buffer.of(0x91);

const framesOf = (kind: string, accepts: (message: Value) => boolean): Parser => ({
  seeds: () => wireSeeds(kind).map((message) => Buffer.concat([arrayOfOne, message])),
  accepts: (bytes) => {
    const frame = decodeValue(bytes);
    return frame.ok && (messagesOf(frame.value)?.every(accepts) ?? false);
  },
});

function acceptsRequest(value: Value): boolean {
  const message = parseClientMessage(value);
  if (message.kind === 'bad') return false;
  const why = whyMalformed(message);
  if (why !== undefined) throw new Error(`an accepted message is refused when it is encoded again: ${why}`);
  if (message.kind === 'submit') assertSurvivesLog(message.request);
  return true;
}

/** What clients and nodes send each other. */
export const client: Target = {
  isAsync: false,
  files: /protocol\/(message|query|answer)-tuple|commands\/(codec|request-body|fields|hold-options)|admin-request\./,
  parsers: {
    'messages of clients': framesOf('client', acceptsRequest),
    'messages to clients': framesOf('server', (value) => parseServerMessage(value).kind !== 'bad'),
    'greetings of clients': {
      seeds: () => wireSeeds('client-hello'),
      accepts: (bytes) => decodeClientHello(bytes).kind !== 'bad',
    },
    'greetings to clients': {
      seeds: () => wireSeeds('server-hello', 'refusal'),
      accepts: (bytes) => decodeServerHello(bytes).kind !== 'bad',
    },
  },
};
