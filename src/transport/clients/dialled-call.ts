import type { Socket } from 'node:net';
import { type ChannelOptions, type Metadata, status } from '@grpc/grpc-js';
import { type Clock, codeOf } from '../../platform/index.ts';
import { abandon } from '../dial/abandon.ts';
import { guardDenoSession, isDeno } from '../streams/deno-http2.ts';
import { cancelSoon, clientMethod } from '../streams/grpc.ts';
import { connectTransport, type Transport, type TransportCall } from '../streams/grpc-internals.ts';
import type { FrameSink } from '../streams/outbox.ts';
import { CallWriter } from './call-writer.ts';

/** How the call of a client begins, and who hears of it. */
export interface CallTerms {
  readonly clock: Clock;
  readonly headers: Metadata;
  /** The first message. */
  readonly hello: Buffer;
  /** The headers of the node have arrived. */
  answered(headers: Metadata): void;
  message(bytes: Buffer, writer: FrameSink): void;
  /** Can be called more than once. */
  ended(text: string): void;
}

/** Ends a call and its connection. */
export type HangUp = () => void;

/** A connection that is as secure as needed, and on which nothing was sent yet. */
export interface ReadySocket {
  readonly socket: Socket;
  /** `host:port`, for proxies. */
  readonly authority: string;
  readonly options: ChannelOptions;
}

const endedText = 'the node ended the stream';

const otherProtocolText =
  'this port speaks HTTP or another protocol, as a health port or a dashboard does: use the listen address of a node';

/** Each message of gRPC begins with a flag for compression, and four bytes for its length. */
const prefixBytes = 5;

/**
 * Makes the call on gRPC's transport, without a channel. A channel resolves names, balances, retries and compresses. A
 * client needs none of that, and would pay for it with each connection and each message.
 */
export function callOnSocket({ socket, authority, options }: ReadySocket, terms: CallTerms): HangUp {
  const connecting = connectTransport(socket, options, (session) => {
    if (isDeno) guardDenoSession(session);
    session.ref();
    // A server of HTTP/2 begins with its settings, at which gRPC removes this listener.
    session.prependOnceListener('error', (error) => {
      if (codeOf(error) === 'ERR_HTTP2_ERROR') terms.ended(otherProtocolText);
    });
  });
  let isOver = false;
  let close = (): void => connecting.cancel();
  const start = (transport: Transport): void => {
    if (isOver) return transport.shutdown();
    const call = new DirectCall(transport, authority, terms);
    close = () => {
      cancelSoon(call, terms.clock);
      terms.clock.soon(() => transport.shutdown());
    };
  };
  connecting.transport.then(start).catch((error: unknown) => {
    // gRPC rejects with a text if the connection has ended.
    const text = Error.isError(error) ? `gRPC: ${error.message}` : 'the connection was closed without an answer';
    const report = (): void => terms.clock.soon(() => terms.ended(text));
    // The session may know a better reason, and tells it when the socket has closed.
    if (socket.closed) report();
    else socket.destroy().once('close', report);
  });
  return () => {
    isOver = true;
    close();
    abandon(socket, terms.clock);
  };
}

class DirectCall extends CallWriter {
  readonly #call: TransportCall;

  constructor(transport: Transport, authority: string, terms: CallTerms) {
    super();
    const listener: Parameters<Transport['createCall']>[3] = {
      onReceiveMetadata: (headers) => terms.answered(headers),
      onReceiveMessage: (framed: Buffer) => {
        if (framed[0] !== 0) return terms.ended('a message is compressed, which this client has not offered');
        terms.message(framed.subarray(prefixBytes), this);
        this.#call.startRead();
      },
      onReceiveStatus: ({ code, details }) =>
        terms.ended(code === status.OK ? endedText : `${code} ${status[code]}: ${details}`),
    };
    this.#call = transport.createCall(terms.headers, authority, clientMethod, listener, {});
    this.#call.startRead();
    this.write(terms.hello);
  }

  cancel(): void {
    this.#call.cancelWithStatus(status.CANCELLED, 'Cancelled on client');
  }

  protected send(bytes: Buffer, callback: () => void): void {
    const framed = Buffer.allocUnsafe(prefixBytes + bytes.length);
    framed[0] = 0;
    framed.writeUInt32BE(bytes.length, 1);
    framed.set(bytes, prefixBytes);
    this.#call.sendMessageWithContext({ callback }, framed);
  }

  protected finish(): void {
    this.#call.halfClose();
  }
}
