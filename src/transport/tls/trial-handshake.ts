import { Duplex } from 'node:stream';
import { connect, type TLSSocket } from 'node:tls';
import { probeProtocol, proofOf, TlsAcceptor } from './acceptor.ts';
import type { Certificates } from './certificates.ts';

export type TrialOutcome =
  /** Each side has judged the certificate of the other: a code of OpenSSL, or undefined if it is trusted. */
  | { readonly kind: 'completed'; readonly asServer: string | undefined; readonly asClient: string | undefined }
  | { readonly kind: 'failed'; readonly text: string };

/**
 * Makes a TLS handshake in memory. Without `ofClient`, it is as between two nodes that were given the same files. Names are
 * not checked. Never rejects.
 */
export async function trialHandshake(ofServer: Certificates, ofClient: Certificates = ofServer): Promise<TrialOutcome> {
  const near: Duplex = streamTo(() => far);
  const far: Duplex = streamTo(() => near);
  const sockets: TLSSocket[] = [];
  try {
    const accepted = new Promise<TLSSocket>((secured, reject) => {
      new TlsAcceptor(ofServer, { secured, failed: (_host, text) => reject(text) }).accept(far);
    });
    const client = connect({
      socket: near,
      secureContext: ofClient.context,
      ALPNProtocols: [probeProtocol],
      // The handshake goes on after a refusal, so that both sides give their verdict.
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    });
    sockets.push(client);
    const connected = new Promise((resolve, reject) => {
      client.once('secureConnect', resolve).on('error', ({ message }) => reject(message));
    });
    const [server] = await Promise.all([accepted, connected]);
    sockets.push(server.on('error', () => undefined));
    const { certificate, certificateError } = proofOf(server);
    return {
      kind: 'completed',
      asServer: client.authorized ? undefined : String(client.authorizationError),
      asClient: certificate === undefined ? (certificateError ?? 'no certificate was sent') : undefined,
    };
  } catch (reason) {
    // The messages of OpenSSL have the form `...:SSL routines:function:reason:file:line:`.
    const text = String(reason);
    return { kind: 'failed', text: /SSL routines:[^:]*:([^:]+)/.exec(text)?.[1] ?? text };
  } finally {
    for (const stream of [...sockets, near, far]) stream.destroy();
  }
}

/** One end of a connection in memory. */
const streamTo = (otherEnd: () => Duplex): Duplex =>
  new Duplex({
    read: () => undefined,
    write: (bytes, _encoding, done) => {
      otherEnd().push(bytes);
      done();
    },
  });
