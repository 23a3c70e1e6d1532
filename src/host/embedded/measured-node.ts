import { getHeapStatistics } from 'node:v8';
import type { HeapFigures, Histogram, MetricsSource } from '../../metrics/index.ts';
import type { Runtime } from '../../node/index.ts';

/** A host, as far as it is measured. */
export interface MeasuredHost {
  readonly runtime: Runtime;
  /** When the certificate of the node expires, in milliseconds since 1970. Undefined without TLS. */
  readonly certificateExpiresAt?: number | undefined;
  /** Absent: the process is only simulated. */
  readonly heap?: HeapFigures | undefined;
  /** How late the timers of the process fire. Undefined if it is simulated. */
  readonly loopDelays?: Histogram | undefined;
}

/** The metrics of a node. `sessions`: those of its own process; undefined while the node starts. */
export const measuredNode = (
  host: MeasuredHost,
  { name, sessions }: Pick<MetricsSource, 'name' | 'sessions'>,
): MetricsSource => ({
  type: 'node',
  name,
  sessions,
  clusterId: () => host.runtime.status().clusterId,
  node: () => ({
    ...host.runtime.figures(),
    certificateExpiresAt: host.certificateExpiresAt,
    heap: host.heap,
    loopDelays: host.loopDelays,
  }),
});

/** The heap of this process. */
export function currentHeap(): HeapFigures {
  const { used_heap_size: usedBytes, heap_size_limit: limitBytes } = getHeapStatistics();
  return { usedBytes, limitBytes };
}
