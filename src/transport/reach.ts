import type { Clock } from '../platform/index.ts';
import type { Address } from './address.ts';
import { type Probe, type ProbeOutcome, probe } from './probe.ts';
import { type ExpectedServer, refuseExposure, type Security } from './security.ts';
import { probeTls } from './tls/probe.ts';

/** An address that can be connected to. `tls`: undefined for an unencrypted connection. */
export interface ReachedAddress {
  readonly address: Address;
  readonly tls: ExpectedServer | undefined;
}

export type ReachOutcome =
  | ({ readonly kind: 'reached' } & ReachedAddress)
  | Exclude<ProbeOutcome, { readonly kind: 'reached' }>
  /** A server answers there, but is not trusted, or the connection would have to be unencrypted. */
  | { readonly kind: 'distrusted'; readonly text: string };

export interface ReachOptions {
  readonly clock: Clock;
  /** Timeout of each TCP connect. */
  readonly limitMs: number;
  /** Timeout of the TLS handshake. */
  readonly handshakeMs: number;
  readonly security: Security;
  readonly distrust: ExpectedServer['distrust'];
}

/** Finds the IP address of a host that answers, and checks its certificate. Calls `done` once, asynchronously. */
export function reach(address: Address, options: ReachOptions, done: (outcome: ReachOutcome) => void): Probe {
  const { clock, limitMs, handshakeMs, security, distrust } = options;
  let current = probe(address, { clock, limitMs }, (found) => {
    if (found.kind !== 'reached') return done(found);
    // The check uses the IP address that answered, because the name may resolve to any address.
    const exposed = refuseExposure(found.address, security);
    if (exposed !== undefined) return done({ kind: 'distrusted', text: exposed.message });
    const certificates = security.tls?.certificates();
    if (certificates === undefined) return done({ ...found, tls: undefined });
    const handshake = { certificates, clock, limitMs: handshakeMs, host: address.host };
    current = probeTls(found.address, handshake, (outcome) => {
      if (outcome.kind === 'trusted') {
        const text = distrust(outcome.certificate);
        const tls = { certificates, distrust };
        return done(text === undefined ? { ...found, tls } : { kind: 'distrusted', text });
      }
      if (outcome.kind === 'plaintext' && security.insecure) return done({ ...found, tls: undefined });
      done({ kind: 'distrusted', text: outcome.text });
    });
  });
  return { cancel: () => current.cancel() };
}
