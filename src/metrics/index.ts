/** Counters and histograms of locks and nodes, and the ways to read them. */

export { formatFor } from './accept.ts';
export {
  type AcquireMessage,
  acquireChannel,
  type LostMessage,
  type RoleMessage,
  roleChannel,
  type UseMessage,
  useChannel,
} from './channels.ts';
export { Histogram, type HistogramCounts } from './histogram.ts';
export { addSource } from './live-sources.ts';
export { type AcquiredKind, heldKinds } from './lock-kind.ts';
export { type AcquireEnd, LockMetrics } from './lock-metrics.ts';
export type { ClusterFigures, HostFigures, MetricsSource, NodeFigures } from './source.ts';
export { contentTypes, type MetricsFormat, metricsText } from './text.ts';
