export { NotInTimeError, type TestCluster } from './test-cluster.ts';
export type { TestClusterOptions } from './test-cluster-options.ts';

import { TestCluster } from './test-cluster.ts';
import { checkTestClusterOptions, type TestClusterOptions } from './test-cluster-options.ts';

/**
 * Starts a cluster in this process for unit tests, with in-memory disks and a simulated network. Resolves when all
 * nodes are ready.
 *
 * @example
 * ```ts
 * import { createTestCluster } from 'holdfast/testing';
 *
 * await using cluster = await createTestCluster({ nodes: 3 });
 * await using handle = await cluster.node('a').acquireLock('invoices');
 * ```
 * @throws Rejects with a TypeError or RangeError for invalid options.
 */
export const createTestCluster = async (options: TestClusterOptions = {}): Promise<TestCluster> =>
  TestCluster.start(checkTestClusterOptions(options));
