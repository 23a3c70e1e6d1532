import type { X509Certificate } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { bulkProtocol } from '../bulk/protocol.ts';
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

/** The application protocol of connections that end after the handshake; see `probeTls`. */
export const probeProtocol = 'holdfast-probe';

/** The first byte of a TLS handshake. HTTP/2 without TLS begins with a letter. */
export const handshakeByte: number = 0x16;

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
  #roots: readonly X509Certificate[];

  constructor(certificates: Certificates, events: TlsAcceptorEvents) {
    this.#roots = certificates.roots;
    this.#server = createServer({
      ...certificates.options,
      requestCert: true,
      rejectUnauthorized: false,
      ALPNProtocols: ['h2', bulkProtocol, probeProtocol],
    });
    this.#server.on('secureConnection', (socket) => events.secured(socket));
    this.#server.on('tlsClientError', (error, socket) =>
      events.failed(socket.remoteAddress ?? 'unknown', error.message),
    );
  }

  /** Later connections use these certificates. Returns whether they lack a root that open connections may rely on. */
  renew({ options, roots }: Certificates): boolean {
    const former = this.#roots;
    this.#server.setSecureContext(options);
    this.#roots = roots;
    return former.some((root) => !isAmong(root, roots));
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
