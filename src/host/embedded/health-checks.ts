import type { MetricsFormat } from '../../metrics/index.ts';
import { systemClock } from '../../platform/index.ts';
import { type CheckedNode, Health } from '../../server/index.ts';
import type { NodeSettings } from '../../settings.ts';

/** The health checks of a process, however it hosts its node. Undefined without the option `healthListen`. */
export function healthOf(
  { healthListen, timings, tls }: NodeSettings,
  node: () => CheckedNode,
  metrics: (format: MetricsFormat) => string,
): Health | undefined {
  if (healthListen === undefined) return undefined;
  return new Health({
    listen: healthListen,
    clock: systemClock,
    node,
    metrics,
    diskStallTimeoutMs: timings.diskStallTimeout,
    certificateExpiresAt: () => tls?.certificates.current.expiresAt,
  });
}
