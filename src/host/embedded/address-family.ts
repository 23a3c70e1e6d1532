import dns, { type LookupAddress } from 'node:dns';
import {
  type Address,
  type Clock,
  formatAddress,
  type Logger,
  parseAddress,
  report,
  type Timer,
} from '../../platform/index.ts';

/**
 * Warns, also without a logger, if the node listens on IPv4 while its advertised host has only IPv6 addresses. It is no
 * error, because a proxy or a port mapping can connect the two. The result cancels the check.
 */
export function warnOfAddressFamily(
  listen: Address | undefined,
  advertise: string | undefined,
  { clock, logger }: { readonly clock: Pick<Clock, 'after'>; readonly logger: Logger },
): Timer | undefined {
  const host = parseAddress(advertise ?? '').address?.host;
  if (listen === undefined || host === undefined || listen.host.includes(':')) return undefined;
  const text = `this node listens only on IPv4, but its advertised host has only IPv6 addresses, so others cannot reach it there: listen on [::]:${listen.port}`;
  let retry: Timer | undefined;
  let isCancelled = false;
  const warnIfIpv4 = (error: Error | null, found: readonly LookupAddress[]): void => {
    if (isCancelled || error !== null || !found.every(isIpv4)) return;
    report(logger, { logLevel: 'warn', text, about: { listen: formatAddress(listen), advertise } });
  };
  const check = (retriesLeft: number): void =>
    dns.lookup(host, { all: true }, (error, found) => {
      if (isCancelled) return;
      if (error !== null) retry = retriesLeft > 0 ? clock.after(retryMs, () => check(retriesLeft - 1)) : undefined;
      else if (!found.some(isIpv4)) dns.lookup(listen.host, { all: true }, warnIfIpv4);
    });
  check(retriesMax);
  return {
    cancel: () => {
      isCancelled = true;
      retry?.cancel();
    },
  };
}

/** The name of a pod appears only after its start, and name servers remember its absence for about 30 s. */
const retryMs = 10_000;
const retriesMax = 6;

/** Connections to an IPv4-mapped address use IPv4. */
const isIpv4 = ({ address, family }: LookupAddress): boolean => family === 4 || /^::ffff:/i.test(address);
