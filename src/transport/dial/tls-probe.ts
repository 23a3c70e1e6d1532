import type { X509Certificate } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { type Address, type Clock, codeOf, literalOf } from '../../platform/index.ts';
import { grpcProtocol, probeProtocol } from '../tls/acceptor.ts';
import type { Certificates } from '../tls/certificates.ts';
import { abandon } from './abandon.ts';
import type { Probe } from './probe.ts';

export type TlsOutcome =
  /** The certificate was issued by a trusted authority. Its names are not checked yet. `socket`: see `keepIf`. */
  | { readonly kind: 'trusted'; readonly certificate: X509Certificate; readonly socket?: TLSSocket }
  | { readonly kind: 'untrusted'; readonly text: string; readonly cause?: 'expired' | undefined }
  /** The other side has answered with something else than TLS, as a node without TLS does. */
  | { readonly kind: 'plaintext'; readonly text: string }
  /** The handshake was reset, ended or not answered in time. That says nothing about the other side. */
  | { readonly kind: 'interrupted'; readonly text: string; readonly cause?: 'timeout' };

export interface TlsProbeOptions {
  readonly certificates: Certificates;
  readonly clock: Clock;
  readonly limitMs: number;
  /** The host as it was configured, which a certificate names. */
  readonly host: string;
  /** A connection to the address on which nothing has been sent. By default a new one is made. */
  readonly socket?: Socket | undefined;
  /** The connection is meant for gRPC. If its trusted certificate passes this check too, it stays open for the caller. */
  readonly keepIf?: ((certificate: X509Certificate) => boolean) | undefined;
}

/**
 * Makes a TLS handshake, and ends the connection unless it is kept. gRPC reports a failed handshake only as a missing
 * connection, and cannot check a certificate against the node that is expected.
 */
export function probeTls(address: Address, options: TlsProbeOptions, done: (outcome: TlsOutcome) => void): Probe {
  const { certificates, clock, limitMs, host, keepIf } = options;
  let isOver = false;
  const tell = (outcome: TlsOutcome): void => {
    if (isOver) return;
    isOver = true;
    done(outcome);
  };
  const fail = (outcome: TlsOutcome): void => {
    timer.cancel();
    socket.destroy();
    tell(outcome);
  };
  const socket: TLSSocket = connect({
    host: address.host,
    port: address.port,
    socket: options.socket,
    secureContext: certificates.context,
    ALPNProtocols: [keepIf === undefined ? probeProtocol : grpcProtocol],
    servername: serverNameOf(host),
    rejectUnauthorized: true,
    checkServerIdentity: () => undefined,
  });
  const timer = clock.after(limitMs, () =>
    fail({ kind: 'interrupted', text: `no TLS handshake within ${limitMs} ms`, cause: 'timeout' }),
  );
  socket.once('secureConnect', () => {
    const certificate = socket.getPeerX509Certificate();
    if (!isOver && certificate !== undefined && keepIf?.(certificate) === true) {
      timer.cancel();
      return tell({ kind: 'trusted', certificate, socket });
    }
    // The other side has not received all of the handshake yet, and would report that it failed.
    socket.unref().end();
    tell(
      certificate === undefined
        ? { kind: 'untrusted', text: 'it has no certificate' }
        : { kind: 'trusted', certificate },
    );
  });
  // The listener stays for the life of the socket. Without it, a later error would end the process.
  socket.on('error', (error) => fail(outcomeOf(error, socket)));
  socket.once('close', () => fail({ kind: 'interrupted', text: closedText }));
  // For the same reason, a cancelled handshake goes on for a moment.
  const cancel = (): void => {
    isOver = true;
    abandon(socket, clock);
  };
  return { cancel };
}

const closedText = 'the connection was closed during the TLS handshake';

/** How OpenSSL reports that the first bytes of an answer are no TLS record. It depends on its version. */
const notTlsCodes: readonly unknown[] = ['ERR_SSL_WRONG_VERSION_NUMBER', 'ERR_SSL_PACKET_LENGTH_TOO_LONG'];

/** The codes for a refused certificate. Deno leaves `authorizationError` empty when it ends the handshake for one. */
const verdictCode = /^(CERT_|UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_|INVALID_(CA|PURPOSE)$)/;

function outcomeOf(error: Error, socket: TLSSocket): TlsOutcome {
  const code = codeOf(error);
  if (socket.authorizationError || verdictCode.test(code ?? '')) {
    return { kind: 'untrusted', text: verdictText(error), cause: code === 'CERT_HAS_EXPIRED' ? 'expired' : undefined };
  }
  if (notTlsCodes.includes(code)) {
    return { kind: 'plaintext', text: 'it answers without TLS: set the option tls at that node, or check the port' };
  }
  return { kind: 'interrupted', text: code === 'ECONNRESET' ? closedText : `TLS: ${error.message}` };
}

/** What is wrong with the certificate of the other side, and what to do. */
function verdictText(error: Error): string {
  switch (codeOf(error)) {
    case 'CERT_HAS_EXPIRED':
      return 'its certificate, or that of its authority, has expired: replace the files at that node';
    case 'CERT_NOT_YET_VALID':
      return 'its certificate is not valid yet: compare the clocks of both machines';
    default:
      return `its certificate is not from an authority in ca, or not valid: ${error.message}`;
  }
}

/**
 * The name that a TLS connection to `host` asks for (SNI), by which proxies route it. Undefined for an IP address, which
 * TLS does not allow there, just as the dot at the end of a name.
 */
export const serverNameOf = (host: string): string | undefined =>
  isIP(literalOf(host)) === 0 ? host.replace(/\.$/, '') : undefined;
