import { type Server, status } from '@grpc/grpc-js';
import type { ReservePart, Timer } from '../../platform/index.ts';
import { encryptionNeeded } from '../../platform/index.ts';
import { decodeClientHello, encodeRefusal, encodeServerHello } from '../codec/handshake.ts';
import { headersWith, levelsIn, tokenIn } from '../codec/headers.ts';
import type { ConnectionListener } from '../listen/connection-listener.ts';
import { clientService, hostOf, type IncomingCall } from '../streams/grpc.ts';
import type { StreamContext } from '../streams/stream-context.ts';
import { clientName } from '../tls/certificate-names.ts';
import type { ClientAcceptor, ClientHello, ClientProof, Refused } from '../transport.ts';
import { SessionStream } from './session-stream.ts';

/** How often a node with clients checks that file descriptors are left, in milliseconds. */
const reserveCheckMs = 500;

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
  readonly #open = new Map<SessionStream, IncomingCall>();
  #reserveCheck: Timer | undefined;
  #isClosed = false;

  constructor(listener: ConnectionListener, context: Omit<StreamContext, 'handlers'>, acceptor: ClientAcceptor) {
    this.#listener = listener;
    this.#context = context;
    this.#acceptor = acceptor;
  }

  register(server: Server): void {
    server.addService(clientService, { session: (call: IncomingCall) => this.#greet(call) });
  }

  /** Ends all streams and refuses new ones. */
  close(): void {
    this.#isClosed = true;
    this.#reserveCheck?.cancel();
    for (const stream of [...this.#open.keys()]) stream.close();
  }

  /** Waits for the client's introduction. The node is not involved before it arrives. */
  #greet(call: IncomingCall): void {
    const { clock, timing } = this.#context;
    const limitMs = timing.inboundHelloMs;
    const limit = clock.after(limitMs, () => this.#fail(call, `no introduction within ${limitMs} ms`));
    // Every stream needs an error listener for its whole life. Without one, an error would end the process.
    call.on('error', () => limit.cancel());
    call.once('cancelled', () => limit.cancel());
    call.once('end', () => limit.cancel());
    call.once('data', (bytes: Buffer) => {
      limit.cancel();
      const greeting = decodeClientHello(bytes);
      if (greeting.kind === 'hello') {
        const proof = this.#proofOf(call);
        if ('code' in proof) return this.#refuse(call, proof);
        const { clusterId, label, requireLeader } = greeting.hello;
        return this.#judge(call, { clusterId, label, requireLeader, levels: levelsIn(call.metadata), proof });
      }
      if (greeting.kind === 'refused' && greeting.byUs) return this.#refuse(call, greeting.refused);
      this.#fail(call, greeting.kind === 'bad' ? greeting.bad : 'a refusal where an introduction was expected');
    });
  }

  /** Returns a refusal if the connection must be encrypted and is not. */
  #proofOf(call: IncomingCall): ClientProof | Refused {
    const { tls, insecure } = this.#context.security;
    const { isEncrypted, certificate, certificateError } = this.#listener.proofOf(call);
    if (tls !== undefined && !isEncrypted && !insecure) {
      return { code: 'UNAUTHENTICATED', text: encryptionNeeded() };
    }
    return {
      certificate: certificate === undefined ? undefined : clientName(certificate),
      token: tokenIn(call.metadata),
      isNeeded: isEncrypted,
      certificateError,
    };
  }

  #judge(call: IncomingCall, hello: ClientHello): void {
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
    for (const call of calls) this.#listener.disconnect(call);
  }

  #accept(call: IncomingCall, hello: ClientHello): void {
    const { clock, limits, timing } = this.#context;
    const stream = new SessionStream({
      clock,
      limits,
      closeGraceMs: timing.closeGraceMs,
      abort: (why) => {
        this.#context.notices.warn('client-cut', hostOf(call), `client stream cut: ${why}`);
        this.#listener.disconnect(call);
      },
    });
    const answer = this.#acceptor.accept(hello, stream);
    if ('code' in answer) return this.#refuse(call, answer);
    const { handlers } = answer;
    const onEnd = this.#listener.welcome(call);
    this.#open.set(stream, call);
    this.#watchReserve();
    // A broken connection may look like an orderly end of the stream.
    const gone = (): void => stream.ended('the client ended the stream or its connection', undefined);
    call.on('data', (bytes: Buffer) => stream.receive(bytes));
    call.on('end', () => {
      // The client has finished sending. This side must also end the call.
      gone();
      call.end();
    });
    call.on('cancelled', () => gone());
    call.on('error', (error: Error) => stream.ended(error.message, undefined));
    call.sendMetadata(headersWith(answer.hello.levels));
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

  #refuse(call: IncomingCall, refused: Refused): void {
    this.#listener.recognise(call);
    this.#context.notices.refused('client-refused', hostOf(call), refused);
    call.write(encodeRefusal(refused));
    call.end();
  }

  #fail(call: IncomingCall, why: string): void {
    this.#context.notices.warn('bad-input', hostOf(call), `client stream closed: ${why}`);
    call.emit('error', { code: status.INVALID_ARGUMENT, details: 'bad input' });
  }
}
