import type { ServerInterceptingCallInterface } from '@grpc/grpc-js';
import type { ReservePart, Timer } from '../../platform/index.ts';
import { encryptionNeeded } from '../../platform/index.ts';
import { decodeClientHello, encodeRefusal, encodeServerHello } from '../codec/handshake.ts';
import { headersOfServer, levelsIn, tokenIn } from '../codec/headers.ts';
import type { ConnectionListener } from '../listen/connection-listener.ts';
import { hostOf } from '../streams/grpc.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import { clientName } from '../tls/certificate-names.ts';
import type { ClientAcceptor, ClientHello, ClientProof, Refused } from '../transport.ts';
import { AcceptedCall, type AcceptedCallHandlers } from './accepted-call.ts';
import { SessionStream } from './session-stream.ts';

/** How often a node with clients checks that file descriptors are left, in milliseconds. */
const reserveCheckMs = 500;

const ignoring: AcceptedCallHandlers = { message: () => undefined, ended: () => undefined };

const raiseLimit = 'raise its limit of open files (ulimit -n)';

/**
 * The streams that remote clients opened to this node. Clients can use another node, while the log and peers have no
 * alternative. So when file descriptors get short, clients are refused first, and then disconnected.
 */
export class ClientStreams {
  readonly #listener: ConnectionListener;
  readonly #context: Omit<StreamContext, 'handlers'>;
  readonly #acceptor: ClientAcceptor;
  /** The oldest first. */
  readonly #open = new Map<SessionStream, AcceptedCall>();
  #reserveCheck: Timer | undefined;
  #isClosed = false;

  constructor(listener: ConnectionListener, context: Omit<StreamContext, 'handlers'>, acceptor: ClientAcceptor) {
    this.#listener = listener;
    this.#context = context;
    this.#acceptor = acceptor;
    listener.serveClients((call) => this.#awaitHello(call));
  }

  /** Ends all streams and refuses new ones. */
  close(): void {
    this.#isClosed = true;
    this.#reserveCheck?.cancel();
    for (const stream of [...this.#open.keys()]) stream.close();
  }

  /** Waits for the client's introduction. The node is not involved before it arrives. */
  #awaitHello(unstarted: ServerInterceptingCallInterface): void {
    const { clock, timing } = this.#context;
    const limitMs = timing.inboundHelloMs;
    const limit = clock.after(limitMs, () => this.#fail(call, `no introduction within ${limitMs} ms`));
    const call: AcceptedCall = new AcceptedCall(unstarted, {
      message: (bytes) => {
        limit.cancel();
        this.#greet(call, bytes);
      },
      ended: () => limit.cancel(),
    });
  }

  #greet(call: AcceptedCall, bytes: Buffer): void {
    const greeting = decodeClientHello(bytes);
    if (greeting.kind === 'hello') {
      const proof = this.#proofOf(call);
      if ('code' in proof) return this.#refuse(call, proof);
      const { clusterId, label, requireLeader } = greeting.hello;
      return this.#judge(call, { clusterId, label, requireLeader, levels: levelsIn(call.headers), proof });
    }
    if (greeting.kind === 'refused' && greeting.byUs) return this.#refuse(call, greeting.refused);
    this.#fail(call, greeting.kind === 'bad' ? greeting.bad : 'a refusal where an introduction was expected');
  }

  /** Returns a refusal if the connection must be encrypted and is not. */
  #proofOf(call: AcceptedCall): ClientProof | Refused {
    const { tls, insecure } = this.#context.security;
    const { isEncrypted, certificate, certificateError } = this.#listener.proofOf(call.connection);
    if (tls !== undefined && !isEncrypted && !insecure) {
      return { code: 'UNAUTHENTICATED', text: encryptionNeeded() };
    }
    return {
      certificate: certificate === undefined ? undefined : clientName(certificate),
      token: tokenIn(call.headers),
      isNeeded: isEncrypted,
      certificateError,
    };
  }

  #judge(call: AcceptedCall, hello: ClientHello): void {
    const { limits } = this.#context;
    if (this.#isClosed) return this.#refuse(call, { code: 'SHUTTING_DOWN', text: 'this node is shutting down' });
    if (this.#open.size >= limits.clientStreamsMax) {
      return this.#refuse(call, { code: 'OVERLOADED', text: `this node serves ${limits.clientStreamsMax} clients` });
    }
    if (this.#listener.excessClients(this.#reserveFor(hello)) > 0) {
      const text = `this node has too few file descriptors for another client: use another node, or ${raiseLimit}`;
      return this.#refuse(call, { code: 'OVERLOADED', text });
    }
    this.#accept(call, hello);
  }

  /** The processes of a shared node have no other one, and an operator who asks for the status means this one. */
  #reserveFor({ requireLeader }: ClientHello): ReservePart {
    if (this.#listener.isLocal) return 'quarter';
    return requireLeader ? 'whole' : 'half';
  }

  /** The application or new peers may use up the reserve after the clients were accepted. */
  #watchReserve(): void {
    if (this.#listener.isLocal || this.#open.size === 0) return;
    this.#reserveCheck ??= this.#context.clock.after(reserveCheckMs, () => {
      this.#reserveCheck = undefined;
      if (this.#listener.excessClients('quarter') > 0) this.#disconnectNewest(this.#listener.excessClients('half'));
      this.#watchReserve();
    });
  }

  #disconnectNewest(count: number): void {
    const calls = [...this.#open.values()].reverse().slice(0, count);
    if (calls.length === 0) return;
    const text = `this process has almost no file descriptors left, and disconnects ${calls.length} of its clients`;
    this.#context.notices.warn('descriptors', 'all', `${text}: ${raiseLimit}, or look for what leaves files open`);
    for (const call of calls) this.#listener.disconnect(call.connection);
  }

  #accept(call: AcceptedCall, hello: ClientHello): void {
    const { clock, limits, timing } = this.#context;
    const stream = new SessionStream({
      clock,
      limits,
      closeGraceMs: timing.closeGraceMs,
      abort: (why) => {
        this.#context.notices.warn('client-cut', hostOf(call.connection), `client stream cut: ${why}`);
        this.#listener.disconnect(call.connection);
      },
    });
    const answer = this.#acceptor.accept(hello, stream);
    if ('code' in answer) return this.#refuse(call, answer);
    const { handlers } = answer;
    const onEnd = this.#listener.welcome(call.connection);
    this.#open.set(stream, call);
    this.#watchReserve();
    call.handlers = {
      message: (bytes) => stream.receive(bytes),
      // A broken connection may look like an orderly end of the stream.
      ended: () => stream.ended('the client ended the stream or its connection', undefined),
    };
    call.sendHeaders(headersOfServer(answer.hello));
    call.write(encodeServerHello(answer.hello));
    stream.open(call);
    stream.attach({
      receive: (body) => handlers.receive(body),
      drained: () => handlers.drained(),
      closed: (reason) => {
        this.#open.delete(stream);
        onEnd();
        handlers.closed(reason);
      },
    });
  }

  #refuse(call: AcceptedCall, refused: Refused): void {
    this.#listener.recognise(call.connection);
    this.#context.notices.refused('client-refused', hostOf(call.connection), refused);
    call.handlers = ignoring;
    call.write(encodeRefusal(refused));
    call.end();
  }

  #fail(call: AcceptedCall, why: string): void {
    this.#context.notices.warn('bad-input', hostOf(call.connection), `client stream closed: ${why}`);
    call.handlers = ignoring;
    call.endForBadInput();
  }
}
