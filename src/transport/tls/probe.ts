import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import type { Clock } from '../../platform/index.ts';
import type { Address } from '../address.ts';
import type { Probe } from '../probe.ts';
import { probeProtocol } from './acceptor.ts';
import type { Certificates } from './certificates.ts';

export type TlsOutcome =
  /** The certificate was issued by a trusted authority. Its names are not checked yet. */
  | { readonly kind: 'trusted'; readonly certificate: X509Certificate }
  | { readonly kind: 'untrusted'; readonly text: string }
  /** The other side ended the handshake, as a node without TLS does. */
  | { readonly kind: 'plaintext'; readonly text: string };

export interface TlsProbeOptions {
  readonly certificates: Certificates;
  readonly clock: Clock;
  readonly limitMs: number;
  /** The host as it was configured, which a certificate names. */
  readonly host: string;
}

/**
 * Makes a TLS handshake and ends the connection. gRPC reports a failed handshake only as a missing connection, and cannot
 * check a certificate against the node that is expected.
 */
export function probeTls(address: Address, options: TlsProbeOptions, done: (outcome: TlsOutcome) => void): Probe {
  const { certificates, clock, limitMs, host } = options;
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
    secureContext: certificates.context,
    ALPNProtocols: [probeProtocol],
    // TLS does not allow an IP address as the name of a server.
    ...(isIP(host) === 0 ? { servername: host } : {}),
    rejectUnauthorized: true,
    checkServerIdentity: () => undefined,
  });
  const timer = clock.after(limitMs, () => fail({ kind: 'plaintext', text: `no TLS handshake within ${limitMs} ms` }));
  socket.once('secureConnect', () => {
    // The other side has not received all of the handshake yet, and would report that it failed.
    socket.unref().end();
    const certificate = socket.getPeerX509Certificate();
    tell(
      certificate === undefined
        ? { kind: 'untrusted', text: 'it has no certificate' }
        : { kind: 'trusted', certificate },
    );
  });
  // The listener stays for the life of the socket. Without it, a later error would end the process.
  socket.on('error', (error) => {
    const text = isVerdict(socket) ? verdictText(error) : `TLS: ${error.message}`;
    fail({ kind: isVerdict(socket) ? 'untrusted' : 'plaintext', text });
  });
  socket.once('close', () => fail({ kind: 'plaintext', text: 'TLS: the connection was closed during the handshake' }));
  // For the same reason, a cancelled handshake goes on to its end. It does not keep the process running.
  const cancel = (): void => {
    isOver = true;
    socket.unref();
  };
  return { cancel };
}

/** Whether the handshake failed because of the certificate. */
const isVerdict = (socket: TLSSocket): boolean => Boolean(socket.authorizationError);

/** What is wrong with the certificate of the other side, and what to do. */
function verdictText(error: Error): string {
  switch ('code' in error ? error.code : undefined) {
    case 'CERT_HAS_EXPIRED':
      return 'its certificate, or that of its authority, has expired: replace the files at that node';
    case 'CERT_NOT_YET_VALID':
      return 'its certificate is not valid yet: compare the clocks of both machines';
    default:
      return `its certificate is not from an authority in ca, or not valid: ${error.message}`;
  }
}
