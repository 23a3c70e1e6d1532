import type { X509Certificate } from 'node:crypto';
import type { Clock } from '../../platform/index.ts';
import type { TlsSecurity } from './security.ts';

/** A connection that TLS has accepted earlier, whichever side has opened it. */
export interface SecuredConnection {
  /** That of the other side. */
  readonly certificate: X509Certificate;
  isOpen(): boolean;
  close(): void;
}

/**
 * Closes the connections whose certificate is not trusted any more, in this order. There is a pause after each, so that a
 * node never loses all its peers at once.
 */
export function closeDistrusted(connections: readonly SecuredConnection[], tls: TlsSecurity, clock: Clock): void {
  const unchecked = connections.toReversed();
  const goOn = (): void => {
    for (let checks = 0; checks < checksPerTurn; checks += 1) {
      const connection = unchecked.pop();
      if (connection === undefined) return;
      if (!connection.isOpen() || tls.certificates().trusts(connection.certificate)) continue;
      connection.close();
      clock.after(pauseMs, goOn);
      return;
    }
    clock.soon(goOn);
  };
  goOn();
}

const pauseMs = 200;

/** A check takes a tenth of a millisecond, so other work has its turn after some of them. */
const checksPerTurn = 50;
