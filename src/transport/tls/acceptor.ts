import { constants, type X509Certificate } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { type Certificates, isAmong } from './certificates.ts';

/** What an accepted connection proves about the other side. */
export interface ConnectionProof {
  readonly isEncrypted: boolean;
  /** Only if it was issued by a trusted authority, and is valid. */
  readonly certificate: X509Certificate | undefined;
  /** Why the certificate that the other side has shown is not trusted. */
  readonly certificateError: string | undefined;
}

export const unencrypted: ConnectionProof = { isEncrypted: false, certificate: undefined, certificateError: undefined };

/** The application protocol (ALPN) of gRPC. */
export const grpcProtocol = 'h2';

/** The application protocol of bulk connections. */
export const bulkProtocol = 'holdfast-bulk/1';

/** The application protocol of connections that end after the handshake; see `probeTls`. */
export const probeProtocol = 'holdfast-probe';

/** The first byte of a TLS handshake. HTTP/2 without TLS begins with a letter. */
export const handshakeByte: number = 0x16;

/** No client or node resumes a session. For each ticket, OpenSSL would encode and parse the client's certificate again. */
const withoutTickets = { secureOptions: constants.SSL_OP_NO_TICKET };

export interface TlsAcceptorEvents {
  secured(socket: TLSSocket): void;
  failed(host: string, text: string): void;
}

/**
 * Makes TLS handshakes with accepted connections. Clients may have no certificate, because a token is enough for them. So
 * no peer is refused here; that happens after the introduction, with a reason.
 */
export class TlsAcceptor {
  readonly #server: Server;
  #certificates: Certificates;

  constructor(certificates: Certificates, events: TlsAcceptorEvents) {
    this.#certificates = certificates;
    this.#server = createServer({
      ...certificates.options,
      ...withoutTickets,
      requestCert: true,
      rejectUnauthorized: false,
      ALPNProtocols: [grpcProtocol, bulkProtocol, probeProtocol],
    });
    this.#server.on('secureConnection', (socket) => events.secured(socket));
    this.#server.on('tlsClientError', (error, socket) =>
      events.failed(socket.remoteAddress ?? 'unknown', error.message),
    );
  }

  /** Later connections use these certificates. Returns whether they lack an authority that open ones may rely on. */
  renew(next: Certificates): boolean {
    const former = this.#certificates;
    this.#server.setSecureContext({ ...next.options, ...withoutTickets });
    this.#certificates = next;
    const hasLostRoot = former.roots.some((each) => !isAmong(each, next.roots));
    return hasLostRoot || former.authorities.some((each) => !isAmong(each, next.authorities));
  }

  /** Makes the handshake with a connection on which one begins. */
  accept(socket: Duplex): void {
    this.#server.emit('connection', socket);
  }
}

export function proofOf(socket: TLSSocket): ConnectionProof {
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined || socket.authorized)
    return { isEncrypted: true, certificate, certificateError: undefined };
  return { isEncrypted: true, certificate: undefined, certificateError: String(socket.authorizationError) };
}
