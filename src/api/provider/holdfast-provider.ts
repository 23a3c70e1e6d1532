import type { NodeStatus } from '../../gateway/index.ts';
import type { MetricsFormat } from '../../metrics/index.ts';
import type { SignalOptions } from '../arguments.ts';
import type { Provider } from './provider.ts';

/**
 * Everything that `HoldfastNode`, `HoldfastClient` and `FleetProvider` have in common: the calls of `LockProvider`, and
 * also `oncePerTick`, listeners, metrics and the administration of the cluster. Use it for code that works with whatever
 * `Holdfast.open` or `Holdfast.connect` returns. It grows with each release, so implement `LockProvider` instead if you
 * need a provider of your own.
 *
 * @example
 * ```ts
 * const sendReports = (holdfast: HoldfastProvider, slot: Date) =>
 *   holdfast.oncePerTick('reports', slot, send, { at: 'end' });
 * ```
 */
export interface HoldfastProvider extends Provider {
  /** The status of the node that serves this provider. Await it: only an embedded node returns it at once. */
  status(options?: SignalOptions): NodeStatus | Promise<NodeStatus>;
  /** Returns the metrics as text. Throws a TypeError for an unknown format. See docs/metrics.md. */
  metrics(format?: MetricsFormat): string;
}
