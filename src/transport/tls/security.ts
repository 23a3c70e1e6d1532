import { X509Certificate } from 'node:crypto';
import { type ChannelCredentials, credentials, ServerCredentials } from '@grpc/grpc-js';
import { type Address, formatAddress, isLoopback } from '../../platform/index.ts';
import { TransportError } from '../errors.ts';
import type { Certificates } from './certificates.ts';

/** How connections are protected. */
export interface Security {
  /**
   * Allows unencrypted connections to other machines. With `tls`, allows them in addition to encrypted ones, so that a
   * running cluster can change to TLS node by node.
   */
  readonly insecure: boolean;
  readonly tls?: TlsSecurity | undefined;
}

export interface TlsSecurity {
  /** The certificates in force. They are asked for at each connection. */
  readonly certificates: () => Certificates;
  /** Names of nodes in certificates, see `nodeRefusal`. */
  readonly nodeNames?: readonly string[] | undefined;
}

/** Returns an error if unencrypted traffic with `address` is not allowed; otherwise undefined. */
export function refuseExposure(address: Address, security: Security): TransportError | undefined {
  if (security.tls !== undefined || security.insecure || isLoopback(address.host)) return undefined;
  return new TransportError(
    'INSECURE',
    `${formatAddress(address)} is not a loopback address: set the option tls, or insecure: true on a private network`,
  );
}

/** TLS ends before gRPC, in `ConnectionListener`. */
export const serverCredentials = (): ServerCredentials => ServerCredentials.createInsecure();

/** What the other side of an encrypted connection must prove. */
export interface ExpectedServer {
  /** Those in force when the connection is made. */
  readonly certificates: Certificates;
  /** Why this certificate does not prove who is expected there; undefined if it does. */
  readonly distrust: (certificate: X509Certificate) => string | undefined;
}

/**
 * How to connect; without `server`, unencrypted. Each connection is checked, although another one to the same address has
 * just been: an attacker in between could pass on the first and answer the second.
 */
export const channelCredentials = (server: ExpectedServer | undefined): ChannelCredentials =>
  server === undefined
    ? credentials.createInsecure()
    : credentials.createFromSecureContext(server.certificates.context, {
        checkServerIdentity: (_name, { raw }) => {
          const text = server.distrust(new X509Certificate(raw));
          return text === undefined ? undefined : new Error(text);
        },
      });
