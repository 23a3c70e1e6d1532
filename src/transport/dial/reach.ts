import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Address, Clock } from '../../platform/index.ts';
import { type ExpectedServer, refuseExposure, type Security } from '../tls/security.ts';
import { type Probe, type ProbeOutcome, probe } from './probe.ts';
import { probeTls, serverNameOf, type TlsOutcome } from './tls-probe.ts';

/** An address that can be connected to. `tls`: undefined for an unencrypted connection. */
export interface ReachedAddress {
  readonly address: Address;
  /** The name of the host as it was configured; undefined if that was an IP address. */
  readonly serverName: string | undefined;
  readonly tls: ExpectedServer | undefined;
  /** The certificate that the server has shown to the probe. */
  readonly certificate?: X509Certificate | undefined;
  /** With `keepsSocket`: the connection that was checked. Nothing has been sent on it, and the caller must close it. */
  readonly socket?: Socket | undefined;
}

export type ReachOutcome =
  | ({ readonly kind: 'reached' } & ReachedAddress)
  | Exclude<ProbeOutcome, { readonly kind: 'reached' }>
  /** A server answers there, but is not trusted, or the connection would have to be unencrypted. */
  | { readonly kind: 'distrusted'; readonly text: string; readonly cause?: 'expired' | undefined };

export interface ReachOptions {
  readonly clock: Clock;
  /** Timeout of each TCP connect. */
  readonly limitMs: number;
  /** Timeout of the TLS handshake. */
  readonly handshakeMs: number;
  /** The TCP connect has succeeded, and the TLS handshake begins. */
  readonly handshakeBegins?: (() => void) | undefined;
  readonly security: Security;
  readonly distrust: ExpectedServer['distrust'];
  /** The IP address to try in place of those of the host. TLS and gRPC still name the host. */
  readonly ip?: string | undefined;
  /** See `ProbeOptions`. */
  readonly attempt?: number | undefined;
  /** Leaves the connection open for gRPC. */
  readonly keepsSocket?: boolean | undefined;
}

/**
 * Finds the IP address of a host that answers, and checks its certificate. Calls `done` once, asynchronously.
 *
 * Both steps use one connection, so that an attempt makes at most two with that of gRPC. With three, a balancer that takes
 * three nodes in turn would lead each attempt to the same node.
 */
export function reach(address: Address, options: ReachOptions, done: (outcome: ReachOutcome) => void): Probe {
  const { clock, limitMs, handshakeMs, security, distrust, attempt, keepsSocket = false } = options;
  let socket: Socket | undefined;
  const keep = (connected: Socket): void => {
    socket = connected;
  };
  const dialled = { host: options.ip ?? address.host, port: address.port };
  let current = probe(dialled, { clock, limitMs, attempt, keep }, (found) => {
    if (found.kind !== 'reached') return done(found);
    const unencrypted = { ...found, serverName: serverNameOf(address.host), tls: undefined };
    const certificates = security.tls?.certificates();
    if (certificates === undefined) {
      // The check uses the IP address that answered, because the name may resolve to any address.
      const exposed = refuseExposure(found.address, security);
      if (exposed === undefined && keepsSocket) return done({ ...unencrypted, socket });
      socket?.destroy();
      return done(exposed === undefined ? unencrypted : { kind: 'distrusted', text: exposed.message });
    }
    options.handshakeBegins?.();
    const keepIf = keepsSocket ? (certificate: X509Certificate) => distrust(certificate) === undefined : undefined;
    const handshake = { certificates, clock, limitMs: handshakeMs, host: address.host, socket, keepIf };
    current = probeTls(found.address, handshake, (outcome) => {
      if (outcome.kind === 'plaintext' && security.insecure) {
        if (!keepsSocket) return done(unencrypted);
        // The handshake has spoiled that connection.
        current = reach(address, { ...options, ip: found.address.host, security: { insecure: true } }, done);
        return;
      }
      const trusted = outcome.kind === 'trusted' ? outcome : undefined;
      const secured = { tls: { certificates, distrust }, certificate: trusted?.certificate, socket: trusted?.socket };
      done(failureOf(outcome, distrust) ?? { ...unencrypted, ...secured });
    });
  });
  return { cancel: () => current.cancel() };
}

/** Undefined if the handshake has proved who is expected there. */
function failureOf(outcome: TlsOutcome, distrust: ExpectedServer['distrust']): ReachOutcome | undefined {
  if (outcome.kind === 'interrupted') return { ...outcome, kind: 'unreachable' };
  if (outcome.kind === 'untrusted') return { ...outcome, kind: 'distrusted' };
  const text = outcome.kind === 'trusted' ? distrust(outcome.certificate) : outcome.text;
  return text === undefined ? undefined : { kind: 'distrusted', text };
}
