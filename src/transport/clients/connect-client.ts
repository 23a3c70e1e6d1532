import type { X509Certificate } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { type Address, type Clock, invariant, isLoopback, type Timer } from '../../platform/index.ts';
import { decodeServerHello, encodeClientHello } from '../codec/handshake.ts';
import { addToken, headersWith, serverFactsIn } from '../codec/headers.ts';
import { type ReachedAddress, type ReachOutcome, reach } from '../dial/reach.ts';
import { requireAddress } from '../errors.ts';
import { defaultTransportLimits, defaultTransportTiming, type TransportLimits } from '../limits.ts';
import { authorityOf, clientOptions } from '../streams/grpc.ts';
import type { FrameSink } from '../streams/outbox.ts';
import { isValidFor, shownNames } from '../tls/certificate-names.ts';
import type { TlsSecurity } from '../tls/security.ts';
import type {
  ChannelEnd,
  ClientChannel,
  ClientChannelHandlers,
  ClientHello,
  Refused,
  ServerHello,
} from '../transport.ts';
import { type CallTerms, callOnSocket, type HangUp } from './dialled-call.ts';
import { SessionStream } from './session-stream.ts';

export interface ConnectOptions {
  /** `host:port` of a node, whose name is resolved at each call, or `unix:PATH` of a socket on this machine. */
  readonly endpoint: string;
  readonly hello: ClientHello;
  readonly handlers: ClientChannelHandlers;
  readonly clock: Clock;
  /** Allows unencrypted connections to other machines. */
  readonly insecure: boolean;
  /** Encrypts the connection. */
  readonly tls?: TlsSecurity | undefined;
  /** Proves to the node who this client is. It is sent only over encrypted connections and on loopback. */
  readonly token?: string | undefined;
  /** Maximum time for the TCP connect, in milliseconds. Default: 2,000. */
  readonly dialTimeoutMs?: number | undefined;
  /** The same for each later step, until the node accepts the stream. Default: `dialTimeoutMs`. */
  readonly answerTimeoutMs?: number | undefined;
  /** A step has succeeded, such as a TCP connect or a TLS handshake, and the time for the next one begins. */
  readonly progressed?: (() => void) | undefined;
  /** Counts the attempts at this endpoint. If its name has several addresses, each attempt begins with another one. */
  readonly attempt?: number | undefined;
  readonly limits?: Partial<TransportLimits> | undefined;
  /** The node has accepted the stream. Messages that were sent earlier are transmitted at this point. */
  readonly opened?: ((hello: ServerHello) => void) | undefined;
}

/**
 * Opens one stream to one node, without reconnecting. The result is reported later and never during this call. `opened`
 * is called when the node accepts. `handlers.closed` is called when the node cannot be reached in time, when it
 * refuses, or when the stream ends. Calling `close` before `opened` aborts the attempt and discards all messages.
 * It does not notice that the node of an open stream has gone silent: the caller must send messages that demand an answer.
 * Throws a `TransportError` (`INVALID_ADDRESS`) for an invalid endpoint.
 */
export function connectClient(options: ConnectOptions): ClientChannel {
  const { endpoint } = options;
  const local = endpoint.startsWith(localPrefix) ? endpoint.slice(localPrefix.length) : undefined;
  return new Connecting(options, local ?? requireAddress(endpoint, 'endpoint')).channel;
}

const localPrefix = 'unix:';

const dialTiming = { redialMsMax: defaultTransportTiming.redialMsMax };

interface CallRoute {
  readonly socket: Socket;
  readonly authority: string;
  readonly token?: string | undefined;
}

class Connecting {
  readonly channel: SessionStream;
  readonly #options: ConnectOptions;
  readonly #limits: TransportLimits;
  readonly #dialTimeoutMs: number;
  readonly #answerTimeoutMs: number;
  #limit: Timer | undefined;
  #isOver = false;
  #isGreeted = false;
  #endCall: HangUp | undefined;
  /** What the node announces in its headers, which arrive before its introduction. */
  #announced: ReturnType<typeof serverFactsIn> = {};
  #cancelProbe = (): void => undefined;

  /** `target`: an address, or the path of a socket. */
  constructor(options: ConnectOptions, target: Address | string) {
    this.#options = options;
    this.#limits = { ...defaultTransportLimits, ...options.limits };
    this.#dialTimeoutMs = options.dialTimeoutMs ?? defaultTransportTiming.helloMs;
    this.#answerTimeoutMs = options.answerTimeoutMs ?? this.#dialTimeoutMs;
    const { clock } = options;
    this.channel = new SessionStream({
      clock,
      limits: this.#limits,
      closeGraceMs: defaultTransportTiming.closeGraceMs,
      abort: () => this.#hangUp(),
    });
    this.channel.attach({
      receive: (body) => options.handlers.receive(body),
      drained: () => options.handlers.drained(),
      closed: (reason) => this.#closed(reason),
    });
    if (typeof target === 'string') this.#reachLocally(target);
    else this.#reach(target);
  }

  #reachLocally(path: string): void {
    this.#limitStep(this.#dialTimeoutMs);
    const socket = connect({ path });
    this.#cancelProbe = () => socket.destroy();
    socket.on('error', (error) => this.#fail(error.message));
    socket.once('connect', () => {
      // The file system protects the socket, so no token is needed.
      this.#open({ socket, authority: 'localhost' });
    });
  }

  #reach(address: Address): void {
    const options = this.#options;
    const reaching = {
      clock: options.clock,
      limitMs: this.#dialTimeoutMs,
      handshakeMs: this.#answerTimeoutMs,
      handshakeBegins: options.progressed,
      attempt: options.attempt,
      keepsSocket: true,
      security: { insecure: options.insecure, tls: options.tls },
      distrust: (certificate: X509Certificate) =>
        isValidFor(certificate, address.host)
          ? undefined
          : `its certificate (${shownNames(certificate)}) is not for ${address.host}`,
    };
    const running = reach(address, reaching, (outcome) => this.#probed(outcome));
    this.#cancelProbe = () => running.cancel();
  }

  #probed(outcome: ReachOutcome): void {
    if (outcome.kind === 'reached') return this.#dial(outcome);
    if (outcome.kind === 'refused') return this.#fail('nobody listens there', 'refused');
    const { kind, text, cause } = outcome;
    const isDenied = kind === 'distrusted' && this.#options.tls !== undefined;
    this.#fail(text, cause, isDenied ? { code: 'UNAUTHENTICATED', text } : undefined);
  }

  #dial(reached: ReachedAddress): void {
    const { token } = this.#options;
    const maySend = token !== undefined && (reached.tls !== undefined || isLoopback(reached.address.host));
    invariant(reached.socket !== undefined, 'a client keeps the socket of its probe');
    this.#open({ socket: reached.socket, authority: authorityOf(reached), token: maySend ? token : undefined });
  }

  #progressed(): void {
    if (this.#isOver) return;
    this.#limitStep(this.#answerTimeoutMs);
    this.#options.progressed?.();
  }

  #limitStep(limitMs: number): void {
    this.#limit?.cancel();
    this.#limit = this.#options.clock.after(limitMs, () => this.#fail(`no answer within ${limitMs} ms`, 'timeout'));
  }

  #open({ socket, authority, token }: CallRoute): void {
    const { clock, hello } = this.#options;
    // The connection belongs to the call from here on.
    this.#cancelProbe = () => undefined;
    this.#progressed();
    const terms: CallTerms = {
      clock,
      headers: headersWith(hello.levels),
      hello: encodeClientHello(hello),
      answered: (headers) => {
        this.#announced = serverFactsIn(headers);
      },
      message: (bytes, writer) => (this.#isGreeted ? this.channel.receive(bytes) : this.#greet(writer, bytes)),
      ended: (text) => this.#fail(text),
    };
    if (token !== undefined) addToken(terms.headers, token);
    this.#endCall = callOnSocket({ socket, authority, options: clientOptions(this.#limits, dialTiming) }, terms);
  }

  #greet(writer: FrameSink, bytes: Buffer): void {
    if (this.#isOver) return;
    this.#isGreeted = true;
    const greeting = decodeServerHello(bytes);
    if (greeting.kind === 'bad') return this.#fail(greeting.bad);
    if (greeting.kind === 'refused') return this.#fail(greeting.refused.text, undefined, greeting.refused);
    this.#limit?.cancel();
    this.#options.opened?.({ ...greeting.hello, ...this.#announced });
    this.channel.open(writer);
  }

  #fail(text: string, kind?: ChannelEnd['kind'], refused?: Refused): void {
    this.channel.ended(text, refused, kind);
    this.#hangUp();
  }

  #closed(reason: ChannelEnd): void {
    this.#hangUp();
    this.#options.handlers.closed(reason);
  }

  /** Ends the probe and the connection. Can be called repeatedly. */
  #hangUp(): void {
    this.#isOver = true;
    this.#limit?.cancel();
    this.#cancelProbe();
    this.#endCall?.();
    this.#endCall = undefined;
  }
}
