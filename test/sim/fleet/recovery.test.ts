import { expect, it } from 'vitest';
import type { ClusterHistory } from './cluster-history.ts';
import { furtherWaitsMs } from './recovery.ts';

it.each([
  { clusters: 1, isViable: false, minutes: 0 },
  { clusters: 3, isViable: false, minutes: 4 },
  { clusters: 3, isViable: true, minutes: 0 },
])('J7 waits longer for a leader only if several clusters are all lost: %o', ({ clusters, isViable, minutes }) => {
  const mountedClusters = Array.from({ length: clusters }, () => ({}) as ClusterHistory);

  expect(furtherWaitsMs({ mountedClusters, isViable: () => isViable })).toBe(minutes * 60_000);
});
