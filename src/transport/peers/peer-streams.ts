import { isIP, type Socket } from 'node:net';
import type { Server } from '@grpc/grpc-js';
import { type MemberId, memberId } from '../../../raft/index.ts';
import { encryptionNeeded } from '../../platform/index.ts';
import { isBulk } from '../bulk/frames.ts';
import { InboundBulk } from '../bulk/inbound-bulk.ts';
import { type StreamClass, streamClasses } from '../codec/frame-codec.ts';
import type { ConnectionListener } from '../listen/connection-listener.ts';
import { type Caller, nameOf } from '../streams/connection-names.ts';
import { hostOf, type IncomingCall, peerService, questionService } from '../streams/grpc.ts';
import type { Outbox } from '../streams/outbox.ts';
import type { PeerStream, PeerStreamEvents } from '../streams/peer-stream.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import { nodeRefusal } from '../tls/node-identity.ts';
import type { Hello, Refused } from '../transport.ts';
import { InboundStream } from './inbound-stream.ts';
import { answerSearches, type Origin } from './origin-search.ts';
import { answerOn } from './questions.ts';

export interface PeerStreamsDeps {
  /** The hosts where the cluster knows this node. Empty if it is not a member. */
  hostsOf(nodeId: string): readonly string[];
  /** The control stream of a peer was accepted. */
  arrived(hello: Hello): void;
  /** This node refused a peer that had connected to it. */
  refused(hello: Hello, refused: Refused): void;
}

/** All streams that peers opened to this node. Only the newest stream of each member and class is used. */
export class PeerStreams {
  readonly #listener: ConnectionListener;
  readonly #context: StreamContext;
  readonly #deps: PeerStreamsDeps;
  readonly #streams = new Set<PeerStream>();
  readonly #current = new Map<MemberId, Map<StreamClass, PeerStream>>();
  /** The bulk connections in use. They come before gRPC streams, which the peer ends itself when it has moved. */
  readonly #bulk = new Map<MemberId, PeerStream>();
  /** By node id: the origin of its newest control stream, while that is open. */
  readonly #origins = new Map<string, Origin>();
  readonly #endCallbacks = new Map<PeerStream, () => void>();
  #isClosed = false;

  constructor(listener: ConnectionListener, context: StreamContext, deps: PeerStreamsDeps) {
    this.#listener = listener;
    this.#context = context;
    this.#deps = deps;
  }

  register(server: Server): void {
    server.addService(
      peerService,
      Object.fromEntries(
        streamClasses.map((streamClass) => [streamClass, (call: IncomingCall) => this.#accept(call, streamClass)]),
      ),
    );
    server.addService(questionService, { question: (call: IncomingCall) => this.#answer(call) });
    answerSearches(server, this.#context);
    this.#listener.serveBulk((socket) => this.#acceptBulk(socket));
  }

  /** The queue for replies to `member`; undefined if it has no such stream. */
  outboxOf(member: MemberId, streamClass: StreamClass): Outbox | undefined {
    const bulk = isBulk(streamClass) ? this.#bulk.get(member) : undefined;
    return (bulk ?? this.#current.get(member)?.get(streamClass))?.outboxOf(streamClass);
  }

  /** From where the node is connected to this one. It is the same object for as long as that connection lasts. */
  originOf(nodeId: string): Origin | undefined {
    return this.#origins.get(nodeId);
  }

  /** Ends all streams that `member` has opened. */
  disconnect(member: MemberId): void {
    for (const stream of [...this.#streams]) {
      if (stream.hello !== undefined && memberOf(stream.hello) === member) stream.end();
    }
  }

  /** Ends all streams and refuses new ones. */
  close(): void {
    this.#isClosed = true;
    for (const stream of [...this.#streams]) stream.end();
  }

  #accept(call: IncomingCall, streamClass: StreamClass): void {
    const events = this.#eventsOf(call, (hello) => this.#distrust(call, hello));
    const opened = (stream: PeerStream, hello: Hello): void => {
      if (streamClass === 'control') this.#noteOrigin(call, hello);
      events.opened(stream, hello);
    };
    this.#add(new InboundStream(call, streamClass, this.#context, { ...events, opened }));
  }

  #answer(call: IncomingCall): void {
    const events = this.#eventsOf(call, (hello) => this.#distrust(call, hello));
    answerOn(call, this.#context, events);
  }

  #noteOrigin(call: IncomingCall, hello: Hello): void {
    // A listener on `::` sees IPv4 addresses in their IPv6 form.
    const host = hostOf(call).replace(/^::ffff:(?=\d+\.)/, '');
    if (isIP(host) !== 0) this.#origins.set(hello.nodeId, { host, hello });
  }

  #acceptBulk(socket: Socket): void {
    const caller = nameOf(socket);
    const distrust = (hello: Hello): Refused | undefined => this.#distrust(caller, hello) ?? this.#refusalOfBulk(hello);
    this.#add(new InboundBulk(socket, this.#context, this.#eventsOf(caller, distrust)));
  }

  #add(stream: PeerStream): void {
    this.#streams.add(stream);
    if (this.#isClosed) stream.refuse({ code: 'SHUTTING_DOWN', text: 'this node is shutting down' });
  }

  #eventsOf(caller: Caller, distrust: PeerStreamEvents['distrust']): PeerStreamEvents {
    return {
      distrust,
      recognised: () => this.#listener.recognise(caller),
      accepted: (stream) => this.#endCallbacks.set(stream, this.#listener.welcome(caller)),
      opened: (stream, hello) => this.#opened(stream, hello),
      refused: (hello, refused) => {
        this.#listener.recognise(caller);
        this.#deps.refused(hello, refused);
      },
      closed: (stream) => this.#closed(stream),
    };
  }

  /** Log entries must come from the process that sends the heartbeats. It has opened its control stream before. */
  #refusalOfBulk({ nodeId, incarnation, run, boot }: Hello): Refused | undefined {
    const control = this.#current.get(memberId(nodeId, incarnation))?.get('control')?.hello;
    if (control?.run === run && control.boot === boot) return undefined;
    return { code: 'NOT_READY', text: `this process of ${nodeId} has no control stream to this node` };
  }

  #distrust(caller: Caller, { nodeId }: Hello): Refused | undefined {
    const { tls, insecure } = this.#context.security;
    const { isEncrypted, certificate, certificateError } = this.#listener.proofOf(caller);
    if (tls === undefined || (!isEncrypted && insecure)) return undefined;
    const claim = { nodeId, hosts: this.#deps.hostsOf(nodeId) };
    const text = !isEncrypted
      ? encryptionNeeded()
      : certificate === undefined
        ? `a node needs a certificate of a trusted authority${certificateError === undefined ? '' : `: ${certificateError}`}`
        : nodeRefusal(certificate, claim, tls.nodeNames);
    return text === undefined ? undefined : { code: 'UNAUTHENTICATED', text };
  }

  #opened(stream: PeerStream, hello: Hello): void {
    const peer = memberOf(hello);
    if (stream.kind === 'bulk') {
      this.#bulk.get(peer)?.end();
      this.#bulk.set(peer, stream);
      return;
    }
    const streams = this.#current.getOrInsertComputed(peer, () => new Map());
    const former = streams.get(stream.kind);
    streams.set(stream.kind, stream);
    // A peer that opens a new stream has lost the old one, even if this node has not detected it yet.
    former?.end();
    if (stream.kind !== 'control') return;
    this.#endBulkOf(peer);
    this.#deps.arrived(hello);
  }

  /** A bulk connection is opened after its control stream, so all that exist belong to a link that the peer has given up. */
  #endBulkOf(peer: MemberId): void {
    for (const stream of [...this.#streams]) {
      if (stream.kind === 'bulk' && stream.hello !== undefined && memberOf(stream.hello) === peer) stream.end();
    }
  }

  #closed(stream: PeerStream): void {
    this.#streams.delete(stream);
    this.#endCallbacks.get(stream)?.();
    this.#endCallbacks.delete(stream);
    if (stream.hello === undefined) return;
    if (this.#origins.get(stream.hello.nodeId)?.hello === stream.hello) this.#origins.delete(stream.hello.nodeId);
    const peer = memberOf(stream.hello);
    if (this.#bulk.get(peer) === stream) this.#bulk.delete(peer);
    const streams = this.#current.get(peer);
    if (stream.kind !== 'bulk' && streams?.get(stream.kind) === stream) streams.delete(stream.kind);
    if (streams?.size === 0) this.#current.delete(peer);
  }
}

const memberOf = ({ nodeId, incarnation }: Hello): MemberId => memberId(nodeId, incarnation);
